import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { env } from 'node:process'
import { clusterProgram } from '../../support/cluster-programs.ts'

/** The exit code and output of a kubectl run. */
export interface KubectlResult {
  readonly code: number
  readonly out: string
  readonly err: string
}

/** Runs kubectl with its own home directory and kubeconfig. */
export class Kubectl implements Disposable {
  readonly #folder = mkdtempSync(join(tmpdir(), 'kubectl-'))
  readonly #namespace: string

  constructor(kubeconfig: string, namespace: string) {
    this.#namespace = namespace
    writeFileSync(join(this.#folder, 'config'), kubeconfig)
  }

  /** Runs kubectl to completion. */
  async run(
    args: readonly string[],
    input = '',
    more: Readonly<Record<string, string>> = {},
  ): Promise<KubectlResult> {
    const { PATH = '' } = env
    const child = spawn(clusterProgram('kubectl'), ['--namespace', this.#namespace, ...args], {
      env: { PATH, HOME: this.#folder, KUBECONFIG: join(this.#folder, 'config'), ...more },
    })
    let [out, err] = ['', '']
    child.stdout.on('data', chunk => {
      out += chunk
    })
    child.stderr.on('data', chunk => {
      err += chunk
    })
    child.stdin.on('error', () => {})
    child.stdin.end(input)
    const code = await new Promise<number>((resolve, reject) => {
      child.on('error', reject)
      child.on('close', code => resolve(code ?? -1))
    })
    return { code, out, err }
  }

  /** Runs kubectl and returns its stdout. Throws if kubectl fails. */
  async must(
    args: readonly string[],
    input = '',
    more: Readonly<Record<string, string>> = {},
  ): Promise<string> {
    const { code, out, err } = await this.run(args, input, more)
    if (code !== 0) throw new Error(`kubectl ${args.join(' ')}: ${err}`)
    return out
  }

  [Symbol.dispose](): void {
    rmSync(this.#folder, { recursive: true, force: true })
  }
}

/** Parses a table that kubectl printed into rows keyed by column name. */
export function parseTable(text: string): readonly Readonly<Record<string, string>>[] {
  const [head = '', ...rows] = text.trimEnd().split('\n')
  const names = head.trim().split(/ {2,}/)
  return rows.map(row =>
    Object.fromEntries(
      row
        .trim()
        .split(/ {2,}/)
        .map((cell, index) => [names[index] ?? '', cell] as const),
    ),
  )
}
