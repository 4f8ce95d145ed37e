import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { program } from '@carillon/cli'
import type { PlanDocument } from '@carillon/model'

export interface CommandResult {
  readonly code: number
  readonly out: string
  readonly err: string
}

/** Runs the program and returns its output and exit code. */
export async function carillon(...argv: readonly string[]): Promise<CommandResult> {
  const [out, err]: [string[], string[]] = [[], []]
  const code = await program(argv, {
    print: text => void out.push(text),
    warn: text => void err.push(text),
    colour: false,
  })
  return { code, out: out.join('\n'), err: err.join('\n') }
}

/** Writes `files` (content by file name) to a temporary directory and runs `command` on that directory. */
export async function runOnFiles(
  files: Readonly<Record<string, string | Uint8Array>>,
  command: 'plan' | 'validate',
  ...flags: readonly string[]
): Promise<CommandResult> {
  const folder = mkdtempSync(join(tmpdir(), 'carillon-acceptance-'))
  try {
    for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content)
    return await carillon(command, '--manifests', folder, ...flags)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** Serializes each object as one YAML document (JSON is valid YAML). */
export const asYaml = (manifests: readonly object[]): string =>
  manifests.map(manifest => `---\n${JSON.stringify(manifest)}\n`).join('')

export interface Planned extends PlanDocument {
  readonly code: number
}

export async function planOf(manifests: readonly object[], ...flags: readonly string[]): Promise<Planned> {
  const { code, out } = await runOnFiles({ 'all.yaml': asYaml(manifests) }, 'plan', '--json', ...flags)
  return { code, ...(JSON.parse(out) as PlanDocument) }
}
