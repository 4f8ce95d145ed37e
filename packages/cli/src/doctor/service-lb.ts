import { type Finding, findingsOf } from './finding.ts'

const finding = findingsOf('serviceLB')

/** The state of K3s's ServiceLB, from the API server. */
export type ServiceLBFacts =
  | {
      /** Its DaemonSets as `namespace/name`. K3s deletes them when ServiceLB is disabled. */
      readonly daemonSets: readonly string[]
      /** How to disable it. */
      readonly advice: string
    }
  /** Why the API server could not be queried. */
  | { readonly unknown: string }

/** Whether K3s's ServiceLB runs alongside Carillon. It clears the status of other load balancers' Services. */
export function checkServiceLB(facts: ServiceLBFacts): Finding {
  if ('unknown' in facts) return finding('', 'skipped', `unknown: ${facts.unknown}`)
  const { daemonSets, advice } = facts
  if (daemonSets.length === 0) return finding('', 'ok', 'ServiceLB of K3s does not run')
  return finding(
    '',
    'warning',
    `ServiceLB of K3s is also running (DaemonSet ${daemonSets[0]}): it overwrites the addresses of Services without a class, and removes those of other Services`,
    advice,
  )
}
