// Stands in for `gh release`. It keeps one release in the folder $FAKE_GITHUB: release.json, and the folder `downloads`.
// While the file `outage` exists there, an upload fails after its first file.
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { parseArgs } from 'node:util'

const folder = process.env.FAKE_GITHUB ?? ''
const record = join(folder, 'release.json')
const downloads = join(folder, 'downloads')

const text = /** @type {const} */ ({ type: 'string' })
const { values, positionals } = parseArgs({
  // A boolean flag of gh is true unless it has a value.
  args: process.argv.slice(2).map(arg => arg.replace(/^--(draft|prerelease|clobber|verify-tag)$/, '$&=true')),
  options: {
    repo: text,
    json: text,
    title: text,
    'notes-file': text,
    draft: text,
    prerelease: text,
    clobber: text,
    'verify-tag': text,
  },
  allowPositionals: true,
})
const [, action, tag, ...files] = positionals

/**
 * @param {string} message
 * @returns {never}
 */
function fail(message) {
  process.stderr.write(`${message}\n`)
  process.exit(1)
}

const flags = { isDraft: values.draft === 'true', isPrerelease: values.prerelease === 'true' }

if (action === 'create') {
  if (existsSync(record)) fail('a release with the same tag name already exists')
  mkdirSync(downloads, { recursive: true })
  const body = readFileSync(values['notes-file'] ?? '', 'utf8')
  writeFileSync(record, JSON.stringify({ repository: values.repo, tag, body, ...flags }))
} else {
  if (!existsSync(record)) fail('release not found')
  const release = JSON.parse(readFileSync(record, 'utf8'))
  if (action === 'view')
    process.stdout.write(
      JSON.stringify({ ...release, assets: readdirSync(downloads).map(name => ({ name })) }),
    )
  else if (action === 'edit') writeFileSync(record, JSON.stringify({ ...release, ...flags }))
  else if (action === 'upload') for (const file of files) upload(file)
  else fail(`unknown command "${action}"`)
}

/** @param {string} file */
function upload(file) {
  // GitHub replaces special characters in a name.
  const target = join(downloads, basename(file).replaceAll('~', '.'))
  if (existsSync(target) && values.clobber !== 'true') fail('asset under the same name already exists')
  copyFileSync(file, target)
  if (existsSync(join(folder, 'outage'))) fail('HTTP 502: Bad Gateway')
}
