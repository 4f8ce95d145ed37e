// A candidate for one task. Prints the monotonic time in milliseconds whenever it becomes the leader.
// Arguments: gossip, quorum or etcd; its name; the gossip key file; the addresses of all hosts.
import { once } from 'node:events'
import { argv, hrtime } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { join } from '@carillon/group'
import { silentLogger } from '@carillon/runtime'

const [kind, name = '', keyFile = '', ...peers] = argv.slice(2)
const report = (): void => console.log(Number(hrtime.bigint()) / 1e6)

/** Calls the JSON gateway of the etcd member on this host. */
async function etcd(path: string, body: object): Promise<Readonly<Record<string, string>>> {
  const response = await fetch(`http://127.0.0.1:2379/v3/${path}`, {
    method: 'POST',
    body: JSON.stringify(body),
  })
  if (!response.ok) throw new Error(await response.text())
  return (await response.json()) as Record<string, string>
}

/** Campaigns with a lease of one second, which it renews three times a second, as etcd's client does. */
async function campaign(): Promise<void> {
  const { ID, TTL } = await etcd('lease/grant', { TTL: 1 })
  if (TTL !== '1') throw new Error(`etcd granted ${TTL} s`)
  const renewal = setInterval(() => etcd('lease/keepalive', { ID }).catch(() => {}), 333)
  try {
    await etcd('election/campaign', { name: btoa('task'), lease: ID, value: btoa(name) })
    report()
  } catch (error) {
    clearInterval(renewal)
    throw error
  }
}

if (kind === 'etcd') {
  const fails = (): Promise<boolean> =>
    campaign().then(
      () => false,
      () => true,
    )
  while (await fails()) await pause(100)
} else {
  const group = await join({
    name,
    peers,
    keyFile,
    quorum: kind === 'quorum' ? 2 : undefined,
    log: silentLogger,
  })
  group.lead(
    'task',
    ({ signal }) => {
      report()
      return once(signal, 'abort')
    },
    { sticky: true },
  )
}
