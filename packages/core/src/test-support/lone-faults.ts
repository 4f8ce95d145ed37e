import { type Clock, noMetrics } from '@carillon/runtime'
import { Faults } from '../speaker/reports/faults/faults.ts'

const nothing = (): void => {}

/** Creates the `Faults` of a node without peers. */
export const loneFaults = (node: string, clock: Clock): Faults =>
  new Faults({
    node,
    clock,
    metrics: noMetrics,
    membership: undefined,
    isReader: () => false,
    report: nothing,
    changed: nothing,
  })
