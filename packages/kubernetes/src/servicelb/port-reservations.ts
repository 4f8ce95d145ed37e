import type { Service } from '@carillon/model'
import { serviceKey } from '@carillon/model/unstable'

const ports = new WeakMap<Service, readonly string[]>()

/** `TCP/80` */
export function portsOf(service: Service): readonly string[] {
  const known = ports.get(service)
  if (known) return known
  const found = [...new Set(service.spec.ports.map(({ protocol, port }) => `${protocol}/${port}`))]
  ports.set(service, found)
  return found
}

/** A port that another Service or a Pod already uses on a node. */
export interface TakenPort {
  readonly port: string
  /** `namespace/name` of a Service, or `Pod namespace/name` */
  readonly holder: string
}

/** Tracks which Service holds each port on each node. */
export class PortReservations {
  /** By port and node. */
  readonly #holders = new Map<string, Map<string, Service>>()

  /** Reserves all ports of a Service on a node, or none. On a conflict, returns the first port that another Service holds. */
  reserve(service: Service, node: string): TakenPort | undefined {
    const wanted = portsOf(service)
    for (const port of wanted) {
      const holder = this.#holders.get(port)?.get(node)
      if (holder !== undefined && holder !== service) return { port, holder: serviceKey(holder) }
    }
    for (const port of wanted) {
      const nodes = this.#holders.get(port)
      if (nodes) nodes.set(node, service)
      else this.#holders.set(port, new Map([[node, service]]))
    }
    return undefined
  }
}
