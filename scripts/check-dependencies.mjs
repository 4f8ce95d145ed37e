// Checks that all production dependencies have a permissive licence. With --audit, a high or critical
// vulnerability fails too. If the registry's query fails, the audit is skipped, except on GitHub, where releases are made.
//
//   node scripts/check-dependencies.mjs [--audit]
import { productionDependencies } from './lib/production.mjs'
import { npmRegistry } from './lib/registry.mjs'
import { main, Stop } from './lib/run.mjs'

/** Licences that require at most attribution. */
const permissive = new Set([
  '0BSD',
  'Apache-2.0',
  'BlueOak-1.0.0',
  'BSD-2-Clause',
  'BSD-3-Clause',
  'ISC',
  'MIT',
  'PSF-2.0',
  'Python-2.0',
  'Unlicense',
])

const severe = new Set(['high', 'critical'])

await main(async () => {
  const dependencies = productionDependencies()
  /** @param {string | undefined} license */
  const alternatives = license => String(license).replace(/[()]/g, '').split(' OR ')
  const nonPermissive = dependencies.filter(
    ({ license }) => !alternatives(license).some(id => permissive.has(id)),
  )
  for (const { name, version, license, by } of nonPermissive)
    console.error(`${name}@${version} (via ${by}) has the licence ${license}, which is not permissive`)
  const found = process.argv.includes('--audit') ? await vulnerabilities(dependencies) : []
  for (const { severity, name, title, url } of found) console.error(`${severity}: ${name}: ${title} (${url})`)
  console.log(
    `${dependencies.length} third-party packages, ${nonPermissive.length} with a non-permissive licence`,
  )
  return nonPermissive.length > 0 || found.some(({ severity }) => severe.has(severity)) ? 1 : 0
})

/** @typedef {Record<'severity' | 'title' | 'url', string>} Advisory */

/** @param {readonly { name: string, version: string }[]} dependencies */
async function vulnerabilities(dependencies) {
  try {
    const byName = Object.entries(await advisoriesFor(dependencies))
    return byName.flatMap(([name, advisories]) => advisories.map(advisory => ({ ...advisory, name })))
  } catch (error) {
    const failure = `the registry query failed: ${/** @type {Error} */ (error).message}`
    if (process.env.GITHUB_ACTIONS === 'true') throw new Stop(`No vulnerability audit; ${failure}`)
    console.log(`Skipped the vulnerability audit; ${failure}`)
    return []
  }
}

/**
 * Sends the bulk query of `npm audit`. The pinned pnpm uses endpoints that npm has retired.
 *
 * @param {readonly { name: string, version: string }[]} dependencies
 * @returns {Promise<Record<string, Advisory[]>>} by package name
 */
async function advisoriesFor(dependencies) {
  /** @type {Record<string, string[]>} */
  const versions = {}
  for (const { name, version } of dependencies) versions[name] = [...(versions[name] ?? []), version]
  const response = await fetch(`${await npmRegistry()}/-/npm/v1/security/advisories/bulk`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(versions),
    signal: AbortSignal.timeout(30_000),
  })
  if (!response.ok) throw new Error(`HTTP status ${response.status}`)
  return /** @type {Record<string, Advisory[]>} */ (await response.json())
}
