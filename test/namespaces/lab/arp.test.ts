import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { l2, node, pool, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const vip = '10.77.0.100'
const nodes = ['node-a', 'node-b', 'node-c']
const cluster = (...services: readonly string[]): string =>
  [pool('lan', '10.77.0.100-10.77.0.120'), l2('all'), ...nodes.map(name => node(name)), ...services].join('')

describeLab('ARP announcements', ['arping', 'ping'], () => {
  let lab: SpeakerLab

  beforeAll(async () => {
    lab = await SpeakerLab.build('arp', { nodes, manifests: cluster(service('web', { addresses: [vip] })) })
    await lab.start()
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  it('only the elected owner answers ARP requests', async () => {
    const owner = await lab.owner('default/web')
    expect(nodes).toContain(owner)
    expect(await lab.arping(vip)).toEqual([await lab.mac(owner ?? '')])
  })

  it('a client kernel resolves the VIP to the owner and reaches the server', async () => {
    const owner = (await lab.owner('default/web')) ?? ''
    for (const name of nodes) await lab.net.serve(name, [vip])
    await lab.net.ipIn('client', 'neigh', 'flush', 'dev', 'eth0')
    const { code } = await lab.client('ping', '-c', '1', '-W', '2', vip)
    expect(code).toBe(0)
    expect(await lab.neighbour(vip)).toBe(await lab.mac(owner))
  })

  it('the owner answers duplicate address probes for the VIP', async () => {
    // arping -D: exit code 1 when another station answers the probe.
    const { code } = await lab.client('arping', '-D', '-I', 'eth0', '-c', '2', '-w', '3', vip)
    expect(code).toBe(1)
  })

  it('no node answers for an unassigned IP of the pool', async () => {
    expect(await lab.arping('10.77.0.101')).toEqual([])
  })

  it('gratuitous ARP updates clients when the owner becomes ineligible', async () => {
    const owner = (await lab.owner('default/web')) ?? ''
    await lab.client('ping', '-c', '1', vip)
    const selector = {
      matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'NotIn', values: [owner] }],
    }
    const text = await lab.read()
    await lab.edit(text.replace(l2('all'), l2('all', { nodeSelectors: [selector] })))
    const next = await eventually('another owner', async () => {
      const now = await lab.owner('default/web').catch(() => owner)
      return now === owner ? undefined : (now ?? undefined)
    })
    const mac = await lab.mac(next)
    // The client sends nothing meanwhile, so only gratuitous ARP can update its entry.
    await eventually(
      'the new MAC address in the neighbour table',
      () => lab.neighbour(vip),
      found => found === mac,
      { withinMs: 30_000 },
    )
    expect(await lab.arping(vip)).toEqual([mac])
    await lab.edit(text)
    await eventually('the VIP to fail back', async () =>
      (await lab.owner('default/web').catch(() => '')) === owner ? true : undefined,
    )
  })

  it('the owner keeps answering while a manifest is invalid, and the status reports the problem', async () => {
    const owner = (await lab.owner('default/web')) ?? ''
    const text = await lab.read()
    await lab.edit(`${text}---\nkind: [oops\n`)
    await eventually('the status to report the YAML error', async () => {
      const status = await lab.status(owner)
      return status?.configuration === 'stale' && status.problems[0]?.message.includes('YAML')
        ? true
        : undefined
    })
    await lab.edit(text.replace('10.77.0.100-10.77.0.120', '10.77.0.120-10.77.0.100'))
    await eventually('the status to report the invalid field', async () => {
      const status = await lab.status(owner)
      return status?.problems.some(problem => problem.field === 'spec.addresses[0]') ? true : undefined
    })
    expect(await lab.arping(vip)).toEqual([await lab.mac(owner)])
    await lab.edit(text)
    await eventually('a valid configuration', async () =>
      (await lab.status(owner))?.configuration === 'valid' ? true : undefined,
    )
  })

  it('"carillon plan" predicts the announcements of the running nodes', async () => {
    const { stdout } = await lab.carillon(
      'node-a',
      'plan',
      '--standalone',
      '--json',
      '--manifests',
      lab.folder,
    )
    const planned = JSON.parse(stdout) as {
      readonly services: readonly { readonly announcements: readonly unknown[] }[]
    }
    for (const name of nodes) {
      const status = await lab.status(name)
      expect(status?.services.map(({ announcements }) => announcements)).toEqual(
        planned.services.map(({ announcements }) => announcements),
      )
    }
  })

  it('"carillon where" and "carillon explain" report the owner and the reason', async () => {
    const owner = (await lab.owner('default/web')) ?? ''
    const where = await lab.carillon('node-c', 'where', vip)
    expect(where).toMatchObject({ code: 0, stdout: expect.stringContaining(`is at ${owner}`) })
    const explain = await lab.carillon('node-c', 'explain', 'default/web')
    expect(explain.stdout).toContain(`Owner       ${owner}`)
    expect(explain.stdout).toMatch(/notOwner/)
    expect(await lab.carillon('node-c', 'where', '10.77.0.99')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('10.77.0.99'),
    })
  })

  it('the VIP is handed over on SIGTERM, and the old owner exits cleanly', async () => {
    const owner = (await lab.owner('default/web')) ?? ''
    lab.signal(owner, 'SIGTERM')
    expect(await lab.exited(owner)).toBe(0)
    const next = await lab.waitForOwner('default/web', name => name !== null && name !== owner)
    expect(await lab.arping(vip)).toEqual([await lab.mac(next ?? '')])
  })
})
