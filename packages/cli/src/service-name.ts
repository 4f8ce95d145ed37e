import { isGeneratedPool } from '@carillon/model/unstable'

/** `namespace/name`, or the key of an embedded speaker's address, which has no namespace. */
export const serviceName = ({
  namespace,
  name,
}: {
  readonly namespace: string
  readonly name: string
}): string => (namespace === '' ? name : `${namespace}/${name}`)

/** What the user calls a Service. The names that `--address` generates mean nothing to the user, so that is the IP. */
export const displayName = (
  service: Parameters<typeof serviceName>[0] & {
    readonly pool: string | null
    readonly addresses: readonly string[]
  },
): string => (isGeneratedPool(service.pool) && service.addresses[0]) || serviceName(service)

/** The name of a sync group without the default namespace. `--sync-group` names a group after its first VIP. */
export const groupName = (key: string): string => key.replace(/^default\//, '')
