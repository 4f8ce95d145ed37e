/** Splits each `sh` block of a Markdown page into shell commands. */
export function commandBlocks(page: string): readonly (readonly string[])[] {
  return [...page.matchAll(/^( *)```sh\n(.*?)^ *```$/gms)].map(([, indent = '', body = '']) => {
    const commands: string[] = []
    let open = ''
    for (const line of body.trimEnd().split('\n')) {
      open += `${line.slice(indent.length)}\n`
      // A single-quoted string continues on the next line.
      if ((open.match(/'/g) ?? []).length % 2 === 1) continue
      commands.push(open.trimEnd())
      open = ''
    }
    return commands
  })
}
