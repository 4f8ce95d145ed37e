// Checks that all production dependencies have a permissive licence. With --audit, a high or critical
// vulnerability fails too. An unreachable registry is only a warning.
//
//   node scripts/check-dependencies.mjs [--audit]
import { productionDependencies } from './lib/production.mjs'
import { manifest } from './lib/project.mjs'
import { main, run } from './lib/run.mjs'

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
  const found = process.argv.includes('--audit') ? await vulnerabilities() : []
  for (const { severity, module_name: name, title, url } of found)
    console.error(`${severity}: ${name}: ${title} (${url})`)
  console.log(
    `${dependencies.length} third-party packages, ${nonPermissive.length} with a non-permissive licence`,
  )
  return nonPermissive.length > 0 || found.some(({ severity }) => severe.has(severity)) ? 1 : 0
})

/**
 * Fetches the registry's security advisories with `pnpm audit`.
 *
 * @returns {Promise<Record<'severity' | 'module_name' | 'title' | 'url', string>[]>}
 */
async function vulnerabilities() {
  const args = ['--yes', manifest.packageManager, 'audit', '--prod', '--json']
  const { output } = await run('npx', args, { capture: true, env: { npm_config_fetch_retries: '0' } })
  try {
    const { advisories, error } = JSON.parse(output.slice(output.indexOf('{')))
    if (advisories) return Object.values(advisories)
    console.log(
      `Skipped the vulnerability audit; the registry query failed: ${error?.message ?? output.trim()}`,
    )
  } catch {
    console.log(`Skipped the vulnerability audit; the registry query failed: ${output.trim()}`)
  }
  return []
}
