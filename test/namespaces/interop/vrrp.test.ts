import type { ChildProcess } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LabNet } from '@carillon/cli/unstable'
import { formatAddress } from '@carillon/core'
import { parseAddress } from '@carillon/runtime'
import { linkLocalAddress, virtualRouterId } from '@carillon/vrrp'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'
import type { VrrpArguments } from '../../support/peers/programs/vrrp.ts'
import { transpiled } from '../../support/peers/transpiled.ts'

const ids = [50, 99] as const

interface Kind {
  readonly title: string
  readonly address: string
  readonly version: 2 | 3
  /** If undefined, each host uses its own MAC address. */
  readonly virtualMac?: string
}

/** The VRRP variants under test, in keepalived's terms. */
const kinds: readonly Kind[] = [
  { title: 'VRRP version 2, its default for IPv4', address: '10.77.0.100', version: 2 },
  { title: 'VRRP version 3 over IPv4', address: '10.77.0.100', version: 3 },
  { title: 'a virtual MAC address', address: '10.77.0.101', version: 2, virtualMac: '00:00:5e:00:01:33' },
  { title: 'VRRP version 3 over IPv6', address: 'fd77::100', version: 3 },
]

// These tests mostly wait for VRRP timers, so they run concurrently.
describe.concurrent('VRRP', () => {
  for (const [i, { title, address, version, virtualMac }] of kinds.entries())
    describeLab(`alongside keepalived, with ${title}`, ['keepalived', 'ping'], () => {
      const net = new LabNet(`vrrp${i}`)
      const macs = new Map<string, string>()
      let folder = ''
      let ours: ChildProcess
      let theirs: ChildProcess

      beforeAll(async () => {
        folder = await mkdtemp(join(tmpdir(), 'carillon-test-'))
        await net.bridge('switch')
        for (const [i, host] of ['client', 'ours', 'theirs'].entries()) {
          await net.host(host)
          await net.join('switch', host, [`10.77.0.${i + 1}/24`, `fd77::${i + 1}/64`])
          const [link] = JSON.parse(await net.ipIn(host, '-j', 'link', 'show', 'eth0'))
          macs.set(link.address, host)
        }
        await net.serve('ours', [address])
        if (virtualMac === undefined) return
        const macvlan = ['address', virtualMac, 'type', 'macvlan', 'mode', 'private']
        await net.ipIn('ours', 'link', 'add', 'virtual', 'link', 'eth0', ...macvlan)
        await net.ipIn('ours', 'link', 'set', 'virtual', 'addrgenmode', 'none', 'up')
        // The kernel's route to the client leaves by eth0.
        await net.sysctl('ours', { 'net.ipv4.conf.all.rp_filter': 0, 'net.ipv4.conf.virtual.rp_filter': 0 })
      })

      afterAll(async () => {
        await net[Symbol.asyncDispose]()
        await rm(folder, { recursive: true, force: true })
      })

      /** Starts the Carillon node, and resolves at its first state report. */
      const startOurs = async (): Promise<void> => {
        const args: VrrpArguments = { address, options: { virtualRouterIds: ids } }
        ours = net.spawn('ours', process.execPath, [await transpiled('vrrp'), JSON.stringify(args)], {
          stdio: ['ignore', 'pipe', 'inherit'],
        })
        await new Promise(resolve => ours.stdout?.once('data', resolve))
      }

      const startTheirs = async (priority: number): Promise<void> => {
        const id = virtualRouterId(parseAddress(address), ids)
        const listed = address.includes(':')
          ? [`${formatAddress(linkLocalAddress(id))}/64`, `${address}/64`]
          : [address]
        const config = `vrrp_instance web {
  state BACKUP
  interface eth0
  virtual_router_id ${id}
  priority ${priority}
  version ${version}${virtualMac === undefined ? '' : '\n  use_vmac'}
  virtual_ipaddress {
    ${listed.join('\n    ')}
  }
}
`
        const file = join(folder, 'keepalived.conf')
        await writeFile(file, config)
        const pids = ['-p', join(folder, 'main.pid'), '-r', join(folder, 'vrrp.pid')]
        theirs = net.spawn('theirs', 'keepalived', ['-n', '-l', '-P', '-f', file, ...pids], {
          stdio: 'ignore',
        })
      }

      const ended = (child: ChildProcess, signal: NodeJS.Signals): Promise<unknown> =>
        new Promise(resolve => {
          child.once('exit', resolve)
          child.kill(signal)
        })

      /** Waits longer than the 3.7 s after which a backup takes over from a silent active router. */
      const unchanged = (): Promise<void> => new Promise(resolve => setTimeout(resolve, 4500))

      /** Waits until the client can ping the address and resolves it to the MAC address of `host`. */
      const reached = (host: string): Promise<unknown> =>
        eventually(`the client to reach ${address} on ${host}`, async () => {
          const { code } = await net.exec('client', 'ping', ['-c', '1', '-W', '1', address])
          const [entry] = JSON.parse(
            (await net.ipIn('client', '-j', 'neigh', 'show', address)).trim() || '[]',
          )
          const isThere =
            virtualMac === undefined ? macs.get(entry?.lladdr) === host : entry?.lladdr === virtualMac
          return (code === 0 && isThere) || undefined
        })

      it('the VIP fails over between Carillon and keepalived by priority, on shutdown and on a crash', async () => {
        await startTheirs(200)
        await reached('theirs')
        await startOurs()
        // Without this multicast membership, a physical NIC would filter out VRRP advertisements.
        const group = address.includes(':') ? '33:33:00:00:00:12' : '01:00:5e:00:00:12'
        expect(await net.ipIn('ours', 'maddress', 'show', 'dev', 'eth0')).toContain(group)
        await unchanged()
        await reached('theirs')

        await ended(theirs, 'SIGTERM')
        await reached('ours')

        await startTheirs(50)
        await unchanged()
        await reached('ours')

        await ended(ours, 'SIGTERM')
        await reached('theirs')

        await startOurs()
        await reached('ours')
        await ended(ours, 'SIGKILL')
        await reached('theirs')
        expect(theirs.exitCode).toBeNull()
      })
    })
})
