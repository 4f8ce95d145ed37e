// Counts function calls with V8's precise coverage, which does not depend on the speed or the load of the machine.
import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'

const program = fileURLToPath(new URL('../../support/memory/count-calls.mjs', import.meta.url))

/** The calls in each node for one added address, beyond those of an unchanged list. */
const callsPerNode = (nodes: number, size: number, shape = 'plain'): number =>
  Number(
    execFileSync(process.execPath, ['--no-opt', program, `${nodes}`, `${size}`, shape], { encoding: 'utf8' }),
  )

it.each(['plain', 'preferred', 'dual', 'health'])(
  'one more address in a %s list costs at most ten calls for each existing address',
  { timeout: 120_000 },
  shape => {
    // Version 0.2.0 needed 168. Announcers still get their whole list, and the pool is hashed as one item.
    expect((callsPerNode(3, 600, shape) - callsPerNode(3, 100, shape)) / 500).toBeLessThan(10)
  },
)

it('the cost of an existing address does not grow with the number of nodes', { timeout: 120_000 }, () => {
  const perAddress = (nodes: number): number => (callsPerNode(nodes, 600) - callsPerNode(nodes, 100)) / 500
  expect(perAddress(20)).toBeLessThan(perAddress(3) + 1)
})
