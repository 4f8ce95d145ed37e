import { env } from 'node:process'
import { configDefaults, defineConfig } from 'vitest/config'

const conditions = ['@carillon/source']
// These take long, and most of them measure rather than test; see their first lines.
const figures =
  env.CARILLON_FIGURES === undefined
    ? ['test/{simulated,e2e}/*figures.test.ts', 'test/e2e/{k3s*,metallb,policies}.test.ts']
    : []
/**
 * Milliseconds for what only computes. `npm test` lets it give way to the labs, beside which four seconds may become fifty; so that only
 * one that hangs takes longer.
 */
const patienceMs = 180_000
/**
 * `*.long.test.ts` takes longer than 15 seconds, or than 4 where it only computes; `npm run test:long` runs it. `*.patient.test.ts` are long
 * labs that check what happens, and not how soon: they need the processor most, and give way to the others. `*.alone.test.ts` need the whole
 * machine: much traffic, many members, or no frame too many. `*.release.test.ts` install the Debian package, build the
 * previous release or an example's image, or overload a small machine for minutes; `npm run release` runs them.
 */
const long = ['test/**/*.{long,patient,alone,release}.test.ts']
const labs = ['test/{lab,interop}/**/*.test.ts']
/** What drives the API server for tests by its own means: its clock, its faults, its store. All others have to agree with a real one. */
const ownServer =
  'test/kube/{announce-events,configuration-state,controller,example,foreign-objects,group,informers,ipam-ownership,kubeconfig,leaders,lease,openelb,plugin,pod-failover,source,status-repair,two-controllers,writers}.test.ts'
/** What the API server for tests does not do: schemas and columns for kubectl, rules in CEL, what Helm sends, etcd. */
const realServer = 'test/kube/{admission-policy,anonymous-probes,etcd-restore,helm,kubectl}.test.ts'
/** Compares our address parser with a library. It is a unit test, so that the long suite runs all its cases. */
const addressProperties = 'test/fuzz/addresses.test.ts'
/** Packaging checks that matter only for a release. `npm run release` runs them. */
const releaseChecks =
  'test/packages/{apt,arm,git-install,install,one-package,release,reproducible,separate,tarballs}.test.ts'
/** These run on what is published, not on the sources. */
const published = {
  globalSetup: 'test/packages/support/setup.mjs',
  testTimeout: 1_200_000,
  hookTimeout: 1_200_000,
  fileParallelism: false,
}
const computed = {
  maxWorkers: '100%',
  // Files share the modules they import: importing them for each file would take as long as the tests.
  isolate: false,
  setupFiles: 'test/support/properties.ts',
  testTimeout: patienceMs,
  hookTimeout: patienceMs,
  // Less than for the test, which can then say what it saw last.
  expect: { poll: { timeout: patienceMs / 2 } },
}
const lab = {
  isolate: false,
  testTimeout: patienceMs,
  hookTimeout: patienceMs,
  // They wait more than they compute; more than two at once would disturb each other.
  maxWorkers: 2,
  // A second, as usual, is short on a busy machine.
  expect: { poll: { timeout: 10_000 } },
  // Before any test waits for it: with an empty cache, Go takes a minute or more.
  globalSetup: 'test/interop/support/build-peers.ts',
}
/** A Kubernetes cluster for each file. */
const clusters = {
  globalSetup: ['test/support/build-kubernetes.ts', 'test/e2e/support/build-images.ts'],
  // Cluster tests wait half of the time. Benchmarks need the whole machine.
  maxWorkers: env.CARILLON_FIGURES === undefined ? 2 : 1,
  testTimeout: patienceMs,
  hookTimeout: 600_000,
}
const buildPreviousRelease = 'test/support/previous-release.ts'
/** Examples import the packages as those who install `carillon` do. */
const alias = [{ find: /^carillon\//, replacement: '@carillon/' }]
const shared = { resolve: { conditions, alias }, ssr: { resolve: { conditions } } }

export default defineConfig({
  test: {
    // All projects and runs share what Vite makes of a source; it is made again when that changes.
    experimental: { fsModuleCache: true, fsModuleCachePath: 'node_modules/.cache/vitest' },
    projects: [
      {
        ...shared,
        test: {
          ...computed,
          name: 'unit',
          include: ['packages/*/src/**/*.test.ts', addressProperties],
        },
      },
      {
        // Whole clusters in memory, and what fuzzing has found: much to compute, and nothing that depends on the release of Node.
        ...shared,
        test: {
          ...computed,
          name: 'simulated',
          include: ['test/{simulated,fuzz}/**/*.test.ts'],
          exclude: [...configDefaults.exclude, ...figures, ...long, addressProperties],
        },
      },
      {
        ...shared,
        test: {
          ...computed,
          name: 'long-computed',
          include: ['test/{checks,docs,kube,simulated}/**/*.long.test.ts', 'test/soak/wanted.long.test.ts'],
        },
      },
      {
        ...shared,
        test: {
          ...computed,
          name: 'repository',
          include: ['test/{acceptance,checks,docs,kube}/**/*.test.ts', 'test/soak/schedule.test.ts'],
          exclude: [...configDefaults.exclude, realServer, ...long],
        },
      },
      {
        // The same tests of Kubernetes' API as in `repository`, against a real API server.
        ...shared,
        test: {
          name: 'conformance',
          include: ['test/kube/**/*.test.ts'],
          exclude: [...configDefaults.exclude, ownServer, ...long],
          globalSetup: 'test/kube/support/real-cluster-setup.ts',
          setupFiles: 'test/kube/support/real-cluster-needed.ts',
          isolate: false,
          // They share the server, and each empties it for the next.
          fileParallelism: false,
          testTimeout: patienceMs,
          hookTimeout: patienceMs,
        },
      },
      {
        test: {
          ...published,
          name: 'packages',
          include: ['test/packages/**/*.test.ts'],
          exclude: [...configDefaults.exclude, releaseChecks],
        },
      },
      {
        test: {
          ...published,
          name: 'release',
          include: [releaseChecks],
          globalSetup: ['test/packages/support/setup-each.mjs', published.globalSetup],
        },
      },
      {
        ...shared,
        test: {
          ...lab,
          name: 'release-labs',
          include: ['test/lab/*.release.test.ts'],
          globalSetup: [lab.globalSetup, buildPreviousRelease],
          fileParallelism: false,
        },
      },
      {
        ...shared,
        test: {
          ...clusters,
          name: 'release-clusters',
          include: ['test/e2e/*.release.test.ts'],
          globalSetup: [...clusters.globalSetup, buildPreviousRelease],
        },
      },
      {
        ...shared,
        test: {
          ...lab,
          name: 'lab',
          include: labs,
          exclude: [...configDefaults.exclude, ...long],
        },
      },
      {
        ...shared,
        test: {
          ...clusters,
          name: 'e2e',
          include: ['test/e2e/**/*.test.ts'],
          exclude: [...configDefaults.exclude, ...figures, ...long],
        },
      },
      {
        ...shared,
        test: {
          ...clusters,
          name: 'e2e-alone',
          include: ['test/e2e/*.alone.test.ts'],
          globalSetup: 'test/support/build-kubernetes.ts',
          maxWorkers: 1,
        },
      },
      {
        ...shared,
        test: { ...lab, name: 'long', include: ['test/{lab,interop}/**/*.long.test.ts'] },
      },
      {
        ...shared,
        test: {
          ...lab,
          name: 'long-patient',
          include: ['test/**/*.patient.test.ts'],
        },
      },
      {
        ...shared,
        test: {
          ...lab,
          name: 'alone',
          include: ['test/**/*.alone.test.ts'],
          exclude: [...configDefaults.exclude, 'test/e2e/**'],
          fileParallelism: false,
        },
      },
    ],
  },
})
