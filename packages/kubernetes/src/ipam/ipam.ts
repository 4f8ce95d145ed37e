import type { IpamSettings } from '@carillon/model'

/** The settings of the pool that a request is for. */
export interface IpamRequestOptions extends IpamSettings {
  /** Aborted when the controller loses the leadership or the pool changes. No write may start afterwards. */
  readonly signal?: AbortSignal
  /** For `keep`: a `bare` record of this IP and name was created for the Service, so it gets the ownership mark. */
  readonly adoptsBare?: boolean
}

/** An IPAM record whose name has the form of a Service of this cluster. */
export interface IpamRecord {
  readonly address: string
  readonly name: string
  /**
   * - `marked`: has the ownership mark of this cluster.
   * - `legacy`: has no mark, but its description shows that Carillon created it.
   * - `unmarked`: may belong to another user of the IPAM.
   */
  readonly ownership: 'marked' | 'legacy' | 'unmarked'
  /**
   * Present if the record has only the fields that Carillon 420cbd9d wrote. A user can create such a record too.
   * `createdAt` is in milliseconds since the epoch, or NaN if unknown.
   */
  readonly bare?: { readonly createdAt: number }
}

/**
 * An IP address management system. The record of a Service has a DNS name: `web.shop.prod` for Service `web` in namespace
 * `shop` of cluster `prod`. Blocks are the entries of a pool, as CIDRs or ranges: `10.0.0.0/24`, `10.0.0.5-10.0.0.9`.
 *
 * An implementation must change and delete only records that it created for this cluster. Methods reject with
 * `IPAM_REFUSED` if the IPAM refused the request, and with `IPAM_UNAVAILABLE` if the outcome is unknown.
 */
export interface Ipam extends AsyncDisposable {
  /** The records that the cluster owns in these blocks: names by IP. */
  list(
    cluster: string,
    blocks: readonly string[],
    options?: IpamRequestOptions,
  ): Promise<ReadonlyMap<string, string>>
  /** Like `list`, but includes records without an ownership mark, which `keep` can use. @default the result of `list` */
  listWithOwnership?(
    cluster: string,
    blocks: readonly string[],
    options?: IpamRequestOptions,
  ): Promise<readonly IpamRecord[]>
  /** Allocates a free IP of these blocks to the name. Rejects with `IPAM_REFUSED` if all blocks are full. */
  take(name: string, blocks: readonly string[], options?: IpamRequestOptions): Promise<string>
  /**
   * Records an IP for the name: creates the record, renames a record of this cluster, or adopts a legacy record that
   * has this name. An unmarked record with this name stays unchanged. Rejects with `IPAM_REFUSED` if the IP has any other record. Idempotent.
   */
  keep(name: string, address: string, block: string, options?: IpamRequestOptions): Promise<void>
  /** Deletes the cluster's record of the IP, if the record has this name. Idempotent. */
  giveBack(name: string, address: string, block?: string, options?: IpamRequestOptions): Promise<void>
}
