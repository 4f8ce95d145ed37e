// With `onInterface`, the kernel has the VIP on the link and would answer for it, also after the speaker has failed.
// An nftables filter drops those replies, and must end with the VIP.
import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { FileHosts } from '../../support/lab/file-hosts.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { NeighbourRequests, requestKinds } from '../../support/lab/neighbour-requests.ts'
import { printGeneration } from '../../support/lab/nftables-generation.ts'

const node = 'node-a'
const families = [
  { table: 'arp', vip: '10.77.0.100', prefixLength: 24, own: '10.77.0.11', client: '10.77.0.1' },
  { table: 'ip6', vip: 'fd77::100', prefixLength: 64, own: 'fd77::11', client: 'fd77::1' },
] as const

// An IPv6 announcement looks like the reply to a duplicate address probe, so the speaker sends only one round.
const configuration = `layer2: { rounds: 1 }
addresses:
${families.map(({ vip, prefixLength }) => `  - { address: '${vip}/${prefixLength}%eth0', onInterface: true }`).join('\n')}`

/** Timeout for an expected reply. */
const replyMs = 20_000
/** The kernel replies while the request is being sent, so a short wait proves its silence, even under emulation. */
const silenceMs = 200

describeLab('a VIP on its interface', ['nft', 'ping', 'python3'], () => {
  let site: FileHosts
  let requests: NeighbourRequests
  let mac: string

  const ip = (...args: readonly string[]): Promise<string> => site.lab.net.ipIn(node, ...args)
  const nft = (...args: readonly string[]): Promise<string> => site.lab.run(node, 'nft', ...args)
  const isOnInterface = async (vip: string): Promise<boolean> =>
    (await ip('address', 'show', 'eth0')).includes(` ${vip}/`)

  /** Waits until each address gets exactly one reply. */
  async function waitForSingleReplies(): Promise<void> {
    for (const { vip } of families)
      await eventually(
        `one reply for ${vip}`,
        () => requests.replies('broadcast', vip, 1000),
        replies => replies.join() === mac,
      )
  }

  /** Starts the speaker unless it is running, and waits until it serves both VIPs. */
  async function serve(): Promise<void> {
    if (!site.lab.isRunning(node)) await site.start(configuration)
    for (const { vip } of families) await eventually(`${vip} on eth0`, () => isOnInterface(vip), Boolean)
    await waitForSingleReplies()
  }

  /** Adds the VIPs to the interface as another program would, for the duration of `body`. */
  async function withManualAddresses(body: () => Promise<void>): Promise<void> {
    const addresses = families.map(({ vip, prefixLength }) => `${vip}/${prefixLength}`)
    for (const address of addresses) await ip('address', 'add', address, 'dev', 'eth0')
    try {
      await body()
    } finally {
      for (const address of addresses) await ip('address', 'del', address, 'dev', 'eth0')
    }
  }

  async function waitForExpiry(): Promise<void> {
    for (const { vip } of families)
      await eventually(
        `${vip} to expire`,
        () => ip('address', 'show'),
        addresses => !addresses.includes(` ${vip}/`),
      )
  }

  beforeAll(async () => {
    site = await FileHosts.build('on-interface', [node])
    mac = await site.lab.mac(node)
    const own = [families[0].client, families[1].client] as const
    requests = new NeighbourRequests(site.lab.net, 'client', { own, peerMac: mac })
  })

  afterAll(() => site?.[Symbol.asyncDispose]())

  it.each(families)('gets one reply to each kind of request for $vip', async ({ vip }) => {
    await serve()
    for (const kind of requestKinds) expect(await requests.replies(kind, vip, replyMs), kind).toEqual([mac])
    expect(site.lab.log(node)).not.toContain('the kernel answers')
  })

  it.each(families)('gets no reply for $vip while the speaker is paused', async ({ vip }) => {
    await serve()
    site.lab.signal(node, 'SIGSTOP')
    try {
      // A signal takes effect asynchronously, so the speaker could still answer the first request.
      await requests.replies('broadcast', vip, silenceMs)
      for (const kind of requestKinds) expect(await requests.replies(kind, vip, silenceMs), kind).toEqual([])
      expect(await isOnInterface(vip)).toBe(true)
    } finally {
      site.lab.signal(node, 'SIGCONT')
    }
  })

  it.each(families)('leaves the replies for $own and the requests of the host alone', async family => {
    const { vip, own, client } = family
    await serve()
    for (const kind of requestKinds) expect(await requests.replies(kind, own, replyMs), kind).toEqual([mac])

    // Without a neighbour entry, the host must resolve the client, with the ping's source as the sender.
    for (const source of [own, vip]) {
      await ip('neighbour', 'flush', 'dev', 'eth0')
      await site.lab.run(node, 'ping', '-c', '1', '-w', '20', '-I', source, client)
    }
  })

  it('commits no nftables transaction while it renews the VIPs', async () => {
    await serve()
    // A new filter is far from its renewal, however long the earlier tests took.
    await nft('flush', 'ruleset')
    await waitForSingleReplies()
    const generation = (): Promise<string> => site.lab.run(node, ...printGeneration)
    const before = await generation()

    // Only a renewal restores a removed address.
    for (let pass = 0; pass < 3; pass++) {
      await ip('address', 'del', `${families[0].vip}/32`, 'dev', 'eth0')
      await eventually('the next renewal', () => isOnInterface(families[0].vip), Boolean)
    }
    expect(await generation()).toBe(before)
  })

  it('restores the filter after `nft flush ruleset`', async () => {
    await serve()
    await nft('flush', 'ruleset')
    await waitForSingleReplies()
    for (const { table } of families)
      expect(await nft('list', 'tables')).toContain(`table ${table} carillon-replies-7946`)
  })

  it('keeps the filter if the output of `nft list ruleset` is loaded again', async () => {
    await serve()
    const ruleset = await nft('list', 'ruleset')
    for (const { table } of families) expect(ruleset).toContain(`table ${table} carillon-replies-7946`)

    await nft('-f', await site.lab.file('saved.nft', `flush ruleset\n${ruleset}`))
    for (const { vip } of families) expect(await requests.replies('broadcast', vip, replyMs)).toEqual([mac])
    expect(site.lab.log(node)).not.toContain('the kernel answers')
  })

  it('lets another program use the IP after SIGKILL, once the VIP and the filter have expired', async () => {
    await serve()
    await site.lab.stop(node, 'SIGKILL')
    await waitForExpiry()
    await withManualAddresses(waitForSingleReplies)
  })

  it('lets another program use the IP at once after `--clean-up`', async () => {
    await serve()
    await site.lab.stop(node, 'SIGKILL')
    expect(await site.lab.carillon(node, 'run', '--config', site.path, '--clean-up')).toMatchObject({
      code: 0,
    })

    expect(await nft('list', 'tables')).not.toContain('carillon-replies')
    await withManualAddresses(async () => {
      for (const { vip } of families) expect(await requests.replies('broadcast', vip, replyMs)).toEqual([mac])
    })
  })
})
