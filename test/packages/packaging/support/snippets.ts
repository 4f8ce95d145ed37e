/** A code block of a page. */
export interface Snippet {
  readonly language: string
  /** Whether the example exits by itself (a `run` block). */
  readonly runs: boolean
  readonly text: string
  /** The expected output, from the `text` block that follows directly. */
  readonly output: string
}

/** The TypeScript and shell blocks of a page. */
export const snippetsOf = (markdown: string): readonly Snippet[] =>
  [...markdown.matchAll(/^```(ts|sh)( run)?\n(.*?)^```$(?:\n\n^```text\n(.*?)^```$)?/gms)].map(
    ([, language = '', run, text = '', output = '']) => ({ language, runs: run !== undefined, text, output }),
  )

/** The packages whose README is written for an installation of that package alone. */
export const standalone: readonly string[] = ['arp', 'bgp', 'core', 'gossip']
