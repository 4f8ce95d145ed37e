import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'

const sockets = fileURLToPath(new URL('../../../packages/sockets/', import.meta.url))
const { sourceDigest } = (await import(join(sockets, 'scripts/build-native.mjs'))) as {
  sourceDigest(): string
}

it('the prebuilt addons match the sources (if not, run build-native.mjs --prebuild for x64 and arm64)', () => {
  const folders = readdirSync(join(sockets, 'prebuilds'))
  expect(folders).toEqual(['linux-arm64', 'linux-x64'])
  for (const folder of folders) {
    const addon = readFileSync(join(sockets, 'prebuilds', folder, 'sockets.glibc.node'), 'latin1')
    expect(/source-[0-9a-f]{64}/.exec(addon)?.[0], folder).toBe(sourceDigest())
  }
})
