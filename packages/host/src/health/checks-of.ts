import { existsSync, readFileSync } from 'node:fs'
import type { CarillonError } from '@carillon/runtime'
import { basicAuthorization, definedFields, redactUrl } from '@carillon/runtime/unstable'
import type { VipSelector } from '../vip-selector.ts'
import { type Check, defaultTiming } from './check.ts'
import { addressesIn, isCheckUrl } from './check-targets.ts'
import { type ClientCertificate, type HealthProbe, httpProbe, shellProbe, tcpProbe } from './probe.ts'
import { readProbes } from './probe-file.ts'

const ownTimings = ['timeoutSeconds', 'failureThreshold', 'successThreshold'] as const

/** Options of `checksOf`. */
interface CheckSettings {
  readonly selector: VipSelector
  readonly periodMs?: number | undefined
  readonly client?: ClientCertificate | undefined
  /** Creates the error for an invalid target. */
  readonly refuse: (why: string) => CarillonError
}

/** The checks of a URL, a command, or a file of probes. */
export function checksOf(target: string, settings: CheckSettings): readonly Check[] {
  const { periodMs = 1000, client, refuse } = settings
  const selector = definedFields(settings.selector)
  const common = { ...defaultTiming(periodMs / 1000), ...selector, targets: addressesIn(target) }
  if (isCheckUrl(target)) return [{ ...common, ask: urlProbe(target, client, refuse) }]
  // A command can have such a file as its last argument.
  if (/\.(?:ya?ml|json)$/i.test(target) && (!/\s/.test(target) || existsSync(target))) {
    try {
      const probes = readFileSync(target, 'utf8')
      return readProbes(probes).map(probe => ({
        ...common,
        targets: addressesIn(probes),
        ...probe,
        ...(ownTimings.some(name => name in probe) && { hasOwnTiming: true }),
      }))
    } catch (error) {
      // A mistyped URL that ends in .json is taken for a file, and the error repeats its name.
      throw refuse((error as Error).message.replaceAll(target, () => redactUrl(target)))
    }
  }
  // A check that connects to a VIP is repeated once this host has the VIP, and must not get the result of an earlier run.
  if (target.startsWith('/')) return [{ ...common, ask: shellProbe(target, common.targets.length === 0) }]
  throw refuse(
    'give a URL such as http://127.0.0.1/healthz or tcp://127.0.0.1:5432, the full path of a command, or a .yaml file with probes',
  )
}

function urlProbe(
  url: string,
  client: ClientCertificate | undefined,
  refuse: (why: string) => CarillonError,
): HealthProbe {
  if (!URL.canParse(url)) throw refuse('not a valid URL')
  const parsed = new URL(url)
  const { protocol, hostname, port, pathname, search } = parsed
  const host = hostname.replace(/^\[|\]$/g, '')
  if (protocol === 'tcp:') {
    if (port === '') throw refuse('give a port, such as tcp://127.0.0.1:5432')
    return tcpProbe(host, Number(port))
  }
  const [scheme, usualPort] = protocol === 'https:' ? (['HTTPS', 443] as const) : (['HTTP', 80] as const)
  return httpProbe({
    scheme,
    host,
    port: Number(port || usualPort),
    path: `${pathname}${search}`,
    headers: definedFields({ authorization: basicAuthorization(parsed) }),
    ...(client && { client }),
  })
}
