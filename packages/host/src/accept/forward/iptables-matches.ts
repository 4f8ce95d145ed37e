/** A match of an iptables rule whose arguments nft does not print. Comments are matches too, but select nothing. */
export const unreadableMatch: RegExp = /xt match "(?!comment")|# xt_(?!comment)[a-z]/

/** An iptables comment whose text nft does not print. */
export const unreadableComment: RegExp = /xt match "comment"|# xt_comment/g

/**
 * Marks the iptables matches that nft has omitted from its output, in the notation of later nft versions.
 *
 * nft 1.0 needs the iptables extensions to print such a match, and the container image has none. nft then
 * prints only a space, and names the extension on stderr. `-m conntrack --ctstate INVALID -j DROP` would read
 * as a rule that drops everything.
 */
export function markUnreadableMatches(stdout: string, stderr: string): string {
  if (!/^XT match (?!comment )\S+ not found/m.test(stderr)) return stdout
  return stdout.replace(/^(\t+)(.*?)(?=counter packets )/gm, (all, indent: string, matches: string) =>
    /^ | {2}/.test(matches) ? `${indent}${matches}xt match "unknown" ` : all,
  )
}
