import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { readersProject, run } from './support/packed.ts'

/** A typical first program: two workers, of which the leader leaves. */
const program = (ports: readonly number[]): string => `
import { join } from 'carillon'
const ports = ${JSON.stringify(ports)}
const peers = ports.map(port => '127.0.0.1:' + port)
const at = i => ({ name: 'worker-' + i, bind: { address: '127.0.0.1', port: ports[i] }, peers })
const first = await join(at(0))
const second = await join(at(1))
console.log(second.members.map(({ name }) => name), first.owner('customer-42') === second.owner('customer-42'))
const led = []
for (const group of [first, second]) group.lead('mail', async ({ signal }) => {
  led.push(group.name)
  if (led.length === 2) return
  const leader = [first, second].find(({ name }) => name === group.name)
  setImmediate(() => leader.leave())
  await new Promise(resolve => signal.addEventListener('abort', resolve))
})
while (led.length < 2) await new Promise(resolve => setTimeout(resolve, 10))
console.log(new Set(led).size)
await Promise.all([first.leave(), second.leave()])
`

const folder = mkdtempSync(join(tmpdir(), 'carillon-without-'))
const modules = join(folder, 'node_modules')

/** Simulates a platform without a prebuilt addon. */
beforeAll(() => {
  mkdirSync(modules)
  for (const name of readdirSync(join(readersProject, 'node_modules'))) {
    const [from, to] = [join(readersProject, 'node_modules', name), join(modules, name)]
    if (['carillon', '.bin'].includes(name)) cpSync(from, to, { recursive: true, verbatimSymlinks: true })
    else symlinkSync(from, to)
  }
  for (const part of ['prebuilds', 'build'])
    rmSync(join(modules, 'carillon', 'lib', 'sockets', part), { recursive: true, force: true })
  writeFileSync(join(folder, 'package.json'), '{ "private": true, "type": "module" }')
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

it('groups and gossip work without the native addon', async () => {
  const ports = [await freePort(), await freePort()]
  writeFileSync(join(folder, 'program.js'), program(ports))
  const { printed, code } = await run(process.execPath, ['program.js'], { cwd: folder })
  expect(printed).toContain("[ 'worker-0', 'worker-1' ] true\n2\n")
  expect(code).toBe(0)
})

it('without the addon, carillon plan works and carillon doctor reports SOCKETS_UNAVAILABLE', async () => {
  const carillon = join(modules, '.bin', 'carillon')
  const manifest =
    '{ apiVersion: v1, kind: Service, metadata: { name: web }, spec: { type: LoadBalancer } }\n'
  writeFileSync(join(folder, 'web.yaml'), manifest)
  const plan = await run(process.execPath, [carillon, 'plan', '--standalone', 'web.yaml'], { cwd: folder })
  expect(plan.printed).toContain('default/web')
  const doctor = await run(process.execPath, [carillon, 'doctor'], { cwd: folder })
  expect(doctor.printed).toContain('SOCKETS_UNAVAILABLE')
})
