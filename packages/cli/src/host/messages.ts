import { type Messages, operatorMessages } from '@carillon/core/unstable'
import { rewordedCause, rewordedReason } from '@carillon/model/unstable'
import { suggestion } from '../config/mistake.ts'
import { listedReasons, sameFile } from './reasons.ts'
import { type HostSettings, hostListsOf, nameOf } from './settings.ts'

const keys = {
  sticky: 'sticky',
  spread: 'spread',
  rankRoutes: 'rankRoutes',
  vrrp: 'vrrp',
  name: 'node',
  gossipKey: 'gossipKeyFile',
  gossipLabel: 'gossipLabel',
} as const

/**
 * The messages of `carillon run`, which name the field or the flag that the user has written.
 *
 * @param isListed whether all VIPs are entries of the configuration file, and none is in a manifest
 */
export function hostMessages(settings: () => HostSettings, isListed: () => boolean): Messages {
  const operator = operatorMessages(true)
  const listedAdvice: Messages['advice'] = {
    ...operator.advice,
    lacksConfig: 'copy the configuration file of the other hosts to it, and reload',
    configDiffers: `${sameFile}, and reload`,
    mixedSubnets: 'replace them, or set the nodes of the VIP',
  }
  return {
    ...operator,
    option: name => nameOf(settings(), keys[name]),
    reason: (because, protocol) =>
      isListed() ? rewordedReason(listedReasons, because, protocol) : operator.reason(because, protocol),
    unannounced(cause) {
      const text = operator.unannounced(cause)
      if (!isListed()) return text
      if (cause.code === 'familyNotRouted')
        return { ...text, advice: 'add a router of that family to bgp.peers, or set dualStack' }
      return cause.code === 'noEligibleNode' ? rewordedCause(listedReasons, cause) : text
    },
    originOf(service) {
      const origin = operator.originOf(service)
      return origin === '--address' && settings().origins.vips === 'file' ? 'addresses' : origin
    },
    unknownPreferredHost(unknown) {
      const { host, closest, known } = unknown
      const { field } = hostListsOf(settings()).find(({ names }) => names.includes(host)) ?? {}
      if (field === undefined) return operator.unknownPreferredHost(unknown)
      const message = `the host "${host}" has not joined the cluster (known hosts: ${known}): start it, or correct the name${suggestion(closest)}`
      return { kind: 'Configuration', name: '', field, message }
    },
    get configNoun() {
      return isListed() ? 'addresses' : operator.configNoun
    },
    get advice() {
      return isListed() ? listedAdvice : operator.advice
    },
  }
}
