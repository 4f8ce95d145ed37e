const slots = 'packages/sockets/src/fence/slots.ts'
const holder = 'packages/group/src/quorum/quorum-lease-holder.ts'
const vip = 'packages/speaker/src/leases/leased-vip.ts'

/** @type {import('./mutant.mjs').MutantSet} */
export const quorum = {
  name: 'quorum',
  tests: ['fence/slots', 'quorum/quorum-lease-holder', 'rules/leased-kernel'],
  mutants: [
    {
      id: 'Q1',
      bug: 'a pause before a renewal keeps the fence open beyond the lease',
      file: slots,
      from: 'if (remainingMs() < timeoutMs) continue',
      to: '',
    },
    {
      id: 'Q2',
      bug: 'the fence keeps its old deadline when the lease becomes shorter',
      file: slots,
      from: '(leftMs > 0 && this.#ends[slot] <= end)',
      to: 'leftMs > 0',
    },
    {
      id: 'Q3',
      bug: 'a lease counts from the response instead of the request',
      file: holder,
      from: 'request.sentAt + this.#usableShare',
      to: 'this.#options.clock.now() + this.#usableShare',
    },
    {
      id: 'Q4',
      bug: 'a single voter renews a lease',
      file: holder,
      from: '[this.#needed - 1] as number',
      to: '[0] as number',
    },
    {
      id: 'Q5',
      bug: 'a holder that closes releases a lease that is still in use',
      file: holder,
      from: 'if (this.#leases.size === 0) link.reset(0, [])',
      to: 'link.reset(0, [])',
    },
    {
      id: 'Q6',
      bug: 'the lease is released before the fence has closed',
      file: vip,
      from: 'if (!failure) void fence.close().then(release, () => {})',
      to: 'release()',
    },
  ],
}
