import { env } from 'node:process'
import { CarillonError } from '@carillon/runtime'
import type { ServiceLBFacts } from '../service-lb.ts'

/** Timeout for the API server in milliseconds. */
const timeoutMs = 5000

/** Queries the API server of this Pod or of `--kubeconfig`. It never falls back to kubectl's configuration. */
export async function probeServiceLB(kubeconfig: string | undefined): Promise<ServiceLBFacts> {
  if (kubeconfig === undefined && !env.KUBERNETES_SERVICE_HOST)
    return { unknown: 'not running in a Kubernetes Pod: specify --kubeconfig' }
  const [{ connect }, { findK3sDaemonSets, k3sAdvice }] = await Promise.all([
    import('@carillon/kubernetes'),
    import('@carillon/kubernetes/servicelb'),
  ])
  try {
    const { client } = await connect({ timeoutMs, ...(kubeconfig === undefined ? {} : { kubeconfig }) })
    await using _ = client
    return { daemonSets: await findK3sDaemonSets(client), advice: k3sAdvice }
  } catch (error) {
    if (error instanceof CarillonError && error.code === 'API_FORBIDDEN')
      return { unknown: 'this account may not list DaemonSets; on K3s, run doctor with --kubeconfig' }
    if (error instanceof CarillonError) return { unknown: error.message }
    throw error
  }
}
