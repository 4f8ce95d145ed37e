import { CarillonError, type Network } from '@carillon/runtime'
import { checkSwitch, isOverLoopback } from '@carillon/runtime/unstable'

/** With the value `1`, this environment variable acts as the option `insecure` does. */
export const insecureVariable = 'CARILLON_GOSSIP_INSECURE'

/** Ends each refusal of a key, or of its absence. */
export const createKeyAdvice =
  'create a key with "(umask 077; openssl rand -base64 32 > gossip.key)", and use the same one on all nodes'

/** Whether the option `insecure` or the variable lifts the refusals of keys. Throws a `TypeError` unless the option is a boolean. */
export function isInsecure(option?: boolean): boolean {
  checkSwitch('gossip', 'insecure', option)
  return option === true || process.env[insecureVariable] === '1'
}

/** A member that is about to gossip. */
export interface KeyRequirement {
  readonly hasKey: boolean
  /** The option, field or flag with which the caller sets a key, such as `the option keyFile`. */
  readonly keyOption: string
  /** @default all addresses */
  readonly bindAddress?: string | undefined
  /** @default the network of this host */
  readonly network?: Network | undefined
  readonly insecure?: boolean | undefined
}

/** Throws `NO_KEY` if other hosts could reach a member that has no key, unless the user has opted out. */
export function requireKey({ hasKey, keyOption, bindAddress, network, insecure }: KeyRequirement): void {
  if (isInsecure(insecure) || hasKey) return
  if (isOverLoopback(bindAddress) || network?.isSimulated === true) return
  throw new CarillonError(
    'NO_KEY',
    `gossip needs a key, or any host could join: set ${keyOption}; ${createKeyAdvice}. To gossip unencrypted on a trusted network, set ${insecureVariable}=1`,
  )
}
