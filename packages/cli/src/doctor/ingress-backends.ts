import { type Finding, findingsOf } from './finding.ts'

const finding = findingsOf('podFailover')

/** A Service that an Ingress routes to, and whose Pods only the scope `all` covers. */
export interface UncoveredBackend {
  /** `namespace/name` */
  readonly ingress: string
  /** `namespace/name` */
  readonly service: string
}

/** The backends of Ingresses outside the scope of Pod failover, or why they are unknown. */
export type IngressFacts = { readonly uncovered: readonly UncoveredBackend[] } | { readonly unknown: string }

const advice = 'set the Helm value controller.podFailover=all, or run the controllers with --pod-failover=all'
/** Maximum number of Ingresses with a finding of their own. */
const maxIngresses = 10

/** Warns of each Ingress whose backends keep getting requests after their node has failed. */
export function checkIngressBackends(facts: IngressFacts): readonly Finding[] {
  if ('unknown' in facts) return [finding('', 'skipped', `unknown: ${facts.unknown}`)]
  const ingresses = [...new Set(facts.uncovered.map(({ ingress }) => ingress))]
  const findings = ingresses.slice(0, maxIngresses).map(ingress => {
    const backends = facts.uncovered.filter(backend => backend.ingress === ingress)
    const services = backends.map(({ service }) => `Service ${service}`).join(', ')
    const message = `Pod failover does not cover ${services}: after a node failure, requests hang until Kubernetes' node timeout`
    return finding(`Ingress ${ingress}`, 'warning', message, advice)
  })
  const more = ingresses.length - findings.length
  if (more === 0) return findings
  return [...findings, finding('', 'warning', `further Ingresses with such backends: ${more}`, advice)]
}
