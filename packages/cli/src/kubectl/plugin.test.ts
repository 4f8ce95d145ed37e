import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { plugin } from './plugin.ts'

afterEach(() => vi.unstubAllEnvs())

it.each(['--hold', '--release'])('rejects drain %s, as the plugin is read-only', async flag => {
  const output: string[] = []
  const terminal = { print: () => {}, warn: (text: string) => void output.push(text), colour: false }
  // No query is made: kubectl is not available here.
  vi.stubEnv('PATH', '')
  expect(await plugin(['drain', 'a', flag, '--node', 'a'], terminal)).toBe(2)
  expect(output.join('')).toContain('use --hold on that host')
})

it.skipIf(process.platform === 'win32')(
  "doctor runs in the node's Pod, and has its output and its exit code",
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'carillon-plugin-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const podOn = (node: string) => ({
      metadata: { name: `speaker-${node}` },
      spec: { nodeName: node },
      status: { phase: 'Running' },
    })
    const pods = JSON.stringify({ items: [podOn('a'), podOn('b')] })
    const script = `#!/bin/sh\nif [ "$1" = get ]; then echo '${pods}'; else echo "$@"; exit 1; fi\n`
    writeFileSync(join(folder, 'kubectl'), script, { mode: 0o755 })
    vi.stubEnv('PATH', folder)

    const output: string[] = []
    const terminal = { print: (text: string) => void output.push(text), warn: () => {}, colour: false }
    expect(await plugin(['doctor', '--node', 'b'], terminal)).toBe(1)
    expect(output.join('').trim()).toBe('exec --namespace metallb-system speaker-b -- carillon doctor')
  },
)
