/** Everything up to the slashes after the scheme. A prefix such as `web=` is included. */
const scheme = /^[^:@?#]*:\/+/

/** A URL in a message or a command line: in quotes, or up to the next white space, without trailing punctuation. */
const embeddedUrl =
  /(?<=(["']))[a-z][a-z\d+.-]{0,15}:\/.*?(?=\1(?:[\s:;,.)\]]|$))|\b[a-z][a-z\d+.-]{0,15}:\/\S*[^\s:;,]/gi

const hasHost = (text: string): boolean => URL.canParse(text) && new URL(text).host !== ''

/**
 * A URL as it may be shown: `***` replaces the user and the password, and the query and the fragment are removed.
 *
 * Works on the text, because errors also show malformed URLs, such as one without a scheme or with an unescaped `/` in
 * its password. Everything before the last `@` therefore counts as credentials.
 */
export function redactUrl(url: string): string {
  const [prefix = ''] = scheme.exec(url) ?? []
  const [beforeQuery = '', ...query] = url.slice(prefix.length).split(/[?#]/)
  // In a malformed URL, the `?` or `#` may be part of the password, or the `@` part of the query.
  if (query.some(part => part.includes('@')) && !hasHost(url)) return `${prefix}***`
  return prefix + beforeQuery.replace(/^.*@/s, '***@')
}

/** Applies `redactUrl` to each URL in a text, such as a command line or the error message of another program. */
export const redactUrlsIn = (text: string): string => text.replace(embeddedUrl, url => redactUrl(url))
