import { setTimeout as pause } from 'node:timers/promises'
import { it } from 'vitest'
import {
  IngressCluster,
  type Variant,
  variants,
} from '../../test/kubernetes/ingress/support/ingress-cluster.ts'
import { record, runs } from './support/measurements.ts'

// For `npm run bench -- ingress`.

const product = 'Carillon'
const services = 50
const rollouts = 10
/** After a node's return, its peers write detours for about eleven seconds. */
const idleMs = 15_000

/** Cuts off n2 in an idle cluster, and n3 as soon as n2 serves again. */
async function measureFailures(lab: IngressCluster, variant: Variant): Promise<void> {
  const addresses = await lab.addServices(services, variant)
  for (let run = 0; run < runs; run++) {
    await pause(idleMs)
    for (const [node, when] of [
      ['n2', 'idle'],
      ['n3', 'after a return'],
    ] as const) {
      await lab.settle(addresses)
      const [outcome] = await lab.observe([addresses], () => lab.fail(node))
      await lab.cluster.cut(node, false)
      const name = `node failure, ${services} Services, ${when}: ${variant}`
      record({ name, product, value: outcome?.lastFailureMs ?? Number.NaN, unit: 'ms' })
    }
  }
}

async function measureManyServices(lab: IngressCluster): Promise<void> {
  for (const variant of ['Cluster, DSR', 'Cluster'] as const) await measureFailures(lab, variant)
  const added = Array.from({ length: services - variants.length }, (_, i) => `more-${i}`)
  await lab.cluster.kubectl('delete', 'service', ...added)
}

it('measures the failed requests behind Traefik', { timeout: 3600_000 }, async () => {
  await using lab = await IngressCluster.start()
  const measure = async (event: string, act: () => Promise<unknown>): Promise<void> => {
    await lab.settle()
    const outcomes = await lab.observeVariants(act)
    for (const variant of variants)
      record({ name: `${event}: ${variant}`, product, value: outcomes[variant].failed, unit: 'requests' })
  }
  await measure('after the installation', () => pause(3000))
  await measure('node failure', () => lab.fail('n2'))
  await lab.cluster.cut('n2', false)
  await measureManyServices(lab)
  await measure('drain', () => lab.drain())
  for (let i = 1; i < rollouts; i++) await measure('rollout', () => lab.restart())
  // The last rollout with a grace period also removes it.
  await measure('rollout', () => lab.rollOut())
  await measure('rollout without a grace period', () => lab.rollOut())
  await measure('drain without a grace period', () => lab.drain())
})
