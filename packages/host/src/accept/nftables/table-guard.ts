import { CarillonError } from '@carillon/runtime'
import type { RunNft } from '../../nft/run-nft.ts'
import { inTableOf, noRules, ownChain, tableNameOf } from './nft-table.ts'

type Owner = 'none' | 'carillon' | 'foreign'

/**
 * Wraps `run` so that it never changes a table that has the speaker's name but that another program created. Carillon's
 * table is recognised by `ownChain`.
 *
 * Each change is one transaction whose first command asserts the expected owner: `create table` fails if the table exists, and
 * `flush chain` fails if the chain does not. The check is therefore atomic, and costs no further process while the expectation
 * holds. With a foreign table, removal does nothing, and other changes reject with `HOST_REFUSES`.
 */
export function guardTable(run: RunNft, gossipPort: number): RunNft {
  const table = `inet ${tableNameOf(gossipPort)}`
  const removal = inTableOf(gossipPort, noRules.text)
  let expected: Owner = 'none'

  async function findOwner(): Promise<Owner> {
    if (!(await run('list tables\n')).includes(`table ${table}\n`)) return 'none'
    return run(`list chain ${table} ${ownChain}\n`).then(
      () => 'carillon',
      () => 'foreign',
    )
  }

  async function read(input: string): Promise<string> {
    try {
      return await run(input)
    } catch (error) {
      // A firewall reload has most likely removed the table. Expecting that restores it in one attempt.
      expected = 'none'
      throw error
    }
  }

  async function change(input: string): Promise<string> {
    const assertion = expected === 'carillon' ? `flush chain ${table} ${ownChain}` : `create table ${table}`
    const printed = await run(`${assertion}\n${input}`)
    expected = input === removal ? 'none' : 'carillon'
    return printed
  }

  return async input => {
    if (!input.startsWith(`add table ${table}\n`)) return read(input)
    try {
      return await change(input)
    } catch (error) {
      const owner = await findOwner()
      if (owner === expected) throw error
      if (owner !== 'foreign') {
        expected = owner
        return change(input)
      }
      if (input === removal) return ''
      throw new CarillonError(
        'HOST_REFUSES',
        `the nftables table ${table} exists, and Carillon did not create it: rename or remove the table`,
        { table },
      )
    }
  }
}
