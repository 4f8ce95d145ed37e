import { rangesHave } from '@carillon/model/unstable'
import { textOf } from '../fields.ts'
import type { IpamBackend, RecordContent, Scope, StoredRecord } from './backend.ts'
import { rangeOfBlock } from './block.ts'
import { isRefusal, refused } from './errors.ts'
import type { Ipam, IpamRecord, IpamRequestOptions } from './ipam.ts'
import { clusterOf, serviceOf } from './record-name.ts'

/** The ownership mark is one word of the record's note, so users can add text around it. This is a stored format. */
const markPrefix = 'carillon.io/cluster='

/** Undefined for a record that the cluster must not change under any circumstances. */
function ownershipOf(record: StoredRecord, cluster: string): IpamRecord['ownership'] | undefined {
  if (record.isAssigned || serviceOf(record.name, cluster) === undefined) return undefined
  const marks = record.note.split(/\s+/).filter(word => word.startsWith(markPrefix))
  if (marks.length === 0) return record.hasOwnDescription ? 'legacy' : 'unmarked'
  return marks.every(mark => mark === markPrefix + cluster) ? 'marked' : undefined
}

const isMarked = (record: StoredRecord, name: string): boolean =>
  ownershipOf(record, clusterOf(name)) === 'marked'

/** Whether the record can stand for this name: the cluster owns the record, or it has the name already. */
const mayUse = (record: StoredRecord, name: string): boolean =>
  record.name === name ? ownershipOf(record, clusterOf(name)) !== undefined : isMarked(record, name)

function describe({ address, name, isAssigned }: StoredRecord): string {
  const reason = isAssigned ? 'is assigned to an interface' : 'does not belong to this cluster'
  return `${address} is recorded for ${name || 'a host without a DNS name'}, and that record ${reason}`
}

/**
 * The ownership rules for an IPAM that Carillon shares with people and other programs.
 *
 * - Each record that Carillon creates has the mark of its cluster.
 * - Only marked records are renamed or deleted. A record without a mark gets one only if an older Carillon created it.
 * - Any other unmarked record with a Service's name is a user's reservation. The Service may use the IP, and the record stays unchanged.
 * - A record that is assigned to an interface, or was renamed to a name outside the cluster, is foreign despite its mark.
 * - Each decision reads the record again, because a user may have edited it since it was listed.
 */
export class SharedIpam implements Ipam {
  readonly #backend: IpamBackend

  constructor(backend: IpamBackend) {
    this.#backend = backend
  }

  async list(
    cluster: string,
    blocks: readonly string[],
    options?: IpamRequestOptions,
  ): Promise<ReadonlyMap<string, string>> {
    const records = await this.listWithOwnership(cluster, blocks, options)
    return new Map(
      records.flatMap(record => (record.ownership === 'marked' ? [[record.address, record.name]] : [])),
    )
  }

  async listWithOwnership(
    cluster: string,
    blocks: readonly string[],
    options?: IpamRequestOptions,
  ): Promise<readonly IpamRecord[]> {
    const records: IpamRecord[] = []
    for (const block of blocks) {
      const range = [rangeOfBlock(block)]
      for (const record of await this.#backend.list(cluster, { ...options, block })) {
        const { address, name, isMisplaced, bare } = record
        const ownership = ownershipOf(record, cluster)
        if (ownership && rangesHave(range, address))
          records.push({
            address,
            name,
            ownership: isMisplaced ? 'unmarked' : ownership,
            ...(bare && { bare }),
          })
      }
    }
    return records
  }

  async take(name: string, blocks: readonly string[], options?: IpamRequestOptions): Promise<string> {
    const content = this.#contentFor(name, options)
    const reasons: string[] = []
    for (const block of blocks) {
      try {
        const address = await this.#backend.allocate(content, { ...options, block })
        if (address !== undefined) return address
        reasons.push(`no address is free in ${block}`)
      } catch (error) {
        if (!isRefusal(error)) throw error
        reasons.push(error.message)
      }
    }
    throw refused(reasons.join('; '))
  }

  async keep(name: string, address: string, block: string, options?: IpamRequestOptions): Promise<void> {
    const scope: Scope = { ...options, block }
    const records = await this.#backend.find(address, scope)
    const placed = records.filter(({ isMisplaced }) => !isMisplaced)
    const foreign = placed.find(record => !mayUse(record, name))
    if (foreign) throw refused(describe(foreign))
    const isOwn = (candidate: StoredRecord): boolean =>
      isMarked(candidate, name) ||
      Boolean(candidate.hasOwnDescription || (candidate.bare && options?.adoptsBare))
    const record = placed[0] ?? records.find(candidate => mayUse(candidate, name) && isOwn(candidate))
    if (record && !isOwn(record)) return
    if (!record) await this.#backend.create(address, this.#contentFor(name, options), scope)
    else if (record.name !== name || record.isMisplaced || !isMarked(record, name))
      await this.#backend.update(record, this.#contentFor(name, options, record), scope)
  }

  async giveBack(name: string, address: string, block?: string, options?: IpamRequestOptions): Promise<void> {
    const records = await this.#backend.find(address, block === undefined ? undefined : { ...options, block })
    const named = records.filter(record => record.name === name && !record.isMisplaced)
    const own = named.filter(record => isMarked(record, name))
    if (named[0] && own.length === 0) throw refused(describe(named[0]))
    for (const record of own) await this.#backend.delete(record, options?.signal)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#backend[Symbol.asyncDispose]()
  }

  /** The name, and a note that adds the mark to the text of the record or of the pool. Rejects invalid pool fields. */
  #contentFor(name: string, { fields = {} }: IpamRequestOptions = {}, record?: StoredRecord): RecordContent {
    const { noteField, reservedFields } = this.#backend
    const reserved = reservedFields.find(field => field in fields)
    if (reserved) throw refused(`the annotation carillon.io/ipam-fields must not set "${reserved}"`)
    if (record && isMarked(record, name)) return { name, note: record.note }
    const text = record?.note || textOf(fields[noteField])
    return { name, note: `${text}${text && '\n\n'}${markPrefix}${clusterOf(name)}` }
  }
}
