import { readFileSync } from 'node:fs'
import { withoutBrokenLinks } from './markdown-links.mjs'
import { at } from './project.mjs'
import { chartOf, npmSpecOf } from './publication.mjs'
import { Stop } from './run.mjs'

/** @import { Publication } from './publication.mjs' */

/**
 * The README of a release folder, which lists the artifacts and how to install them.
 *
 * @param {string} version
 * @param {boolean} hasSources whether the folder has the sources of the image's GPL and LGPL software
 */
export const releaseReadme = (version, hasSources) => `# Carillon ${version}

To check all files: \`sha256sum --check SHA256SUMS\`

| file | for | what to do |
|---|---|---|
| \`image/carillon-${version}.tar\` | Kubernetes, x64 and ARM | on each node: \`sudo ctr --namespace k8s.io images import image/carillon-${version}.tar\` |
| \`image/sources\` | redistributors of the image | ${hasSources ? 'keep it with the image: it has' : '**missing,** because the Debian mirror did not serve'} the Debian source packages of the GPL and LGPL software that the image's \`/carillon/THIRD-PARTY-NOTICES.txt\` names |
| \`chart/carillon-${version}.tgz\` | Kubernetes, with Helm | with that image: \`helm install carillon chart/carillon-${version}.tgz --namespace metallb-system\` |
| \`apt\` | Debian and Ubuntu | \`sudo apt install ./apt/carillon_VERSION_ARCH.deb\`, or put the folder on a web server: it is a repository |
| \`carillon-${version}.tgz\` | TypeScript | \`npm install ./carillon-${version}.tgz\`: all packages in one tarball |
| \`npm\` | TypeScript | the single packages |
| \`manual\` | everyone | serve this folder, for example with \`python3 -m http.server\`, and open \`/manual/\` |
| \`carillon-${version}.cdx.json\` | scanners | the SBOM of all artifacts, in CycloneDX format |
`

/**
 * The text of the release's page on GitHub: how to install it, and its section of the changelog.
 *
 * @param {Publication} publication
 * @throws {Stop} if the changelog has no section for the version
 */
export function releaseNotes(publication) {
  const { version, tag, image } = publication
  const sections = readFileSync(at('CHANGELOG.md'), 'utf8').split(/^## /m)
  const changes = sections.find(section => section.startsWith(`${version}\n`))?.slice(version.length)
  if (changes === undefined) throw new Stop(`CHANGELOG.md has no section "## ${version}".`)

  const notes = `## Install

In a [program](docs/library/tutorial.md):

\`\`\`sh
npm install ${npmSpecOf('carillon', publication)}
\`\`\`

On [Kubernetes](docs/kubernetes/install.md#prepare-the-cluster), where the nodes pull \`${image}:${version}\`:

\`\`\`sh
kubectl create namespace metallb-system
kubectl label namespace metallb-system pod-security.kubernetes.io/enforce=privileged
helm install carillon ${chartOf(publication)} --namespace metallb-system
\`\`\`

On [Debian and Ubuntu](docs/hosts/install.md), download the package for your hosts and \`SHA256SUMS\`:

\`\`\`sh
sha256sum --check --ignore-missing SHA256SUMS
sudo apt install ./carillon_${version}_amd64.deb
\`\`\`

\`carillon-${tag}.tar\` has all artifacts, for networks without access to the registries. Its folder \`image/sources\` has the sources of the image's GPL and LGPL software.

## Changes

${changes.trim()}
`
  return withoutBrokenLinks(notes, { folder: '', isShipped: () => false, publication })
}
