// The folder of a test selects its project. scripts/lib/suites.mjs groups the projects into `npm test` and the parts.
import { existsSync } from 'node:fs'
import { defaultExclude, defineConfig, type Plugin, type TestProjectInlineConfiguration } from 'vitest/config'

type Settings = NonNullable<TestProjectInlineConfiguration['test']>

/** Ends a test that hangs. It is far above the normal durations, so that machine load decides no result. */
const timeoutMs = 180_000

const common: Settings = {
  // Files share the modules they import: importing them for each file would take as long as the tests.
  isolate: false,
  testTimeout: timeoutMs,
  hookTimeout: timeoutMs,
  // Shorter than the test timeout, so that a failure shows the last value.
  expect: { poll: { timeout: timeoutMs / 2 } },
}
const deterministic: Settings = {
  ...common,
  maxWorkers: '100%',
  setupFiles: 'test/support/seeds.ts',
  // Most tests run too briefly to repay V8's inlining, which costs a tenth of the CPU time.
  execArgv: ['--no-turbo-inlining'],
}
/** Alongside the labs, these tests get only idle CPU time, so a healthy test can wait for minutes. */
const longSimulations: Settings = { ...deterministic, execArgv: [], testTimeout: 3 * timeoutMs }
/** Labs wait more than they compute, so two run at once. */
const lab: Settings = {
  ...common,
  maxWorkers: 2,
  expect: { poll: { timeout: 10_000 } },
  globalSetup: 'test/support/peers/build-peers.ts',
}
/** These assert outcomes and no time bounds, so more of them can share the machine. */
const shortLab: Settings = { ...lab, maxWorkers: 3 }
/** For labs that load the machine, or count lost packets. */
const serialLab: Settings = { ...lab, maxWorkers: 1 }
/** The files share one real API server, and each file empties it for the next. */
const realApiServer: Settings = {
  ...common,
  maxWorkers: 1,
  globalSetup: 'test/support/api-server/real-cluster-setup.ts',
  setupFiles: 'test/support/api-server/real-cluster-needed.ts',
}
const buildImages = 'test/support/cluster/build-images.ts'
/** Each file starts a Kubernetes cluster. */
const cluster: Settings = { ...serialLab, isolate: true, hookTimeout: 600_000, globalSetup: buildImages }
const k3s: Settings = { ...cluster, globalSetup: [buildImages, 'test/support/k3s.ts'] }

/**
 * Replaces each source of a package by its compiled file, which Node loads faster than vitest transforms the
 * source. The tests then also run the threads, which only a compiled package has. Test files are not compiled.
 */
const compiledPackages: Plugin = {
  name: 'compiled packages',
  enforce: 'pre',
  async resolveId(id, importer, options) {
    const found = await this.resolve(id, importer, options)
    const compiled = found?.id.replace(/(\/packages\/[\w-]+)\/src\/(.*)\.tsx?$/, '$1/dist/$2.js')
    return compiled && existsSync(compiled) ? compiled : found
  },
}
const server = { deps: { external: [/\/packages\/[\w-]+\/dist\//] } }
/** Examples import the packages by the names that users do. */
const alias = [{ find: /^carillon\//, replacement: '@carillon/' }]

/**
 * The slowest deterministic tests run in the part `slow`, so that `npm test` stays short. That part gets only
 * the CPU time that the labs leave, so these tests must not wait in real time.
 */
const slowFiles = [
  'packages/model/src/ownership/plan.test.ts',
  'test/memory/speakers/{exact-health,key-migration,metallb-keys,simulator}.test.ts',
  'test/memory/rules/*.test.ts',
  'test/repository/checks/{chart,deploy,imports,schemas}.test.ts',
]
/** These property tests are too long for the gate, whose example tests and seeds cover the same code. */
const longFiles = [
  'packages/model/src/allocation/properties.test.ts',
  'packages/model/src/ownership/plan-properties.test.ts',
  'packages/speaker/src/addresses/compile/list-compiler.test.ts',
]
/** `vi.mock` replaces only modules that vitest loads itself, so these tests run against the sources. */
const mockingFiles = ['packages/cli/src/commands/run.test.ts']

/** A project that runs test files against the last build. */
const projectOf = (name: string, settings: Settings): TestProjectInlineConfiguration => ({
  plugins: [compiledPackages],
  resolve: { alias },
  test: { name, server, ...settings },
})

/** The project of the tests in `folders`. */
const project = (name: string, settings: Settings, ...folders: string[]): TestProjectInlineConfiguration =>
  projectOf(name, {
    include: folders.map(folder => `${folder}/*.test.ts`),
    exclude: [...defaultExclude, ...slowFiles, ...longFiles, ...mockingFiles],
    ...settings,
  })

const conditions = ['@carillon/source']

export default defineConfig({
  test: {
    // All projects and runs share the transformed tests.
    experimental: { fsModuleCache: true, fsModuleCachePath: 'node_modules/.cache/vitest' },
    projects: [
      project('unit', deterministic, 'packages/*/src/**', 'test/memory/fuzz', 'bench/support/**'),
      project('simulated', deterministic, 'test/memory/speakers/**'),
      project(
        'repository',
        deterministic,
        'test/repository/**',
        'test/memory/{controller,conformance}',
        'test/packages/cli',
      ),
      projectOf('slow', { ...longSimulations, include: slowFiles }),
      {
        resolve: { conditions },
        ssr: { resolve: { conditions } },
        test: { ...longSimulations, name: 'mocking', include: mockingFiles, isolate: true },
      },
      projectOf('simulated-long', {
        ...longSimulations,
        include: ['test/memory/simulation/*.test.ts', ...longFiles],
      }),
      project('lab', shortLab, 'test/namespaces/lab', 'test/namespaces/lab/{bgp,gossip,sockets,tools}'),
      project('lab-apiserver', realApiServer, 'test/namespaces/lab/apiserver'),
      project('hosts', lab, 'test/namespaces/hosts/**'),
      project('dataplane', serialLab, 'test/namespaces/dataplane'),
      project('kernels', { ...common, maxWorkers: 1 }, 'test/namespaces/kernels'),
      project('interop', lab, 'test/namespaces/interop/**'),
      project('load', serialLab, 'test/namespaces/load'),
      project('apiserver', realApiServer, 'test/kubernetes/apiserver', 'test/memory/conformance'),
      project('cluster', cluster, 'test/kubernetes/cluster'),
      project('integrations', cluster, 'test/kubernetes/integrations'),
      project('ingress', cluster, 'test/kubernetes/ingress'),
      project('k3s', k3s, 'test/kubernetes/k3s'),
      project('k3s-ha', k3s, 'test/kubernetes/k3s-ha'),
      project(
        'upgrade',
        { ...cluster, globalSetup: [buildImages, 'test/support/previous-release.ts'] },
        'test/kubernetes/upgrade',
      ),
      project('debian', serialLab, 'test/packages/debian'),
      project(
        'rehearsal',
        { ...serialLab, testTimeout: 600_000, hookTimeout: 1_800_000 },
        'test/packages/rehearsal',
      ),
      project('soak', serialLab, 'test/namespaces/soak'),
      project('bench', { ...cluster, include: ['bench/cluster/*.ts'] }),
      {
        // Tests the packed packages, not the sources.
        test: {
          name: 'packaging',
          include: ['test/packages/packaging/*.test.ts'],
          globalSetup: [
            'test/packages/packaging/support/setup-each.mjs',
            'test/packages/packaging/support/setup.mjs',
          ],
          testTimeout: 1_200_000,
          hookTimeout: 1_200_000,
          maxWorkers: 1,
        },
      },
    ],
  },
})
