import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parse, stringify } from 'yaml'
import { changedAt } from './changed-at.mjs'
import { sha256 } from './checksums.mjs'
import { gzip } from './gzip.mjs'
import { withoutBrokenLinks } from './markdown-links.mjs'
import { at } from './project.mjs'
import { pageFor } from './published-page.mjs'
import { tar } from './tar.mjs'

/** @import { Publication } from './publication.mjs' */

const source = 'deploy/helm/carillon'

/**
 * Packages the Helm chart into `folder` and writes a chart repository index. Unlike `helm package`, the
 * output is reproducible.
 *
 * @param {string} folder
 * @param {Publication} [publication]
 */
export async function chartPackage(folder, publication) {
  const work = mkdtempSync(join(tmpdir(), 'carillon-chart-'))
  try {
    const copy = join(work, 'carillon')
    cpSync(at(source), copy, { recursive: true, filter: path => !path.endsWith('.tgz') })
    edit(join(copy, 'README.md'), text =>
      withoutBrokenLinks(pageFor(text, publication), { folder: source, isShipped: () => false, publication }),
    )
    if (publication !== undefined) setAddresses(copy, publication)

    const chart = parse(readFileSync(join(copy, 'Chart.yaml'), 'utf8'))
    const name = `${chart.name}-${chart.version}.tgz`
    const archive = join(work, 'chart.tar')
    await tar({ file: archive, folder: work, names: [chart.name], options: ['--mode=u=rwX,go=rX'] })
    mkdirSync(folder, { recursive: true })
    await gzip(archive, join(folder, name))

    const created = new Date((await changedAt()) * 1000).toISOString()
    const entry = { ...chart, created, digest: sha256(join(folder, name)), urls: [name] }
    const index = { apiVersion: 'v1', entries: { [chart.name]: [entry] }, generated: created }
    writeFileSync(join(folder, 'index.yaml'), stringify(index))
    return name
  } finally {
    rmSync(work, { recursive: true })
  }
}

/**
 * Makes the published image the chart's default, and links the chart to the site and the repository.
 *
 * @param {string} chart
 * @param {Publication} publication
 */
function setAddresses(chart, { image, url, site }) {
  edit(join(chart, 'Chart.yaml'), text => `${text}${stringify({ home: site, sources: [url] })}`)
  edit(join(chart, 'values.yaml'), text => text.replace(/^( {2}repository: )carillon$/m, `$1${image}`))
  edit(join(chart, 'README.md'), text =>
    text.replace(/^(\| `image\.repository` \| `")carillon/m, `$1${image}`),
  )
}

/**
 * @param {string} file
 * @param {(text: string) => string} change
 */
function edit(file, change) {
  writeFileSync(file, change(readFileSync(file, 'utf8')))
}
