import { KubeApiServer, type KubeApiServerOptions } from '@carillon/test-apiserver'
import { inject, type TestContext } from 'vitest'
import { type Access, Api } from './api.ts'
import { cleanUpCluster } from './emptied.ts'
import { startRealCluster } from './real-cluster.ts'
import type { SharedCluster } from './real-cluster-setup.ts'

/** A cluster that the conformance suite runs against: the test API server or a real API server. */
export interface Cluster extends AsyncDisposable {
  /** A client with cluster-admin permissions. */
  readonly api: Api
  /** A client for the user `limited`, who has no role. Requires the option `authorize`. */
  readonly limited: Api
  /** The test API server, or undefined for a real API server. */
  readonly server: KubeApiServer | undefined
  /** Returns a kubeconfig with cluster-admin permissions. */
  kubeconfig(): string
  /** Creates a namespace for one test. */
  namespace(): Promise<string>
  /** Skips the test if the cluster is older than Kubernetes 1.`minor`. */
  since(minor: number, context: TestContext): void
}

interface Started {
  readonly access: Access
  readonly limited: string
  readonly server?: KubeApiServer
  kubeconfig(): string
  stop(): Promise<void>
}

let namespaces = 0

/** Starts the test API server, or uses the project's real API server. */
export async function startCluster(options: KubeApiServerOptions = {}): Promise<Cluster> {
  const real = inject('realCluster')
  const { access, limited, server, kubeconfig, stop } = await (real === undefined
    ? startTestServer(options)
    : options.serviceCidrs === undefined
      ? share(real)
      : startRealCluster(real.folder, options.serviceCidrs))
  const api = new Api(access)
  const version = await api.get('/version')
  return {
    api,
    limited: new Api({ ...access, token: limited }),
    server,
    kubeconfig,
    async namespace() {
      namespaces++
      const name = `test-${process.pid}-${namespaces}`
      // Kubernetes before 1.21 does not add this label.
      const labels = { 'kubernetes.io/metadata.name': name }
      await api.post('/api/v1/namespaces', { metadata: { name, labels } })
      return name
    },
    since(minor, context) {
      const has = Number.parseInt(version.minor, 10)
      context.skip(has < minor, `requires Kubernetes 1.${minor}; this is 1.${has}`)
    },
    [Symbol.asyncDispose]: stop,
  }
}

/** Uses the real API server that all test files share in turn. Each file cleans up when it stops. */
const share = ({ access, limited, kubeconfig }: SharedCluster): Started => ({
  access,
  limited,
  kubeconfig: () => kubeconfig,
  stop: () => cleanUpCluster(new Api(access)),
})

async function startTestServer(options: KubeApiServerOptions): Promise<Started> {
  const server = await KubeApiServer.start(options)
  const ca = server.authority?.certificate
  const known = options.authorize === true
  return {
    access: {
      url: server.url,
      ...(ca === undefined ? {} : { ca }),
      ...(known ? { token: server.token({ name: 'admin', groups: ['system:masters'] }) } : {}),
    },
    limited: server.token({ name: 'limited', groups: [] }),
    server,
    kubeconfig: () => server.kubeconfig(),
    stop: () => server.stop(),
  }
}
