import { readFile } from 'node:fs/promises'
import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { AvailabilityLab } from '../../support/lab/availability-lab.ts'
import { cluster, l2, pool, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'

const hosts = ['node-a', 'node-b', 'node-c']
const range = (from: number, count: number): readonly string[] =>
  Array.from({ length: count }, (_, i) => `10.77.0.${from + i}`)

// Enough addresses for the election to assign some to every node.
const usual = range(100, 8)
const late = range(110, 4)
const servicesOf = (name: string, addresses: readonly string[]): string =>
  addresses.map((address, i) => service(`${name}-${i}`, { addresses: [address] })).join('')
const manifests = cluster(hosts, servicesOf('web', usual))

const [vip = ''] = usual
/** The VIP of the Service in docs/hosts/manifests.md. */
const quickStart = '192.168.1.240'
const withoutNetRaw = ['--bounding-set', '-net_raw', '--inh-caps', '-net_raw', '--ambient-caps', '-net_raw']

/**
 * A peer whose BFDProfile is missing, advertisements with an unknown community and a malformed selector, a pool that overlaps with another,
 * a malformed annotation, and a second Service of one name.
 */
const invalidObjects = `---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: { name: tor }
spec: { myASN: 65010, peerASN: 65020, peerAddress: 10.77.0.250, bfdProfile: missing }
---
apiVersion: metallb.io/v1beta1
kind: BGPAdvertisement
metadata: { name: odd }
spec: { communities: [nowhere] }
${[
  l2('odd', {
    nodeSelectors: [{ matchExpressions: [{ key: 'rack', operator: 'Beside', values: ['1'] }] }],
  }),
  pool('more', '10.77.0.120-10.77.0.130'),
  service('odd', { addresses: ['10.77.0.1000'] }),
  service('web-0', { addresses: ['10.77.0.119'] }),
].join('')}`

describeLab('a VIP stays reachable while any healthy node can announce it', ['python3', 'setpriv'], () => {
  let lab: AvailabilityLab

  beforeAll(async () => {
    lab = await AvailabilityLab.build('available', hosts, [...usual, ...late, quickStart])
    await lab.write('cluster.yaml', manifests)
    await Promise.all(hosts.map(host => lab.start(host)))
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  beforeEach(() => lab.waitForStableOwners(usual))

  it('survives a restart of the owner without CAP_NET_RAW', async () => {
    const owner = lab.owner(vip)
    await lab.stop(owner)
    try {
      await lab.expectAvailable(usual, () => lab.start(owner, { through: ['setpriv', ...withoutNetRaw] }))
    } finally {
      await lab.stop(owner)
      await lab.start(owner)
    }
  })

  describe('when the owner reaches its peers but not the clients', () => {
    const named = manifests.replace(l2('all'), l2('all', { interfaces: ['eth0'] }))

    it('fails over if the client-facing interface is down', async () => {
      const owner = lab.owner(vip)
      try {
        await lab.expectAvailable(usual, () => lab.net.ipIn(owner, 'link', 'set', 'eth0', 'down'))
      } finally {
        await lab.net.ipIn(owner, 'link', 'set', 'eth0', 'up')
      }
    })

    it('fails over if the interface named in the L2Advertisement is down', async () => {
      await lab.write('cluster.yaml', named)
      const owner = lab.owner(vip)
      try {
        await lab.expectAvailable(usual, () => lab.net.ipIn(owner, 'link', 'set', 'eth0', 'down'))
      } finally {
        await lab.net.ipIn(owner, 'link', 'set', 'eth0', 'up')
        await lab.write('cluster.yaml', manifests)
      }
    })

    it('fails over if the interface named in the L2Advertisement is deleted', async () => {
      await lab.write('cluster.yaml', named)
      const owner = lab.owner(vip)
      try {
        await lab.expectAvailable(usual, () => lab.net.ipIn(owner, 'link', 'del', 'eth0'))
      } finally {
        await lab.plug(owner, 'eth0')
        await lab.write('cluster.yaml', manifests)
      }
    })

    it('fails over if the owner never had the interface named in the L2Advertisement', async () => {
      const owner = lab.owner(vip)
      const others = hosts.filter(host => host !== owner)
      for (const host of others) await lab.plug(host, 'lan')
      const text = manifests.replace(l2('all'), l2('all', { interfaces: ['lan'] }))
      try {
        await lab.expectAvailable(usual, () => lab.write('cluster.yaml', text))
      } finally {
        await lab.write('cluster.yaml', manifests)
        for (const host of others) await lab.net.ipIn(host, 'link', 'del', 'lan')
      }
    })
  })

  it('survives a restart of the owner with several kinds of invalid objects in the manifests', async () => {
    const owner = lab.owner(vip)
    try {
      await lab.expectAvailable(usual, async () => {
        await lab.write('wrong.yaml', invalidObjects)
        await lab.stop(owner)
        await lab.start(owner)
      })
    } finally {
      await lab.write('wrong.yaml', undefined)
    }
  })

  describe('when hosts have different manifests', () => {
    it('survives the loss of all manifests on the owner', async () => {
      const owner = lab.owner(vip)
      try {
        await lab.expectAvailable(usual, () => lab.write('cluster.yaml', undefined, [owner]))
      } finally {
        await lab.write('cluster.yaml', manifests)
      }
    })

    it('announces new Services that reach the hosts one at a time', async () => {
      const text = servicesOf('late', late)
      try {
        for (const host of hosts)
          await lab.expectAvailable([...usual, ...late], () => lab.write('late.yaml', text, [host]))
      } finally {
        await lab.write('late.yaml', undefined)
      }
    })

    it('announces an IP that two hosts assign to different Services and the third does not know', async () => {
      const [first = '', second = ''] = hosts
      try {
        await lab.expectAvailable([...usual, ...late], async () => {
          await lab.write('late.yaml', servicesOf('this', late), [first])
          await lab.write('late.yaml', servicesOf('that', late), [second])
        })
      } finally {
        await lab.write('late.yaml', undefined)
      }
    })
  })

  it('does not fail over when the owner is paused for half a second', async () => {
    const owner = lab.owner(vip)
    await lab.expectAvailable(usual, async () => {
      lab.signal(owner, 'SIGSTOP')
      await pause(500)
      lab.signal(owner, 'SIGCONT')
    })
    expect(lab.owner(vip)).toBe(owner)
  })

  it('survives a three-second pause of the owner and its resumption', async () => {
    const owner = lab.owner(vip)
    try {
      await lab.expectAvailable(usual, async () => {
        lab.signal(owner, 'SIGSTOP')
        await pause(3000)
      })
    } finally {
      await lab.expectAvailable(usual, () => lab.signal(owner, 'SIGCONT'))
    }
  })

  describe('on a single host without peers to join', () => {
    beforeAll(async () => {
      await lab.add('vm')
      await lab.net.ipIn('vm', 'addr', 'add', '192.168.1.2/24', 'dev', 'eth0')
    })

    afterEach(async () => {
      await lab.stop('vm')
    })

    it('announces the VIP from the manifests in the guide', async () => {
      const guide = await readFile(new URL('../../../docs/hosts/manifests.md', import.meta.url), 'utf8')
      const [, text = ''] = /<<'END'\n(apiVersion.*?)END/s.exec(guide) ?? []
      await lab.write('cluster.yaml', text, ['vm'])
      await lab.start('vm', { join: [] })
      await lab.expectAvailable([quickStart], () => {})
    })

    it('announces all VIPs although the manifests list other Nodes', async () => {
      const text = cluster(['vm', 'gone-a', 'gone-b'], servicesOf('late', late))
      await lab.write('cluster.yaml', text, ['vm'])
      await lab.start('vm', { join: [] })
      await lab.expectAvailable(late, () => {})
    })
  })

  describe('with a duplicate node name', () => {
    beforeAll(async () => {
      await lab.add('twin')
      await lab.write('cluster.yaml', manifests, ['twin'])
    })

    it('the second host exits with code 1', async () => {
      const name = lab.owner(vip)
      try {
        await lab.expectAvailable(usual, () => lab.start('twin', { name }))
        await eventually('the second host to exit', () => !lab.isRunning('twin') || undefined)
        expect(await lab.exited('twin')).toBe(1)
      } finally {
        await lab.stop('twin')
      }
    })

    it('only one host keeps announcing when the two meet after a partition', async () => {
      const name = lab.owner(vip)
      await lab.disconnect('twin')
      try {
        await lab.start('twin', { name })
        await lab.expectAvailable(usual, () => lab.reconnect('twin'))
      } finally {
        await lab.stop('twin')
        if (!lab.isRunning(name)) await lab.start(name)
      }
    })
  })
})
