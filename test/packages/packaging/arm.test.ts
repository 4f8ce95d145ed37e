import { expect, it } from 'vitest'
import { missing } from '../../support/missing.ts'
import { project, run } from './support/packed.ts'

interface Binaries {
  readonly releases: readonly string[]
  nodeBinary(
    release: string,
    arch: string,
  ): Promise<{ readonly path: string; readonly reason?: undefined } | { readonly reason: string }>
}
const script = new URL('../../../scripts/lib/node-binaries.mjs', import.meta.url).href
const { nodeBinary, releases } = (await import(script)) as Binaries

const libraries = '/usr/aarch64-linux-gnu'

const program = `
const { systemNetwork } = await import('@carillon/sockets')
const links = await systemNetwork().links()
console.log(process.arch, links.current().some(link => link.loopback))
await links[Symbol.asyncDispose]()
`

it.skipIf(process.arch === 'arm64')('the prebuilt arm64 addon works under QEMU', async context => {
  const why = missing(
    'qemu-aarch64-static',
    `${libraries}/lib/libstdc++.so.6`,
    `${libraries}/lib/libatomic.so.1`,
  )
  context.skip(why !== undefined, why)
  const node = await nodeBinary(releases.at(-1) ?? '', 'arm64')
  if (node.reason !== undefined) throw new Error(node.reason)
  const words = ['-L', libraries, node.path, '--input-type=module', '--eval', program]
  expect(await run('qemu-aarch64-static', words, { cwd: project })).toMatchObject({
    printed: 'arm64 true\n',
    code: 0,
  })
})
