// The repository's pages install from a clone, which works before and after any release. In a published
// release, they install by name. This file rewrites the commands. Prose that differs is written twice:
//
//   <!-- clone -->
//   The text in the repository.
//   <!-- published
//   The text in a release, with {url}, {release}, {tag} or {image}.
//   -->
import { chartOf, npmSpecOf } from './publication.mjs'

/** @import { Publication } from './publication.mjs' */

const alternatives = /^<!-- clone -->\n(.*?)^<!-- published\n(.*?)^-->\n/gms

/**
 * Returns a page as an artifact has it.
 *
 * @param {string} markdown
 * @param {Publication | undefined} publication
 */
export function pageFor(markdown, publication) {
  if (publication === undefined) return markdown.replaceAll(alternatives, '$1')

  const { url, release, tag, image, version } = publication
  /** @type {Record<string, string>} */
  const values = { url, release, tag, image: `${image}:${version}` }
  let page = markdown.replaceAll(alternatives, (_whole, _clone, /** @type {string} */ published) =>
    published.replaceAll(/\{(url|release|tag|image)\}/g, (_, name) => values[name]),
  )
  for (const [fromClone, byName] of commandsOf(publication)) page = page.replaceAll(fromClone, byName)
  return page
}

/**
 * Each command that needs a clone, with its replacement.
 *
 * @param {Publication} publication
 * @returns {[RegExp, string][]}
 */
function commandsOf(publication) {
  const { image, version } = publication
  const carillon = npmSpecOf('carillon', publication)
  return [
    [/ +# made by `npm run pack`.*/g, ''],
    [/(npm install (?:--global )?)\S*\/carillon-\d\S*\.tgz/g, `$1${carillon}`],
    [/^cp \S*\/carillon-\d\S*\.tgz /gm, `mv "$$(npm pack --silent ${carillon})" `],
    [/^tarballs=.*\n/gm, ''],
    [/\$tarballs\/carillon-([a-z-]+)-\*\.tgz/g, npmSpecOf('@carillon/$1', publication)],
    [/(helm [a-z -]+ carillon )deploy\/helm\/carillon/g, `$1${chartOf(publication)}`],
    [/ --set image\.tag=\S+-1a2b3c4/g, ''],
    [/newTag: \S+-1a2b3c4/g, `newName: ${image}, newTag: ${version}`],
    [/^( +image: )carillon(?=:)/gm, `$1${image}`],
    [/^sudo docker load .*\n/gm, ''],
  ]
}
