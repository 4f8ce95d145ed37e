/** `namespace/name`, or the key of an embedded speaker's address, which has no namespace. */
export const serviceName = ({
  namespace,
  name,
}: {
  readonly namespace: string
  readonly name: string
}): string => (namespace === '' ? name : `${namespace}/${name}`)

/** The name of a sync group without the default namespace. `--sync-group` names a group after its first VIP. */
export const groupName = (key: string): string => key.replace(/^default\//, '')
