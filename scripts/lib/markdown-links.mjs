/**
 * Turns each relative link or image into plain text if its target is not shipped with the page.
 *
 * @param {string} markdown
 * @param {(target: string) => boolean} isShipped gets the path as the page has it, without the anchor
 */
export const withoutBrokenLinks = (markdown, isShipped) =>
  markdown.replaceAll(/!?\[([^\]]+)\]\((?!https?:|#)([^)#\s]+)(?:#[^)\s]*)?\)/g, (link, text, target) =>
    isShipped(target) ? link : text,
  )
