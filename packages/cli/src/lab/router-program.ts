import type { LabNet } from './lab-net.ts'

/** Configuration of the router. */
export interface RouterTask {
  readonly net: LabNet
  /** The lab host that it runs on. */
  readonly host: string
  readonly asn: number
  readonly routerId: string
  /** Speakers with sessions for IPv4 and IPv6. The router offers them BFD at 3 × 50 ms. */
  readonly neighbours: readonly { readonly name: string; readonly address: string }[]
  readonly neighbourAsn: number
  /** For configuration files and sockets. */
  readonly folder: string
}

/** A routing daemon that installs learned routes in the kernel, with all next hops of a prefix. */
export interface RouterProgram {
  readonly name: string
  /** Full paths of the required programs. */
  readonly commands: readonly string[]
  /** Name of the Debian package. */
  readonly debian: string
  /** User that the daemon must run as; absent if any user works. */
  readonly user?: string
  start(task: RouterTask): Promise<void>
}
