// A group member that writes to a store for each task it leads, and sends sequence numbers to its peers. Prints
// `confirmed NUMBER TO` and `heard PROCESS NUMBER`. Each input line shifts its wall clock by that many ms.
// group-worker.mjs NAME PROCESS ADDRESS KEY_FILE FILE STORE TASK...: FILE lists the addresses of all members.
// With QUORUM in the environment, it also prints `ran TASK TOKEN MS` while it leads, by the machine's monotonic clock.
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { silentLogger, systemClock } from '@carillon/core'
import { join, TokenRefused } from '@carillon/group'

const [name, own, address, keyFile, file, store, ...tasks] = process.argv.slice(2)
let ahead = 0
const clock = { ...systemClock, date: () => new Date(Date.now() + ahead) }
createInterface({ input: process.stdin }).on('line', line => {
  ahead += Number(line)
})

const quorum = process.env.QUORUM ? Number(process.env.QUORUM) : undefined
const group = await join({
  name,
  quorum,
  keyFile,
  bind: { address, port: 7947 },
  peers: ['workers'],
  resolve: async () => readFileSync(file, 'utf8').split('\n').filter(Boolean),
  clock,
  log: silentLogger,
})
group.on('message', message => {
  const { from, number } = /** @type {{ from: string, number: number }} */ (message)
  process.stdout.write(`heard ${from} ${number}\n`)
})

/**
 * Prints each time one turn of the event loop later, so that a paused process first runs its overdue timers.
 *
 * @param {string} task
 * @param {import('@carillon/group').Term} term
 */
async function reportTerm(task, { signal, token }) {
  for (;;) {
    const at = Number(process.hrtime.bigint()) / 1e6
    await pause(25)
    if (signal.aborted) return
    process.stdout.write(`ran ${task} ${token} ${at}\n`)
  }
}

for (const task of tasks)
  group.lead(task, async ({ signal, token }) => {
    if (quorum) void reportTerm(task, { signal, token })
    while (!signal.aborted) {
      const url = `${store}/${task}?token=${token}&process=${own}`
      const limit = AbortSignal.any([signal, AbortSignal.timeout(1000)])
      const answer = await fetch(url, { method: 'POST', signal: limit }).catch(() => undefined)
      // With a quorum, the lease alone has to end a superseded term.
      if (answer?.status === 409 && !quorum) throw new TokenRefused(Number(await answer.text()))
      await answer?.arrayBuffer()
      await pause(50)
    }
  })

process.once('SIGTERM', async () => {
  await group.leave()
  process.exit()
})
for (let number = 1; ; number++) {
  const others = group.members.filter(member => member.name !== name)
  const to = others[Math.floor(Math.random() * others.length)]?.name
  if (to !== undefined)
    void group.send(to, { from: own, number }).then(
      arrived => arrived && process.stdout.write(`confirmed ${number} ${to}\n`),
      () => {},
    )
  await pause(50)
}
