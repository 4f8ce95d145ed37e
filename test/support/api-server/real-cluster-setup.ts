import type { TestProject } from 'vitest/node'
import { kubernetesPrograms, noKubernetesPrograms } from '../../support/kubernetes-programs.ts'
import type { Access } from './api.ts'
import { startRealCluster } from './real-cluster.ts'

/** A real API server that test files share in turn. */
export interface SharedCluster {
  readonly access: Access
  /** The token of a user without any role. */
  readonly limited: string
  readonly kubeconfig: string
  /** The directory with `kube-apiserver` and `etcd`, for test files that start their own cluster. */
  readonly folder: string
}

declare module 'vitest' {
  export interface ProvidedContext {
    /** Absent if the tests run against the test API server. */
    realCluster?: SharedCluster
    /** The reason why a real API server is required but unavailable. */
    noRealCluster?: string
  }
}

/** Starts one real API server for all files of a project. */
export default async function setup({ provide }: TestProject): Promise<(() => Promise<void>) | undefined> {
  if (noKubernetesPrograms !== undefined) {
    provide('noRealCluster', noKubernetesPrograms)
    return undefined
  }
  const folder = kubernetesPrograms()
  const { access, limited, kubeconfig, stop } = await startRealCluster(folder, ['10.96.0.0/16'])
  provide('realCluster', { access, limited, kubeconfig: kubeconfig(), folder })
  return stop
}
