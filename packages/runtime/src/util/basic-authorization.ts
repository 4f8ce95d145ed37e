/** Decodes to one character for each byte. Unlike `decodeURIComponent`, accepts a literal `%` and bytes that are not UTF-8. */
const percentDecode = (text: string): string =>
  text.replace(/%([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))

/** The `Authorization` header for the user and password of a URL (RFC 7617); undefined if the URL has neither. */
export function basicAuthorization({ username, password }: URL): string | undefined {
  if (username === '' && password === '') return undefined
  return `Basic ${btoa(percentDecode(`${username}:${password}`))}`
}
