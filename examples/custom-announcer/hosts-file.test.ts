import { equal } from 'node:assert/strict'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { createSpeaker, defineAnnouncer } from 'carillon'
import type { AnnouncementStatus } from 'carillon/core'
import {
  type AnnouncerUnderTest,
  announcerContext,
  announcerContract,
  FakeClock,
  MemoryNetwork,
  RecordingLogger,
} from 'carillon/testing'
import { hostsFile, type Names } from './hosts-file.ts'

const folders: string[] = []
const folder = (): string => {
  const path = mkdtempSync(join(tmpdir(), 'hosts-file-'))
  folders.push(path)
  return path
}
after(() => {
  for (const path of folders) rmSync(path, { recursive: true })
})

const clock = new FakeClock()
const network = new MemoryNetwork({ clock, random: Math.random }).host('node-a', '10.0.0.1')
const context = announcerContext({ node: 'node-a', network, clock })

let callsInProgress = 0

async function counted(call: unknown): Promise<void> {
  callsInProgress++
  try {
    await call
  } finally {
    callsInProgress--
  }
}

/** The announcer, with calls that `settle` can wait for. */
function announcerIn(directory: string) {
  const definition = hostsFile(directory)
  return defineAnnouncer<Names>({
    ...definition,
    claim: (address, call) => counted(definition.claim(address, call)),
    release: (address, call) => counted(definition.release?.(address, call)),
  })
}

/** Waits until no claim or release is in progress. */
async function settle(): Promise<void> {
  do await setImmediate()
  while (callsInProgress > 0)
}

const advertisement = (n: number) => ({
  address: `192.168.1.${n}`,
  key: `web-${n}`,
  data: { hostnames: [`web-${n}.lan`] },
  services: [],
  options: {},
})

function make(): AnnouncerUnderTest {
  const directory = folder()
  const file = (address: string): string => join(directory, `${address}.hosts`)
  return {
    announcer: announcerIn(directory)(context),
    advertisement,
    settle,
    external: {
      claimForPeer: address => writeFileSync(file(address), '# node-b\n'),
      ownerOf(address) {
        if (!existsSync(file(address))) return undefined
        return readFileSync(file(address), 'utf8').startsWith('# node-a\n') ? 'local' : 'peer'
      },
    },
  }
}

for (const check of announcerContract(make)) test(check.name, () => check.run())

test('reports a failed write and recovers once the file is writable', async () => {
  const directory = join(folder(), 'hosts')
  writeFileSync(directory, 'in the way')
  const announcer = announcerIn(directory)(context)
  const states: AnnouncementStatus['state'][] = []
  announcer.events.on('announcement:changed', ({ state }) => states.push(state))
  await announcer.start()
  announcer.announce([advertisement(1)])
  await settle()
  equal(announcer.status()[0]?.error?.code, 'CLAIM_FAILED')
  rmSync(directory)
  clock.advance(1000)
  await settle()
  equal(states.join(), 'pending,failed,announced')
  await announcer.close()
})

test('a speaker writes the names of the addresses that its node holds', async () => {
  const directory = folder()
  const announcers = [announcerIn(directory)]
  const speaker = await createSpeaker<Names>({
    name: 'node-a',
    network,
    clock,
    announcers,
    log: new RecordingLogger(),
  })
  speaker.setAddresses([
    { key: 'web', address: '192.168.1.240', data: { hostnames: ['web.lan', 'shop.lan'] } },
  ])
  await clock.run(1000)
  await settle()
  const file = join(directory, '192.168.1.240.hosts')
  equal(readFileSync(file, 'utf8'), '# node-a\n192.168.1.240 web.lan shop.lan\n')
  speaker.setAddresses([])
  await clock.run(1000)
  await settle()
  equal(existsSync(file), false)
})
