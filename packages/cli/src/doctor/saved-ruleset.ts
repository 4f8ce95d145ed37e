import { directTable } from '@carillon/host/direct-return'
import { type Finding, findingsOf } from './finding.ts'

const finding = findingsOf('firewall')
const subject = 'saved ruleset'

/** A file that nftables loads at boot. */
export interface SavedFile {
  readonly path: string
  /** Undefined if the file cannot be read. */
  readonly text: string | undefined
}

/** The start of a table as `nft list ruleset` prints it. A command such as `flush table` has no brace. */
const ownTable = /^\s*(?:add\s+)?table\s+\w+\s+(carillon(?:-\S+)?)\s*\{/

function checkFile({ path, text }: SavedFile): Finding {
  if (text === undefined) return finding(subject, 'skipped', `unknown: ${path} cannot be read`)
  const tables = text.split('\n').flatMap((line, i) => {
    const [, name] = ownTable.exec(line) ?? []
    return name === undefined ? [] : { name, line: i + 1 }
  })
  const direct = tables.find(({ name }) => name === directTable)
  const first = direct ?? tables[0]
  if (!first) return finding(subject, 'ok', `${path} has no table of Carillon`)
  const found = `${path}:${first.line} has the table ${first.name}`
  const advice = `remove Carillon's tables from the file: sed -i '/^table [a-z0-9]* carillon[- ]/,/^}/d' ${path}`
  return direct
    ? finding(
        subject,
        'error',
        `${found}, whose interfaces do not exist at boot: this host will boot without its firewall`,
        advice,
      )
    : finding(
        subject,
        'warning',
        `${found}: its outdated rules will be active from the next boot until a speaker starts`,
        advice,
      )
}

/**
 * Whether the ruleset that this host loads at boot contains Carillon's tables. nft rejects a whole file that names a missing
 * interface, as the DSR rules do.
 *
 * @param files undefined in a Pod, which does not see the files of its node
 */
export function checkSavedRuleset(files: readonly SavedFile[] | undefined): readonly Finding[] {
  if (!files) return [finding(subject, 'skipped', 'unknown in a Pod: run "carillon doctor" on the node')]
  return files.map(checkFile)
}
