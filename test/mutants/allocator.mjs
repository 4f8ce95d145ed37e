const tiers = 'packages/model/src/allocation/pool-tiers.ts'
const cluster = 'packages/model/src/allocation/allocate-in-cluster.ts'
const recent = 'packages/model/src/allocation/recent-addresses.ts'
const admission = 'packages/model/src/allocation/admission.ts'

/** @type {import('./mutant.mjs').MutantSet} */
export const allocator = {
  name: 'allocator',
  tests: ['packages/model/src/allocation/'],
  mutants: [
    {
      id: 'A1',
      bug: 'a pool without a priority is used first',
      file: tiers,
      from: '|| Number.MAX_SAFE_INTEGER',
      to: '|| 0',
    },
    {
      id: 'A2',
      bug: 'a Service whose sharing settings change displaces an unchanged Service',
      file: cluster,
      from: 'if (sameSharing(first.sharing, state.request.sharing))',
      to: 'if (true)',
    },
    {
      id: 'A3',
      bug: 'a waiting Service does not get an IP that another Service releases',
      file: cluster,
      from: 'isFreed = true',
      to: '',
    },
    {
      id: 'A4',
      bug: 'the IP that a Service has just left is assigned to the next Service',
      file: cluster,
      from: 'if (recent) table.markReleased(allocated.address, recent.now())',
      to: '',
    },
    {
      id: 'A5',
      bug: 'a restarted controller reuses recently released IPs at once',
      file: recent,
      from: 'Number(seconds) * 1000',
      to: 'Number(seconds)',
    },
    {
      id: 'A6',
      bug: 'a Service must match every serviceSelector of a pool',
      file: admission,
      from: '({ labels }) => selectors.some(',
      to: '({ labels }) => selectors.every(',
    },
  ],
}
