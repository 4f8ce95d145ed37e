import { env } from 'node:process'

/** The reason why tests cannot start Kubernetes, or undefined if they can. */
export const noKubernetesPrograms: string | undefined = env.KUBEBUILDER_ASSETS
  ? undefined
  : 'needs Kubernetes: use "npm run test:part", or set KUBEBUILDER_ASSETS'

/** The folder with etcd and the Kubernetes binaries, which scripts/lib/kubernetes.mjs provides. */
export function kubernetesPrograms(): string {
  if (!env.KUBEBUILDER_ASSETS) throw new Error(noKubernetesPrograms)
  return env.KUBEBUILDER_ASSETS
}
