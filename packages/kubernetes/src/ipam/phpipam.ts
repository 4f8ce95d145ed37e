import { type Clock, canonicalAddress } from '@carillon/runtime'
import { type Fields, fieldsOf, scalarOf, textOf } from '../fields.ts'
import {
  cachedByScope,
  type IpamBackend,
  missingFields,
  type RecordContent,
  type Scope,
  type StoredRecord,
} from './backend.ts'
import { isRange } from './block.ts'
import { refused, unavailable } from './errors.ts'
import { type IpamClient, type IpamResponse, listOf } from './ipam-client.ts'

/** The default description of a record. Versions without ownership marks wrote it too. */
const description = 'Carillon'

/** How often `first_free` is tried while other clients take the same IP. */
const maxAttempts = 3

/** The subnet of a block, or why the block cannot be used. */
type Lookup = { readonly subnet: Fields } | { readonly error: string }

/** phpIPAM answers 404 for an empty list and for a full subnet. A 404 of a proxy lacks the envelope, and is an error. */
const isNotFound = ({ status, value }: IpamResponse): boolean =>
  status === 404 && fieldsOf(value).code === 404

/** IDs are numbers or strings, depending on the version. An unset reference is null or 0. */
const idOf = (value: unknown): string => scalarOf(value ?? 0)

const recordOf = (fields: Fields): StoredRecord => ({
  id: idOf(fields.id),
  address: canonicalAddress(textOf(fields.ip)) ?? '',
  name: textOf(fields.hostname),
  note: textOf(fields.note),
  isAssigned: idOf(fields.deviceId) !== '0' || idOf(fields.is_gateway) === '1' || textOf(fields.port) !== '',
  hasOwnDescription: fields.description === description,
  fields,
})

const poolFields = ({ tenant, fields }: Scope): Fields => ({
  description,
  ...(tenant !== undefined && { owner: tenant }),
  ...fields,
})

const contentFields = ({ name, note }: RecordContent): Fields => ({ hostname: name, note })

/** phpIPAM's REST API. Blocks are subnets. */
export class PhpIpam implements IpamBackend {
  readonly noteField = 'note'
  readonly reservedFields: readonly string[] = [
    'id',
    'ip',
    'ip_addr',
    'subnetId',
    'hostname',
    'deviceId',
    'switch',
    'port',
    'is_gateway',
  ]
  readonly #client: IpamClient
  readonly #lookUp: (scope: Scope) => Promise<Lookup>
  #allocations: Promise<unknown> = Promise.resolve()

  constructor(client: IpamClient, clock: Clock) {
    this.#client = client
    this.#lookUp = cachedByScope(clock, (block, section) => this.#findSubnet(block, section))
  }

  async list(_cluster: string, scope: Scope): Promise<readonly StoredRecord[]> {
    const lookup = await this.#lookUp(scope)
    if ('error' in lookup) return []
    return listOf(await this.#get(`/subnets/${scalarOf(lookup.subnet.id)}/addresses/`)).map(recordOf)
  }

  async find(address: string, scope?: Scope): Promise<readonly StoredRecord[]> {
    const subnet = scope && (await this.#subnet(scope))
    const records: StoredRecord[] = []
    for (const fields of listOf(await this.#get(`/addresses/search/${address}/`)))
      if (!subnet || (await this.#occupies(fields, subnet))) records.push(recordOf(fields))
    return records
  }

  /** Allocations are sequential: without the app's transaction locking, concurrent requests find the same free IP. */
  allocate(content: RecordContent, scope: Scope): Promise<string | undefined> {
    const address = this.#allocations.then(() => this.#firstFree(content, scope))
    this.#allocations = address.catch(() => {})
    return address
  }

  async create(address: string, content: RecordContent, scope: Scope): Promise<void> {
    const { id } = await this.#subnet(scope)
    const body = { ...poolFields(scope), ...contentFields(content), subnetId: idOf(id), ip: address }
    await this.#client.send('POST', '/addresses/', { body, signal: scope.signal })
  }

  async update({ id, fields }: StoredRecord, content: RecordContent, scope: Scope): Promise<void> {
    const body = {
      // phpIPAM resets the tag of a record to "Used" if an update omits it.
      ...(idOf(fields.tag) !== '0' && { tag: fields.tag }),
      ...missingFields(poolFields(scope), fields),
      ...contentFields(content),
    }
    await this.#client.send('PATCH', `/addresses/${id}/`, { body, signal: scope.signal })
  }

  async delete({ id }: StoredRecord, signal?: AbortSignal): Promise<void> {
    await this.#client.send('DELETE', `/addresses/${id}/`, { expect: isNotFound, signal })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#client[Symbol.asyncDispose]()
  }

  async #firstFree(content: RecordContent, scope: Scope): Promise<string | undefined> {
    const { id } = await this.#subnet(scope)
    for (let attempt = 1; ; attempt++) {
      const { status, value } = await this.#client.send('POST', `/addresses/first_free/${scalarOf(id)}/`, {
        body: { ...poolFields(scope), ...contentFields(content) },
        expect: response => isNotFound(response) || (response.status === 409 && attempt < maxAttempts),
        signal: scope.signal,
      })
      if (status === 409) continue
      if (status === 404 || fieldsOf(value).success === false) return undefined
      const address = canonicalAddress(textOf(fieldsOf(value).data))
      if (address === undefined)
        throw unavailable(`the response of phpIPAM for ${scope.block} has no address`)
      return address
    }
  }

  /** Whether a record is in the subnet, or in a parent or child subnet. Other sections and VRFs are other networks. */
  async #occupies({ subnetId }: Fields, subnet: Fields): Promise<boolean> {
    const id = idOf(subnetId ?? subnet.id)
    // A record with a malformed subnet ID may be in any network.
    if (id === idOf(subnet.id) || !/^\d+$/.test(id)) return true
    const { sectionId, vrfId } = fieldsOf(await this.#get(`/subnets/${id}/`))
    return (
      sectionId !== undefined &&
      idOf(sectionId) === idOf(subnet.sectionId) &&
      idOf(vrfId) === idOf(subnet.vrfId)
    )
  }

  async #subnet(scope: Scope): Promise<Fields> {
    const lookup = await this.#lookUp(scope)
    if ('error' in lookup) throw refused(lookup.error)
    return lookup.subnet
  }

  async #findSubnet(block: string, section: string | undefined): Promise<Lookup> {
    let subnets = isRange(block) ? [] : listOf(await this.#get(`/subnets/cidr/${block}/`))
    if (section !== undefined) {
      const found = listOf(await this.#get('/sections/')).find(({ name }) => name === section)
      if (!found) return { error: `phpIPAM has no section "${section}"` }
      subnets = subnets.filter(({ sectionId }) => idOf(sectionId) === idOf(found.id))
    }
    const [subnet, ...others] = subnets
    const where = section === undefined ? '' : ` in section "${section}"`
    if (!subnet) return { error: `phpIPAM has no subnet ${block}${where}` }
    if (others.length === 0) return { subnet }
    const advice = where || ': name its section in the annotation carillon.io/ipam-vrf of the pool'
    return { error: `phpIPAM has more than one subnet ${block}${advice}` }
  }

  /** The `data` of a response; undefined if phpIPAM found nothing. */
  async #get(path: string): Promise<unknown> {
    const { value } = await this.#client.send('GET', path, { expect: isNotFound })
    return fieldsOf(value).data
  }
}
