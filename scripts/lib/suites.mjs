// The test suites. test/README.md describes them, and vitest.config.ts maps folders to projects.

/**
 * @typedef {object} Suite
 * @property {readonly (readonly string[])[]} runs the projects of each vitest run, in order
 * @property {readonly string[]} [needs] purposes in system-packages.mjs
 * @property {import('./kubernetes.mjs').Distribution} [kubernetes]
 * @property {Readonly<Record<string, readonly string[]>>} [scripts] further checks by name: a script and its arguments
 * @property {string} [alongside] a project that mostly waits; if that project runs next, this suite uses its idle CPU time
 * @property {boolean} [isInGuest] runs on a distribution's kernel, in an emulated machine
 * @property {boolean} [isRandom] runs with a fresh seed, and the unit tests under the newest supported Node
 */

/** `npm test`. @type {Suite} */
export const deterministic = {
  scripts: {
    lint: ['node_modules/@biomejs/biome/bin/biome', 'ci', '.'],
    'import directions': ['scripts/check-imports.mjs'],
    licences: ['scripts/check-dependencies.mjs'],
    'generated files': ['scripts/generate.mjs', '--check'],
  },
  runs: [['unit', 'simulated', 'repository']],
}

/** @type {Omit<Suite, 'runs'>} */
const inCluster = { needs: ['lab', 'cluster'], kubernetes: 'current-etcd' }

/** `npm run test:part`. `.ci/run` includes `slow` and `lab`. @type {Readonly<Record<string, Suite>>} */
export const parts = {
  slow: { runs: [['slow', 'mocking']], alongside: 'lab' },
  simulation: { runs: [['simulated-long']], alongside: 'lab' },
  lab: { runs: [['lab'], ['lab-apiserver']], needs: ['lab'], kubernetes: 'prebuilt' },
  hosts: { runs: [['hosts']], needs: ['lab', 'hosts', 'browser'] },
  dataplane: { runs: [['dataplane']], needs: ['lab'], kubernetes: 'prebuilt' },
  kernels: { runs: [['kernels']], needs: ['lab', 'kernels'], isInGuest: true },
  interop: { runs: [['interop']], needs: ['lab', 'interop'] },
  load: { runs: [['load']], needs: ['lab', 'browser'] },
  apiserver: { runs: [['apiserver']], kubernetes: 'current-etcd' },
  cluster: { runs: [['cluster']], ...inCluster },
  integrations: { runs: [['integrations']], ...inCluster },
  ingress: { runs: [['ingress']], ...inCluster },
  k3s: { runs: [['k3s']], ...inCluster },
  'k3s-ha': { runs: [['k3s-ha']], ...inCluster },
  upgrade: { runs: [['upgrade']], ...inCluster, needs: ['lab', 'cluster', 'upgrade'] },
  debian: { runs: [['debian']], needs: ['lab', 'debian'] },
  packaging: {
    scripts: { 'vulnerability audit': ['scripts/check-dependencies.mjs', '--audit'] },
    runs: [['packaging']],
    needs: ['lab', 'release', 'packaging'],
  },
  rehearsal: { runs: [['rehearsal']], ...inCluster, needs: ['lab', 'cluster', 'release', 'rehearsal'] },
  random: {
    scripts: { fuzzer: ['scripts/fuzz.mjs'] },
    runs: [['unit'], ['simulated', 'repository', 'slow', 'simulated-long'], ['soak']],
    needs: ['lab', 'soak'],
    isRandom: true,
  },
}
