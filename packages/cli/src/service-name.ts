/** `namespace/name`, or the key of an embedded speaker's address, which has no namespace. */
export const serviceName = ({
  namespace,
  name,
}: {
  readonly namespace: string
  readonly name: string
}): string => (namespace === '' ? name : `${namespace}/${name}`)
