import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { run } from './packed.ts'

const program = `
import { elect } from 'carillon/core'
import { Gossip } from 'carillon/gossip'
import { systemNetwork } from 'carillon/sockets'
const links = await systemNetwork().links()
console.log(typeof Gossip.create, elect('192.0.2.1', [{ node: 'a' }]), links.current().some(link => link.loopback))
await links[Symbol.asyncDispose]()
`

/** An empty project with a program that uses the packages. */
export function project(path: string): string {
  mkdirSync(path)
  writeFileSync(join(path, 'package.json'), '{ "private": true, "type": "module" }')
  writeFileSync(join(path, 'program.js'), program)
  return path
}

/** Runs a command that must succeed, and returns its output. */
export async function must(command: string, args: readonly string[], cwd: string): Promise<string> {
  const { code, printed } = await run(command, args, { cwd })
  expect(code, printed).toBe(0)
  return printed
}

/** Checks that the program of a `project` and the command line work. */
export async function expectWorking(cwd: string, node = process.execPath): Promise<void> {
  expect(await must(node, ['program.js'], cwd)).toBe('function a true\n')
  const carillon = join(cwd, 'node_modules', '.bin', 'carillon')
  expect(await must(node, [carillon, '--version'], cwd)).toMatch(/^\d+\.\d+\.\d+(-[\w.]+)?\+[0-9a-f]{7}\n$/)
  const plugin = join(cwd, 'node_modules', '.bin', 'kubectl-carillon')
  expect(await must(node, [plugin, '--help'], cwd)).toContain('Usage: kubectl-carillon')
}

/** Checks that each entry point has exports, and that the addon of the `sockets` entry point finds the loopback interface. */
export async function expectImportable(names: readonly string[], cwd: string, node: string): Promise<void> {
  const source = `
for (const name of ${JSON.stringify(names)}) console.log(name, Object.keys(await import(name)).length > 0)
const { systemNetwork } = await import('${names.find(name => name.endsWith('/sockets'))}')
const links = await systemNetwork().links()
console.log('loopback', links.current().some(link => link.loopback))
await links[Symbol.asyncDispose]()
`
  const printed = await must(node, ['--input-type=module', '--eval', source], cwd)
  expect(printed.trim().split('\n')).toEqual([...names, 'loopback'].map(name => `${name} true`))
}
