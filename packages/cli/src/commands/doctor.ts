import { env } from 'node:process'
import { defaultExcludedInterfaces } from '@carillon/arp'
import { KeyFile, Keyring } from '@carillon/gossip'
import { CarillonError, type Link, type Links, type Network, systemClock } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import { systemNetwork } from '@carillon/sockets'
import type { FlagOrigins } from '../command-line/command.ts'
import type { DoctorOptions } from '../command-line/flags/doctor.ts'
import { readConfig } from '../config/read-config.ts'
import { checkBareInterfaces } from '../doctor/bare-interfaces.ts'
import { checkCilium } from '../doctor/cilium.ts'
import { checkClock } from '../doctor/clock.ts'
import { collectContext, type DoctorContext } from '../doctor/context.ts'
import { type Finding, findingsOf } from '../doctor/finding.ts'
import { checkFirewall } from '../doctor/firewall.ts'
import { checkGateways } from '../doctor/gateway.ts'
import { unknownMember } from '../doctor/gossip.ts'
import { checkIngressBackends } from '../doctor/ingress-backends.ts'
import { checkKernel } from '../doctor/kernel.ts'
import { checkPrivileges } from '../doctor/privileges.ts'
import { probeBgp } from '../doctor/probe/bgp.ts'
import { probeSynchronised, watchClock } from '../doctor/probe/clock.ts'
import { probeFirewall } from '../doctor/probe/firewall.ts'
import { probeGateways } from '../doctor/probe/gateway.ts'
import { probeGossip } from '../doctor/probe/gossip.ts'
import { probeIngressBackends } from '../doctor/probe/ingress-backends.ts'
import { probeKernel } from '../doctor/probe/kernel.ts'
import { effectiveCapabilities, fileNumber } from '../doctor/probe/proc.ts'
import { probePublishedPorts } from '../doctor/probe/published-ports.ts'
import { probeRealTime } from '../doctor/probe/real-time.ts'
import { probeResponders } from '../doctor/probe/responders.ts'
import { probeRoutes } from '../doctor/probe/routes.ts'
import { probeSavedRuleset } from '../doctor/probe/saved-ruleset.ts'
import { probeServiceLB } from '../doctor/probe/service-lb.ts'
import { checkPublishedPort } from '../doctor/published-ports.ts'
import { checkRealTime } from '../doctor/real-time.ts'
import { checkReplyFilter } from '../doctor/reply-filter.ts'
import { printReport } from '../doctor/report.ts'
import { checkResponders } from '../doctor/responders.ts'
import { checkRoutes } from '../doctor/routes.ts'
import { checkSavedRuleset } from '../doctor/saved-ruleset.ts'
import { checkServiceLB } from '../doctor/service-lb.ts'
import { type DoctorSettings, doctorSettings } from '../doctor/settings.ts'
import { checkSpeaker } from '../doctor/speaker.ts'
import { checkStrictArp } from '../doctor/strict-arp.ts'
import { keyProblems } from '../host/key-problems.ts'
import { readAsSpeaker } from '../local-speaker/file.ts'
import { serviceFailure } from '../local-speaker/service-unit.ts'
import { type Printer, paint } from '../terminal.ts'
import { problemLines } from './problems.ts'

/** Maximum number of addresses to probe by ARP. */
const maxAddresses = 64

/** Time to wait for ARP replies, in milliseconds. */
const arpMs = 1000

/** `carillon doctor`: 0 without errors, 1 otherwise. */
export async function doctor(
  options: DoctorOptions,
  terminal: Printer,
  origins: FlagOrigins,
): Promise<number> {
  const driftMs = watchClock(Date.now, () => performance.now())
  const config = await readConfig(options.config, { values: definedFields({ node: options.node }) })
  for (const line of problemLines(config.problems, terminal, config.files)) terminal.warn(line)
  if (!config.settings) return 1
  const file = config.settings.hasFile ? config.settings : undefined
  const settings = await doctorSettings(options, origins, file)
  const { bind, name } = settings
  const context = await collectContext(options, settings, file, terminal)
  const { keyring, warning: keyWarning, isUnreadable } = await keysOf(settings.key)
  // A running speaker may have its key from a flag, or the opt-out from its own environment.
  const isStopped = !settings.status && !settings.hasProcess
  const usesKeyOfFile = file !== undefined && settings.key?.path === file.values.gossipKeyFile
  const keyRefusals = isStopped && usesKeyOfFile ? await keyProblems(config, false) : []
  // Members reject a probe without their key, and log it.
  const lacksKey =
    keyring.primary === undefined && (context.status ? !context.status.unencrypted : isUnreadable)
  const network = systemNetwork()
  const links = await linksOf(network)
  const all = links?.current() ?? []
  const common = { network, clock: systemClock }
  const label = definedFields({ label: settings.label })
  try {
    const { members, unknownMembers, peers, status, services } = context
    const realTime = await probeRealTime(bind.port)
    const [kernel, rules, gossip, arpFindings, bgp, synchronised, serviceLB, ingresses, ports, gateways] =
      await Promise.all([
        probeKernel(network),
        probeFirewall(),
        probeGossip({
          ...common,
          random: Math.random,
          links: all,
          bind,
          members: lacksKey ? [] : members,
          left: new Set(
            status?.members.filter(({ liveness }) => liveness === 'left').map(({ address }) => address),
          ),
          keyring,
          name,
          ...label,
        }),
        responders(context, all, network),
        probeBgp({ ...common, peers, sessions: status?.sessions ?? [] }),
        probeSynchronised(),
        probeServiceLB(options.kubeconfig),
        probeIngressBackends(options.kubeconfig),
        probePublishedPorts(services, all),
        probeGateways({ ...common, links: all, forMs: arpMs }),
      ])
    const findings = [
      ...checkSpeaker(status, status ? undefined : await serviceFailure()),
      ...checkCilium(status, all),
      ...checkPrivileges(await effectiveCapabilities()),
      checkRealTime(realTime),
      ...checkKernel(kernel),
      ...checkFirewall({ rules, gossipPort: bind.port }),
      ...checkSavedRuleset(env.KUBERNETES_SERVICE_HOST ? undefined : await probeSavedRuleset()),
      ...checkReplyFilter(status),
      checkRoutes(await probeRoutes(all)),
      ...checkGateways(
        gateways,
        context.known.map(({ address }) => address),
      ),
      // In Kubernetes, no VIP is an address of the host.
      ...(env.KUBERNETES_SERVICE_HOST ? [] : checkBareInterfaces(status, all)),
      ...keyRefusals.map(({ severity, message }) => findingsOf('gossip')('key', severity, message)),
      ...(keyWarning === undefined || keyRefusals.length > 0
        ? []
        : [findingsOf('gossip')('key', 'warning', keyWarning)]),
      ...gossip,
      ...(lacksKey && members.length > 0
        ? [
            {
              ...skipped(
                'gossip',
                'unknown: the members need the gossip key: run as root, or specify --gossip-key-file',
              ),
              isNotable: true as const,
            },
          ]
        : []),
      ...unknownMembers.map(unknownMember),
      ...(members.length + unknownMembers.length > 0
        ? []
        : [skipped('gossip', 'no members to probe: specify them with --gossip-join')]),
      ...checkStrictArp(await arpFacts(all, context)),
      ...arpFindings,
      ...(bgp.length > 0
        ? bgp
        : [skipped('bgp', 'no peers to probe: specify --manifests, or start a speaker')]),
      ...checkClock({ synchronised, driftMs: driftMs() }),
      checkServiceLB(serviceLB),
      ...checkIngressBackends(ingresses),
      ...ports.map(checkPublishedPort),
    ]
    const failed = findings.some(({ result }) => result === 'error')
    if (options.json) terminal.json({ node: context.node, findings })
    else {
      terminal.print([`${paint(terminal, 'bold', context.node)}  ${headline(settings)}`, ''])
      printReport(findings, options.all, terminal, absenceOf(settings))
    }
    return failed ? 1 : 0
  } finally {
    await links?.[Symbol.asyncDispose]()
  }
}

const skipped = (check: string, why: string): Finding => findingsOf(check)('', 'skipped', why)

function headline({ status, hasProcess }: DoctorSettings): string {
  if (status) return `a speaker runs here, carillon ${status.version}`
  return hasProcess ? 'a speaker runs here, but does not answer over HTTP' : 'no speaker runs here'
}

function absenceOf({ status, hasProcess }: DoctorSettings): string | undefined {
  if (status) return undefined
  return hasProcess ? 'The speaker does not answer' : 'No speaker runs'
}

async function keysOf(
  key: DoctorSettings['key'],
): Promise<{ keyring: Keyring; warning?: string | undefined; isUnreadable?: true }> {
  const keyring = new Keyring()
  if (!key) return { keyring }
  const { path, namedBy } = key
  const reader = namedBy && { read: async (): Promise<Uint8Array> => readAsSpeaker(namedBy, path) }
  const warningOf = async (insecure: boolean): Promise<string | undefined> => {
    await using file = await KeyFile.open({ path, keyring, format: 'metallb', insecure, ...reader })
    return file.warning
  }
  try {
    const warning = await warningOf(false).catch(async (error: unknown) => {
      if (!(error instanceof CarillonError) || error.code !== 'BAD_KEY') throw error
      // A speaker that has opted out uses the refused file, so the probes need its keys.
      await warningOf(true)
      return error.message
    })
    return { keyring, warning }
  } catch (error) {
    if (!namedBy || !(error instanceof CarillonError)) throw error
    return { keyring, warning: error.message, isUnreadable: true }
  }
}

async function linksOf(network: Network): Promise<Links | undefined> {
  try {
    return await network.links()
  } catch (error) {
    if (error instanceof CarillonError) return undefined
    throw error
  }
}

async function arpFacts(
  links: readonly Link[],
  { known, nodeAddresses: nodes }: DoctorContext,
): Promise<Parameters<typeof checkStrictArp>[0]> {
  const wanted = new Set(known.map(({ address }) => address))
  return {
    ipvs: links.some(({ name }) => name === 'kube-ipvs0'),
    ignore: await fileNumber('/proc/sys/net/ipv4/conf/all/arp_ignore'),
    announce: await fileNumber('/proc/sys/net/ipv4/conf/all/arp_announce'),
    configured: links
      .filter(({ name }) => name !== 'kube-ipvs0')
      .flatMap(({ name, addresses }) =>
        addresses.flatMap(({ address }) => {
          const node = nodes.get(address)
          return wanted.has(address) ? { address, interface: name, ...(node && { node }) } : []
        }),
      ),
  }
}

const excluded = defaultExcludedInterfaces.map(pattern => new RegExp(pattern))

/** Probes the addresses on every Ethernet interface that a speaker would use. */
async function responders(
  { node, known, nodeAddresses: nodes }: DoctorContext,
  links: readonly Link[],
  network: Network,
): Promise<readonly Finding[]> {
  const ipv4 = known.filter(({ address }) => !address.includes(':'))
  const probed = ipv4.slice(0, maxAddresses)
  if (known.length === 0)
    return [skipped('responders', 'no IPs to probe: specify them with --address, or start a speaker')]
  const usable = links.filter(
    ({ name, up, carrier, noArp, mac, master }) =>
      up &&
      carrier &&
      !noArp &&
      mac.length === 6 &&
      master === undefined &&
      !excluded.some(item => item.test(name)),
  )
  const probeOptions = {
    network,
    clock: systemClock,
    addresses: probed.map(({ address }) => address),
    links: usable,
    forMs: arpMs,
  }
  let skipReason = usable.length === 0 ? 'no interface on this host can send ARP probes' : undefined
  const arpFindings = await probeResponders(probeOptions).catch((error: unknown) => {
    if (!(error instanceof CarillonError)) throw error
    skipReason = error.message
    return []
  })
  const more = known.length - probed.length
  return [
    ...probed.map(({ address, owner }) =>
      checkResponders({
        address,
        ...(skipReason === undefined ? {} : { skipReason }),
        responders: arpFindings.filter(item => item.address === address),
        owner,
        own: owner === node,
        node: nodes.get(address),
      }),
    ),
    ...(more > 0
      ? [
          skipped(
            'responders',
            `${more} more addresses were not probed: IPv6, or over the limit of ${maxAddresses}`,
          ),
        ]
      : []),
  ]
}
