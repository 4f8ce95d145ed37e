// The tables of the library's reference: options and events from the doc comments of the compiled
// declarations, and the error codes. methods.mjs places them on the page.
/** @import { Declarations, EntryPoint } from './declarations.mjs' */
import { pathToFileURL } from 'node:url'
import ts from 'typescript'
import { at } from '../lib/project.mjs'

/**
 * Each table: its heading, the entry point and the types. Later types add the properties that the first lacks. A heading that ends in
 * "events" lists listeners.
 *
 * @type {[heading: string, entryPoint: EntryPoint, ...types: string[]][]}
 */
const sections = [
  ['createSpeaker options', 'carillon', 'CreateSpeakerOptions'],
  ['Entries of setAddresses', 'carillon', 'VirtualAddress', 'VirtualAddressGroup'],
  ['setAddresses options', 'carillon', 'ListOptions'],
  ['Speaker events', 'carillon', 'VipSpeakerEvents'],
  ['arp and ndp options', 'carillon/arp', 'Layer2Options'],
  ['bgp options', 'carillon', 'BgpAnnouncerOptions'],
  ['BGP peers', 'carillon', 'BgpPeerOptions', 'UnnumberedPeerOptions'],
  ['defineAnnouncer options', 'carillon', 'AnnouncerDefinition'],
  ['holdAddress options', 'carillon', 'HoldAddressOptions'],
  ['join options', 'carillon', 'JoinOptions'],
  ['lead options', 'carillon', 'LeadOptions'],
  ['Group events', 'carillon', 'GroupEvents'],
]

/** @param {string} text */
const cell = text => text.replaceAll(/\s+/g, ' ').replaceAll('|', '\\|').trim()

/**
 * @param {ts.TypeChecker} checker
 * @param {ts.Symbol} property
 */
function describe(checker, property) {
  const tags = property.getJsDocTags(checker)
  const [declaration] = property.declarations ?? []
  const written = declaration && ts.isPropertySignature(declaration) ? declaration.type?.getText() : undefined
  const type = written ?? checker.typeToString(checker.getTypeOfSymbol(property))
  const isOptional = (property.flags & ts.SymbolFlags.Optional) !== 0
  const fallback = ts.displayPartsToString(tags.find(({ name }) => name === 'default')?.text)
  const comment = ts.displayPartsToString(property.getDocumentationComment(checker))
  return {
    name: `\`${property.name}\``,
    type: `\`${cell(type.replaceAll(/\/\*.*?\*\/|readonly | \| undefined$/gs, ''))}\``,
    fallback: isOptional ? cell(fallback) : 'required',
    meaning: cell(comment),
  }
}

/**
 * Describes the properties of a type, or of a union of types.
 *
 * @param {Declarations} declarations
 * @param {EntryPoint} entryPoint
 * @param {string[]} types
 */
function propertiesOf(declarations, entryPoint, types) {
  const all = types.flatMap(type => declarations.membersOf(entryPoint, type))
  const distinct = all.filter((property, i) => all.findIndex(({ name }) => name === property.name) === i)

  const required = all.filter(({ flags }) => (flags & ts.SymbolFlags.Optional) === 0)
  const alternatives = distinct.filter(property => {
    const count = required.filter(({ name }) => name === property.name).length
    return required.includes(property) && count < types.length
  })
  const requirement = `${alternatives.map(({ name }) => `\`${name}\``).join(' or ')} is required`

  return distinct.map(property => {
    const description = describe(declarations.checker, property)
    return alternatives.includes(property) ? { ...description, fallback: requirement } : description
  })
}

/**
 * Tables whose type shares options with an earlier table. They only name the options that are equal.
 *
 * @type {Partial<Record<string, string>>}
 */
const sharesWith = {
  'holdAddress options': 'createSpeaker options',
  'join options': 'createSpeaker options',
}

/** @param {string} heading */
export const anchorOf = heading => heading.toLowerCase().replaceAll('.', '').replaceAll(' ', '-')

/**
 * @param {Declarations} declarations
 * @param {string} heading
 */
function rowsOf(declarations, heading) {
  const section = sections.find(([name]) => name === heading)
  if (!section) throw new Error(`scripts/generate/library.mjs has no table "${heading}"`)

  const [, entryPoint, ...types] = section
  const properties = propertiesOf(declarations, entryPoint, types).sort((a, b) => (a.name < b.name ? -1 : 1))
  return properties.map(({ name, type, fallback, meaning }) => ({
    name,
    text: heading.endsWith('events') ? row(name, type, meaning) : row(name, type, fallback, meaning),
  }))
}

/**
 * The paragraphs of a table of options or events, without its heading.
 *
 * @param {Declarations} declarations
 * @param {string} heading
 */
export function optionTable(declarations, heading) {
  const head = heading.endsWith('events')
    ? ['| Event | Listener | Meaning |', '|---|---|---|']
    : ['| Name | Type | Default | Meaning |', '|---|---|---|---|']
  const rows = rowsOf(declarations, heading)

  const other = sharesWith[heading]
  const otherRows = other ? rowsOf(declarations, other) : []
  const shared = rows.filter(({ text }) => otherRows.some(otherRow => otherRow.text === text))
  const own = rows.filter(one => !shared.includes(one))
  const table = [...head, ...own.map(({ text }) => text)].join('\n')
  if (!other || shared.length === 0) return [table]

  const names = shared.map(({ name }) => name).join(', ')
  return [table, `As in the [${other}](#${anchorOf(other)}): ${names}.`]
}

/** @param {...string} cells */
const row = (...cells) => `| ${cells.join(' | ')} |`

export async function codesTable() {
  const { codes } = await import(pathToFileURL(at('packages/library/dist/index.js')).href)
  const rows = Object.entries(codes)
    .map(([code, meaning]) => row(`\`${code}\``, cell(meaning)))
    .sort()
  return `## Error codes

Errors are instances of \`CarillonError\`, with a stable \`code\`. Invalid arguments and unknown options throw a \`TypeError\`, and change nothing. A switch must
be a boolean, and \`undefined\` counts as absent. Announcers throw \`BAD_OPTIONS\` for an invalid value, and \`defineAnnouncer\` also for an unknown option.
\`carillon\` exports this table as \`codes\`. Each other package
exports its own codes under that name, and the API reference lists them.

${['| Code | Meaning |', '|---|---|', ...rows].join('\n')}`
}
