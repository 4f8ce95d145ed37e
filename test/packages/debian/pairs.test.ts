import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { LabNet, type LabPort } from '@carillon/cli/unstable'
import type { SpeakerStatus } from '@carillon/core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { monotonic } from '../../support/lab/arp-watch.ts'
import { Capture } from '../../support/lab/capture.ts'
import { debianPackages } from '../../support/lab/debian-packages.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SystemdHost } from '../../support/lab/systemd-host.ts'
import { installKey, keyFile } from './support/gossip-key.ts'

const vip = '192.168.1.240'
const names = ['host-a', 'host-b'] as const
type Name = (typeof names)[number]
const otherThan = (name: Name): Name => (name === 'host-a' ? 'host-b' : 'host-a')
const addressOf = (name: Name): string => `192.168.1.${names.indexOf(name) + 1}`
const programOf = (name: string): string =>
  fileURLToPath(new URL(`../../support/lab/${name}.mjs`, import.meta.url))
const unit = 'carillon.service'

/** The flags of the owner and of the standby. test/memory/simulation/pairs.test.ts has the other combinations. */
const flags: readonly (readonly [owner: string, other: string])[] = [
  ['', ''],
  ['--sticky --check tcp://127.0.0.1:80', '--spread --hold-down 3000 --vrrp 50-59'],
]

describeLab(
  'two hosts with the Debian package',
  ['dpkg-deb', 'nsenter', 'tcpdump', 'tshark', 'arping'],
  () => {
    const net = new LabNet('pair')
    const hosts = new Map<Name, SystemdHost>()
    const ports = new Map<Name, LabPort>()
    const macs = new Map<string, Name>()
    let version = 0
    const packages: string[] = []
    /** Times at which new connections failed (`opened`) and at which the long-lived connection failed (`held`). */
    const lost = { opened: [] as number[], held: [] as number[] }
    const must = (name: Name, line: string): Promise<string> => (hosts.get(name) as SystemdHost).must(line)

    const follow = (program: string, args: readonly string[], into: number[]): void => {
      const { stdout } = net.spawn('client', process.execPath, [programOf(program), ...args])
      if (stdout) createInterface(stdout).on('line', line => into.push(Number(line)))
    }

    /** Runs an action. Returns the hosts that sent ARP for the VIP meanwhile, and the number of failed connections. */
    const during = async (action: () => Promise<unknown>) => {
      await using capture = await Capture.start(net, 'client', 'arp')
      const since = monotonic()
      await action()
      // An undisturbed owner has no reason to send ARP, so request a reply.
      await net.exec('client', 'arping', ['-c', '1', '-w', '2', '-I', 'eth0', vip])
      const frames = await capture.frames(`arp.src.proto_ipv4 == ${vip}`, ['eth.src'])
      const after = (times: readonly number[]): number => times.filter(at => at >= since).length
      return {
        spoke: [...new Set(frames.map(frame => macs.get(frame['eth.src']) ?? frame['eth.src']))],
        failed: { opened: after(lost.opened), held: after(lost.held) },
      }
    }

    const owner = async (): Promise<Name | undefined> => {
      const [entry] = JSON.parse((await net.ipIn('client', '-j', 'neigh', 'show', vip)).trim() || '[]')
      return macs.get(entry?.lladdr)
    }

    /** Waits until both hosts see each other alive and agree on the owner. Returns the owner. */
    const agreedOwner = (): Promise<Name> =>
      eventually('both hosts to agree on the owner', async () => {
        const found = await Promise.all(names.map(name => hosts.get(name)?.run('carillon status --json')))
        const all = found.map((outcome): SpeakerStatus | undefined =>
          outcome?.code === 0 ? JSON.parse(outcome.stdout) : undefined,
        )
        const owners = new Set(all.map(status => status?.services[0]?.owner))
        const isWhole = all.every(
          status => status?.members.filter(({ liveness }) => liveness === 'alive').length === 2,
        )
        return isWhole && owners.size === 1 ? ([...owners][0] as Name) : undefined
      })

    /** Restarts both hosts with these options, starting with `first`, and waits until connections succeed. */
    const settle = async (first: Name, options: readonly [string, string]): Promise<void> => {
      const order = [first, otherThan(first)]
      await Promise.all(names.map(name => must(name, `systemctl stop ${unit}`)))
      for (const [i, name] of order.entries()) {
        const args = `--address ${vip} --gossip-join ${addressOf(otherThan(name))} --gossip-key-file ${keyFile} ${options[i]}`
        const lines = `[Service]\nEnvironment="CARILLON_OPTIONS=${args}"\nAmbientCapabilities=CAP_NET_ADMIN\n`
        await must(name, `printf '${lines.replaceAll('\n', '\\n')}' >/etc/carillon/service.conf`)
        await must(name, `systemctl daemon-reload && systemctl start ${unit}`)
      }
      await agreedOwner()
      await eventually(
        'a second without failed connections',
        () => monotonic() - (lost.opened.at(-1) ?? 0) > 1000 || undefined,
      )
    }

    /** Disruptions of one host, by description. */
    const events: Readonly<Record<string, (name: Name) => Promise<unknown>>> = {
      'is restarted': name => must(name, `systemctl restart ${unit}`),
      'is killed': name => must(name, `systemctl kill -s KILL ${unit}; sleep 2`),
      'is stopped for a while': name =>
        must(name, `systemctl stop ${unit}; sleep 3; systemctl start ${unit}`),
      'is upgraded': name => must(name, `apt-get install -y --allow-downgrades ${packages[++version % 2]}`),
      'boots again': async name => {
        const port = ports.get(name) as LabPort
        await net.cut(port, true)
        await must(name, `systemctl kill -s KILL ${unit}; systemctl stop ${unit}; sleep 1`)
        await net.cut(port, false)
        await must(name, `systemctl start ${unit}`)
      },
    }

    beforeAll(async () => {
      const [first, next] = await debianPackages()
      await net.bridge('switch')
      await net.host('client')
      await net.join('switch', 'client', ['192.168.1.9/24'])
      for (const name of names) {
        await net.host(name)
        // systemd sets this on all hosts.
        await net.sysctl(name, { 'net.ipv4.conf.all.promote_secondaries': 1 })
        ports.set(name, await net.join('switch', name, [`${addressOf(name)}/24`]))
        const [link] = JSON.parse(await net.ipIn(name, '-j', 'link', 'show', 'eth0'))
        macs.set(link.address, name)
        net.spawn(name, process.execPath, [programOf('holds'), '80'])
        hosts.set(name, await SystemdHost.start(net, name, first, first, next))
      }
      packages.push(...[first, next].map(path => `/srv/${path.split('/').at(-1)}`))
      const start = `systemctl start systemd-journald && apt-get install -y ${packages[0]} && ${installKey}`
      await Promise.all(names.map(name => must(name, start)))
      await settle('host-a', ['', ''])
      follow('connects', [vip, '80', '20'], lost.opened)
      follow('holds', [vip, '80'], lost.held)
    })

    afterAll(() => net[Symbol.asyncDispose]())

    it('keeps the owner and all connections when DHCP changes the address of either host', async () => {
      await settle('host-a', ['', ''])
      const active = await agreedOwner()
      for (const [name, place] of [
        [otherThan(active), '192.168.1.71'],
        [active, '192.168.1.72'],
      ] as const) {
        const found = await during(async () => {
          await net.ipIn(name, 'address', 'add', `${place}/24`, 'dev', 'eth0')
          await net.ipIn(name, 'address', 'del', `${addressOf(name)}/24`, 'dev', 'eth0')
          await eventually('both hosts to list the new address', async () => {
            const lists = await Promise.all(names.map(host => must(host, 'carillon members')))
            return lists.every(list => list.includes(place)) || undefined
          })
          await pause(1500)
        })
        expect([name, await agreedOwner(), found]).toEqual([
          name,
          active,
          { spoke: [active], failed: { opened: 0, held: 0 } },
        ])
      }
      for (const [name, place] of [
        [otherThan(active), '192.168.1.71'],
        [active, '192.168.1.72'],
      ] as const) {
        await net.ipIn(name, 'address', 'add', `${addressOf(name)}/24`, 'dev', 'eth0')
        await net.ipIn(name, 'address', 'del', `${place}/24`, 'dev', 'eth0')
      }
    })

    it('keeps established connections when a network service removes the VIP from lo', async () => {
      await settle('host-a', ['', ''])
      const active = await agreedOwner()
      const { spoke, failed } = await during(async () => {
        for (let i = 0; i < 5; i++) {
          await net.ipIn(active, 'address', 'del', `${vip}/32`, 'dev', 'lo')
          await pause(400)
        }
      })
      expect(spoke).toEqual([active])
      expect(failed.held).toBe(0)
      // A connection that starts before the VIP is restored has to be retried.
      expect(failed.opened).toBeLessThanOrEqual(10)
    })

    it('keeps all connections while a firewall blocks the gossip port, and names that port', async () => {
      await settle('host-a', ['', ''])
      const active = await agreedOwner()
      const standby = otherThan(active)
      const rule = (what: string): Promise<string> =>
        must(standby, `nft ${what === 'add' ? 'add' : 'delete'} table inet closed`)
      const found = await during(async () => {
        await rule('add')
        await must(
          standby,
          "nft 'add chain inet closed in { type filter hook input priority 0; }; add rule inet closed in th dport 7946 drop; add rule inet closed in th sport 7946 drop'",
        )
        await eventually(
          'the standby to name the blocked port',
          async () => (await must(standby, 'carillon status')).includes('open port 7946') || undefined,
        )
        await eventually(
          'the owner to suggest "carillon doctor"',
          async () =>
            (await must(active, 'carillon status')).includes('"carillon doctor" shows why') || undefined,
        )
        const journal = await must(standby, `journalctl -o cat -p warning -u ${unit} -n 20`)
        expect(journal).toContain('this node is isolated: no peer responds')
        await rule('delete')
        await agreedOwner()
        await pause(1500)
      })
      expect(found).toEqual({ spoke: [active], failed: { opened: 0, held: 0 } })
    })

    describe.each(flags)('with flags "%s" on the owner and "%s" on the standby', (...options) => {
      it('keeps all connections, and only the owner announces, while the standby is restarted, killed, upgraded or rebooted', async () => {
        await settle('host-a', options)
        const active = await agreedOwner()
        if (active !== 'host-a') await settle('host-b', options)
        const found: Record<string, unknown> = {}
        for (const [what, action] of Object.entries(events)) {
          found[what] = await during(async () => {
            await action(otherThan(active))
            await agreedOwner()
            await pause(1000)
          })
        }
        const nothing = { opened: 0, held: 0 }
        const wanted = Object.keys(events).map(what => [what, { spoke: [active], failed: nothing }])
        expect(found).toEqual(Object.fromEntries(wanted))
        expect(await owner()).toBe(active)
      })
    })
  },
)
