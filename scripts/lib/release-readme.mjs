import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Writes the README of a release folder, which lists the artifacts and how to install them.
 *
 * @param {string} folder
 * @param {string} version
 */
export function writeReleaseReadme(folder, version) {
  writeFileSync(
    join(folder, 'README.md'),
    `# Carillon ${version}

To check all files: \`sha256sum --check SHA256SUMS\`

| file | for | what to do |
|---|---|---|
| \`image/carillon-${version}.tar\` | Kubernetes, x64 and ARM | on each node: \`sudo ctr --namespace k8s.io images import image/carillon-${version}.tar\` |
| \`chart/carillon-${version}.tgz\` | Kubernetes, with Helm | \`helm install carillon chart/carillon-${version}.tgz --namespace metallb-system\` |
| \`apt\` | Debian and Ubuntu | \`sudo apt install ./apt/carillon_VERSION_ARCH.deb\`, or put the folder on a web server: it is a repository |
| \`npm\` | an npm registry | \`npm publish\` each |
| \`carillon-${version}.tgz\` | TypeScript | \`npm install ./carillon-${version}.tgz\`: all packages in one tarball; \`npm publish\` it too |
| \`manual\` | everyone | serve this folder, for example with \`python3 -m http.server\`, and open \`/manual/\` |
| \`carillon-${version}.cdx.json\` | scanners | the SBOM of all artifacts, in CycloneDX format |
`,
  )
}
