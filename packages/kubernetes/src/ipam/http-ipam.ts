import { canonicalAddress } from '@carillon/runtime'
import { fieldsOf, scalarOf, textOf } from '../fields.ts'
import { refused } from './errors.ts'
import type { Ipam, IpamRequestOptions } from './ipam.ts'
import { type IpamClient, listOf } from './ipam-client.ts'

/** A server that implements the HTTP contract in docs/kubernetes/address-sources.md. The server tracks which records it created. */
export class HttpIpam implements Ipam {
  readonly #client: IpamClient

  constructor(client: IpamClient) {
    this.#client = client
  }

  async list(cluster: string): Promise<ReadonlyMap<string, string>> {
    const { value } = await this.#client.send('GET', `/addresses?cluster=${encodeURIComponent(cluster)}`)
    return new Map(
      listOf(value).flatMap(({ address, name }) => {
        const known = canonicalAddress(textOf(address))
        return known === undefined ? [] : [[known, scalarOf(name)] as const]
      }),
    )
  }

  async take(
    name: string,
    blocks: readonly string[],
    { signal, ...settings }: IpamRequestOptions = {},
  ): Promise<string> {
    const body = { name, from: blocks, ...settings }
    const { value } = await this.#client.send('POST', '/addresses', { body, signal })
    const address = canonicalAddress(textOf(fieldsOf(value).address))
    if (address === undefined) throw refused('the response to POST /addresses has no address')
    return address
  }

  async keep(
    name: string,
    address: string,
    _block: string,
    { signal, ...settings }: IpamRequestOptions = {},
  ): Promise<void> {
    await this.#client.send('PUT', `/addresses/${address}`, { body: { name, ...settings }, signal })
  }

  async giveBack(
    name: string,
    address: string,
    _block?: string,
    { signal }: IpamRequestOptions = {},
  ): Promise<void> {
    await this.#client.send('DELETE', `/addresses/${address}?name=${encodeURIComponent(name)}`, {
      expect: ({ status }) => status === 404,
      signal,
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#client[Symbol.asyncDispose]()
  }
}
