// A group member that leads the task `mail` and prints what happens: `stalling-member.mjs NAME KEY_FILE PORT [PEER…]`.
// Each input line blocks the main thread: for that many milliseconds, or until the file of that name exists.
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { join } from '@carillon/group'
import { silentLogger } from '@carillon/runtime'

/** @param {string} line */
const print = line => void process.stdout.write(`${line}\n`)
const [name, keyFile, port, ...peers] = process.argv.slice(2)
const group = await join({
  name,
  bind: { port: Number(port) },
  peers,
  keyFile,
  // Tolerates a pause of the whole machine.
  profile: 'lan',
  stallTimeoutMs: 3000,
  log: { ...silentLogger, error: () => print('error') },
})
group.on('members:changed', members => print(members.map(m => `${m.name}@${m.address}`).join(' ')))
group.lead('mail', async ({ signal }) => {
  print('leads')
  await once(signal, 'abort')
  print('aborted')
})
print('ready')

const cell = new Int32Array(new SharedArrayBuffer(4))
for await (const line of createInterface(process.stdin)) {
  if (line.startsWith('/')) while (!existsSync(line)) Atomics.wait(cell, 0, 0, 20)
  else Atomics.wait(cell, 0, 0, Number(line))
  print('resumed')
}
await group.leave()
