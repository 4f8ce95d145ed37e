import { beforeEach, inject } from 'vitest'

/** Skips the tests of a project, with the reason, where there is no real API server. */
const why = inject('noRealCluster')
beforeEach(context => context.skip(why !== undefined, why))
