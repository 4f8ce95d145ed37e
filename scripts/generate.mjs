// Regenerates all generated files:
// - from the resource schemas: CRDs, types, validation structures and the resource reference
// - for the Helm chart: copies of the CRDs, the alerts and the licence, and the documentation of its values
// - for the test API server: the field tables of the built-in Kubernetes kinds
// - from the stored benchmark results: docs/benchmarks.md and the README's table of failover times
// - after compiling the packages: the API reports, and the references of the flags, the configuration file, the library and the settings
// With --check it writes nothing, lists stale files and exits 1 if there are any. The last two are then
// compared with the last build.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { apiReports } from './generate/api-reports.mjs'
import { configFiles } from './generate/config.mjs'
import { crd } from './generate/crd.mjs'
import { Declarations } from './generate/declarations.mjs'
import { flagReference } from './generate/flags.mjs'
import { kubernetesModels } from './generate/kubernetes-models.mjs'
import { libraryReference } from './generate/methods.mjs'
import { reference } from './generate/reference.mjs'
import { loadSchemas } from './generate/schemas.mjs'
import { settingsReference } from './generate/settings.mjs'
import { structuresModule } from './generate/structures.mjs'
import { typesModule } from './generate/types.mjs'
import { benchmarkFiles } from './lib/benchmarks/pages.mjs'
import { step } from './lib/build.mjs'
import { chartAlerts, chartReadme, chartValues, copiedAlerts } from './lib/chart.mjs'
import { tsc } from './lib/project.mjs'
import { main } from './lib/run.mjs'

const root = fileURLToPath(new URL('..', import.meta.url))
const check = process.argv.includes('--check')
const schemas = await loadSchemas()

const definitions = schemas.kinds.map(kind => [`${kind.group}_${kind.plural}.yaml`, crd(kind)])
const folders = ['deploy/crds', 'deploy/helm/carillon/files/crds']
const initialCrds = 'deploy/helm/carillon/charts/initial-crds/crds'
/** Helm 4 also applies these files to existing CRDs, which then leave their release. The annotation keeps Helm from deleting them. */
const initialMetadata = `metadata:
  labels:
    carillon.io/initial-crd: "true"
  annotations:
    helm.sh/resource-policy: keep
`
/** @type {Map<string, string>} */
const files = new Map([
  ...folders.flatMap(folder =>
    definitions.map(([name, text]) => /** @type {const} */ ([`${folder}/${name}`, text])),
  ),
  ...definitions
    .filter(([name]) => !/(states|statuses)\.yaml$/.test(name))
    .map(
      ([name, text]) =>
        /** @type {const} */ ([`${initialCrds}/${name}`, text.replace(/^metadata:\n/m, initialMetadata)]),
    ),
  ['deploy/helm/carillon/files/alerts.yaml', chartAlerts()],
  ['deploy/helm/carillon/LICENSE', readFileSync(join(root, 'LICENSE'), 'utf8')],
  ['deploy/helm/carillon/README.md', chartReadme()],
  ['deploy/helm/carillon/values.yaml', chartValues()],
  ['deploy/kustomize/components/metrics-secure/prometheus-rule.yaml', copiedAlerts()],
  ['packages/model/src/resources/types.generated.ts', typesModule(schemas)],
  ['packages/model/src/resources/structures.generated.ts', await structuresModule(schemas)],
  ['docs/reference/resources.md', reference(schemas)],
  ['packages/test-apiserver/src/schema/models.generated.ts', await kubernetesModels()],
  ...benchmarkFiles(),
])

const obsoleteCrds = [...folders, initialCrds]
  .filter(folder => existsSync(join(root, folder)))
  .flatMap(folder => readdirSync(join(root, folder)).map(name => `${folder}/${name}`))
  .filter(name => /\/(metallb|carillon)\.io_[^/]*$/.test(name) && !files.has(name))
const filesOk = update(files, obsoleteCrds)

await main(async () => {
  // After the sources above are written, because the packages' declarations depend on them.
  if (!check) {
    const packages = readdirSync(join(root, 'packages')).map(name => join(root, 'packages', name))
    await step(
      'The API reports were not updated: the packages do not compile.',
      [tsc, '-b', ...packages],
      false,
    )
  }
  const reports = await apiReports()
  const committed = existsSync(join(root, 'api')) ? readdirSync(join(root, 'api')) : []
  const obsolete = committed.map(name => `api/${name}`).filter(name => !reports.has(name))
  const reportsOk = update(reports, obsolete)
  const declarations = new Declarations()
  const flagsOk = update(
    new Map([
      ['docs/reference/flags.md', await flagReference()],
      ['docs/reference/library.md', await libraryReference(declarations)],
      ['docs/reference/settings.md', await settingsReference(declarations)],
      ...(await configFiles()),
    ]),
    [],
  )
  return filesOk && reportsOk && flagsOk ? 0 : 1
})

/**
 * Writes stale files and removes obsolete ones; with --check, only reports them.
 *
 * @param {Map<string, string>} wanted the text of each file, by its path in the repository
 * @param {string[]} obsolete
 * @returns {boolean} whether the repository is up to date afterwards
 */
function update(wanted, obsolete) {
  const stale = [...wanted].filter(([name, text]) => {
    const path = join(root, name)
    return !existsSync(path) || readFileSync(path, 'utf8') !== text
  })
  if (check) {
    for (const [name] of stale) process.stderr.write(`${name} is stale: run npm run generate\n`)
    for (const name of obsolete) process.stderr.write(`${name} is obsolete: run npm run generate\n`)
    return stale.length + obsolete.length === 0
  }
  for (const [name, text] of stale) {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), text)
    process.stdout.write(`wrote ${name}\n`)
  }
  for (const name of obsolete) {
    rmSync(join(root, name))
    process.stdout.write(`removed ${name}\n`)
  }
  return true
}
