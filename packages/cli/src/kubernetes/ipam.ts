import type { ControllerIpam } from '@carillon/kubernetes'
import { connectIpam } from '@carillon/kubernetes/unstable'
import { CarillonError, type Clock } from '@carillon/runtime'
import type { IpamOptions } from '../command-line/flags/in-cluster.ts'

/** At most 125 characters: a Service's name in the IPAM adds up to 128, and DNS allows 253. */
const clusterName = /^(?=.{1,125}$)[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/

const usage = (message: string): CarillonError => new CarillonError('USAGE', message)

/** Creates the IPAM client if `--ipam-url` is set, without sending a request. Throws `USAGE`. */
export function openIpam(
  { ipam: kind, ipamUrl: url, ipamCluster: cluster = '', ipamSecretDir: folder }: IpamOptions,
  clock: Clock,
): ControllerIpam | undefined {
  if (!url) return undefined
  const { protocol, username, password, search } = URL.canParse(url) ? new URL(url) : { protocol: '' }
  // The token occupies the Authorization header, so basic authentication is not possible.
  if (!/^https?:$/.test(protocol) || username || password || search)
    throw usage('--ipam-url: expected a URL without a user or a query, such as https://netbox.example.com')
  if (!clusterName.test(cluster))
    throw usage(
      `--ipam-cluster ${cluster}: specify the name of this cluster in the IPAM, such as prod, using lower-case letters, digits, "-" and "."`,
    )
  if (!folder) throw usage('--ipam-url needs --ipam-secret-dir: a directory with a file named token')
  return { ipam: connectIpam({ kind, url, folder, clock }), cluster }
}
