import { release } from 'node:os'
import { execPath } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { startLeasedHolders } from '../../support/lab/leased-holders.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const writer = fileURLToPath(new URL('../../support/programs/echo-writer.py', import.meta.url))
const nodes = ['node-a', 'node-b', 'node-c']
const vip = '10.77.0.100'
const canReset = release().localeCompare('5.11', 'en', { numeric: true }) >= 0

/** Publishes an echo server on port 5432 of a host, as `docker run -p` does. */
async function startContainer(lab: SpeakerLab, host: string): Promise<void> {
  await lab.addLink(host, 'docker0', ['172.17.0.1/16'], 'docker')
  await lab.addHost('box', ['172.17.0.2/16'], 'docker')
  await lab.net.ipIn('box', 'route', 'add', 'default', 'via', '172.17.0.1')
  await lab.run(host, 'sysctl', '-w', 'net.ipv4.ip_forward=1')
  const rule = 'fib daddr type local tcp dport 5432 dnat to 172.17.0.2'
  await lab.run(
    host,
    'nft',
    `table ip nat { chain pre { type nat hook prerouting priority dstnat; ${rule}; }; }`,
  )
  const server = `net.createServer(c => c.on('error', () => {}).pipe(c)).listen(5432, () => console.log('ready'))`
  lab.launch('box', [execPath, '-e', server])
  await eventually('the server', () => lab.log('box') || undefined)
}

describeLab('a leased VIP in front of a container', ['nft', 'python3'], () => {
  it.for([
    ['is killed', (lab: SpeakerLab, leader: string) => lab.stop(leader, 'SIGKILL')],
    [
      'loses its quorum',
      (lab: SpeakerLab, leader: string) => lab.dropInbound(leader, 'ip saddr 10.77.0.11-10.77.0.13'),
    ],
  ] as const)('acknowledges no write in the next term if the leader %s', async ([, depose]) => {
    await using lab = await SpeakerLab.build('dnat', { nodes, manifests: '' })
    const leaderOtherThan = await startLeasedHolders(lab, [vip])
    const first = await leaderOtherThan()
    await startContainer(lab, first)
    // The client ignores the announcements of the next leader.
    await lab.net.ipIn('client', 'neighbour', 'replace', vip, 'dev', 'eth0', 'lladdr', await lab.mac(first))
    lab.launch('client', ['python3', writer, vip, '5432'])
    const acks = (): number => lab.log('client').split('ack').length - 1
    await eventually('acknowledged writes', acks, count => count > 5)

    await depose(lab, first)
    await leaderOtherThan(first)
    const inFirstTerm = acks()
    // Connection tracking goes on redirecting the connection after the VIP has left the host.
    await eventually(
      'the VIP to leave lo',
      () => lab.net.ipIn(first, 'address', 'show', 'dev', 'lo'),
      addresses => !addresses.includes(`${vip}/`),
    )
    await Promise.race([lab.exited('client'), pause(20_000, undefined, { ref: false })])
    expect(acks()).toBe(inFirstTerm)
    if (canReset) expect(lab.log('client')).toContain('ConnectionResetError')
  })
})
