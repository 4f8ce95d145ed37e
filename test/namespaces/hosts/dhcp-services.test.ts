import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { DhcpServer, dhcp6Programs, dhcpPrograms } from '../../support/lab/dhcp-servers.ts'
import { inDefault, inSystem, KubeLab } from '../../support/lab/kube-lab.ts'
import { endpoints, l2, node, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'

const nodes = ['node-a', 'node-b', 'node-c'] as const

const poolOf = ([first, last]: readonly [string, string]): string => `---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: { name: lan, annotations: { carillon.io/addresses-from: dhcp } }
spec: { addresses: ["${first}-${last}"] }
`

/**
 * Shrinks a range to four addresses. The server then cannot grant the addresses that Services request, and
 * after losing its leases it offers addresses that other Services are using.
 */
const few = ([first]: readonly [string, string]): readonly [string, string] => [
  first,
  first.replace(/0$/, '3'),
]

/** Long enough for leases to expire, which takes a minute. */
const timeout = 400_000

/** Covers each server and each address family once. */
const programs = [
  ...dhcpPrograms.filter(({ hasShortLeases }) => hasShortLeases),
  ...dhcp6Programs.filter(({ hasShortLeases }) => !hasShortLeases),
]

for (const program of programs)
  describeLab(
    `Service IPs leased from ${program.command}, starting at ${program.range[0]}`,
    ['kubectl', 'ndisc6', program.command],
    () => {
      const isIpv6 = program.range[0].includes(':')
      const served = (name: string): string =>
        inDefault(service(name, isIpv6 ? { spec: { ipFamilies: ['IPv6'] } } : {}) + endpoints(name, ...nodes))
      let lab: KubeLab
      let server: DhcpServer
      let folder = ''

      beforeAll(async () => {
        folder = await mkdtemp(join(tmpdir(), 'carillon-test-'))
        const objects = [
          ...nodes.map(name => node(name)),
          inSystem(poolOf(program.range)),
          inSystem(l2('all')),
        ]
        lab = await KubeLab.build(`dhcps-${program.command.slice(0, 3)}${isIpv6 ? 6 : 4}`, nodes, objects)
        const { net } = lab.speakers
        await net.host('server')
        await net.join('switch', 'server', ['10.77.0.2/24', 'fd77::2/64'])
        server = new DhcpServer(net, 'server', program, folder)
        lab.controller(0)
        for (const name of nodes) lab.speaker(name)
      })

      afterAll(async () => {
        await server?.stop()
        await lab?.[Symbol.asyncDispose]()
        await rm(folder, { recursive: true, force: true })
      })

      const eventsOf = (name: string): Promise<string> =>
        lab.kubectl('get', 'events', '-o', `jsonpath={.items[?(@.involvedObject.name=="${name}")].message}`)

      it('records an Event while no DHCP server answers, then assigns distinct IPs', {
        timeout,
      }, async () => {
        await lab.apply(served('web'), served('mail'))
        await eventually('an Event about the missing DHCP server', async () =>
          (await eventsOf('web')).includes(
            'no lease was offered: check that the node network has a DHCP server',
          )
            ? true
            : undefined,
        )
        await server.start(few(program.range))
        const [web = ''] = await lab.waitForAddresses('web')
        const [mail = ''] = await lab.waitForAddresses('mail')
        expect([web, mail]).toEqual(Array(2).fill(expect.stringMatching(/^(10\.77\.0\.|fd77::)1[5-9].$/)))
        expect(web).not.toBe(mail)
        await lab.answeredBy(web)
      })

      it('keeps the IPs across speaker crashes, API server outages and loss of the lease database', {
        timeout,
      }, async () => {
        const both = async () => [...(await lab.addresses('web')), ...(await lab.addresses('mail'))]
        const before = await both()
        for (const name of nodes) {
          await lab.end(name, 'SIGKILL')
          await lab.apiDown()
          await lab.answeredBy(before[0] ?? '')
          await lab.apiUp()
          lab.speaker(name)
          await eventually('the restarted speaker to be ready', async () =>
            (await lab.speakers.httpGet(name, '/readyz')).code === 200 ? true : undefined,
          )
          await server.stop({ forget: true })
          await server.start(few(program.range))
          expect(await both()).toEqual(before)
        }
        await lab.apply(served('late'), served('later'))
        const after = [...(await lab.waitForAddresses('late')), ...(await lab.waitForAddresses('later'))]
        expect(await both()).toEqual(before)
        expect(new Set([...before, ...after]).size).toBe(4)
      })

      if (!program.hasShortLeases) return

      it('warns before the lease expires, releases the IP, and regains it when the server returns', {
        timeout,
      }, async () => {
        const [address = ''] = await lab.addresses('web')
        await server.stop()
        await eventually('an Event about the failed renewal', async () =>
          (await eventsOf('web')).includes(`no DHCP server renews the lease of ${address}`)
            ? true
            : undefined,
        )
        await lab.waitForAddresses('web', 0)
        await lab.waitForNoResponder(address)
        await server.start(few(program.range))
        expect(await lab.waitForAddresses('web')).toEqual([address])
        await lab.answeredBy(address)
      })
    },
  )
