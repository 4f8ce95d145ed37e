/** The state of one informer when an address list was computed. */
export interface InformerRevision {
  /** The resource version. It also grows without a change of the objects, through list requests and bookmarks. */
  readonly version: bigint
  /** Hash of the objects. Informers with the same hash are equally current, whatever their versions. */
  readonly hash: number
}

/** The revision of an address list. */
export interface ListRevision {
  /** A decimal number. With several informers, the highest of their resource versions. */
  readonly revision: string
  /** Only for a list that was computed from several informers. */
  readonly informers?: readonly InformerRevision[] | undefined
}

/** Each informer takes about 11 of the 512 bytes of gossip metadata. */
const maxInformers = 6
const hashLength = 4
const radix = 36
const encodedInformers = /^[0-9a-z]{5,20}(,[0-9a-z]{5,20})+$/

/** Combines informers into one. A sum is lower if any informer is behind and none is ahead. */
function sumOf(informers: readonly InformerRevision[]): InformerRevision {
  return informers.reduce((a, b) => ({ version: a.version + b.version, hash: a.hash + b.hash }))
}

/** Encodes `NodeMetadata.informers`: the hash and the version of each informer in base 36. The sixth stands for all further ones too. */
export function encodeInformers(informers: readonly InformerRevision[]): string {
  const kept = informers.slice(0, maxInformers - 1)
  const rest = informers.slice(maxInformers - 1)
  if (rest.length > 0) kept.push(sumOf(rest))

  const texts = kept.map(({ hash, version }) => {
    const shortHash = hash.toString(radix).padStart(hashLength, '0').slice(-hashLength)
    return shortHash + version.toString(radix)
  })
  return texts.join()
}

/** Returns undefined for a text in any other format than that of `encodeInformers`. */
function decodeInformers(text: string | undefined): readonly InformerRevision[] | undefined {
  if (text === undefined || !encodedInformers.test(text)) return undefined

  return text.split(',').map(part => {
    const digits = Array.from(part.slice(hashLength), digit => BigInt(Number.parseInt(digit, radix)))
    return {
      hash: Number.parseInt(part.slice(0, hashLength), radix),
      version: digits.reduce((value, digit) => value * BigInt(radix) + digit),
    }
  })
}

/** A `ListRevision` as the gossip metadata has it. */
export interface EncodedRevision {
  readonly revision?: string | undefined
  readonly informers?: string | undefined
}

/** Undefined for a list without a revision. */
export function decodeRevision({ revision, informers }: EncodedRevision = {}): ListRevision | undefined {
  if (revision === undefined) return undefined
  return { revision, informers: decodeInformers(informers) }
}

/** False unless both revisions are known. */
export const isNewer = (a: string | undefined, b: string | undefined): boolean =>
  a !== undefined && b !== undefined && BigInt(a) > BigInt(b)

/** Whether two lists come from the same number of informers, so that they can be compared informer by informer. */
export const haveSameInformers = (a: ListRevision, b: ListRevision): boolean =>
  a.informers !== undefined && a.informers.length === b.informers?.length

/** An informer of one list that lacks changes of another list. */
export interface InformerGap {
  readonly index: number
  readonly version: bigint
  readonly newerVersion: bigint
}

/** The informers in which `list` is behind `other`. Empty unless both have the same informers. */
export function gapsOf(list: ListRevision, other: ListRevision): readonly InformerGap[] {
  if (!haveSameInformers(list, other)) return []

  return (list.informers ?? []).flatMap(({ version, hash }, index) => {
    const newer = other.informers?.[index]
    if (!newer || newer.hash === hash || newer.version <= version) return []
    return { index, version, newerVersion: newer.version }
  })
}

/** Whether `list` lacks a change of `other`. With several informers, two lists can be behind each other. */
export function isBehind(list: ListRevision, other: ListRevision): boolean {
  if (haveSameInformers(list, other)) return gapsOf(list, other).length > 0
  return isNewer(other.revision, list.revision)
}

/** Whether the revisions of one node have fallen, as after the restore of a backup. */
export function hasFallen(before: ListRevision, after: ListRevision): boolean {
  return isNewer(before.revision, after.revision) || isBehind(after, before)
}
