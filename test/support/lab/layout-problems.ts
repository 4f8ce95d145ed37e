/// <reference lib="dom" />
import type { Page } from 'playwright-core'

/**
 * Layout problems at the current viewport size: elements that overflow the window, truncated content, and
 * touch targets below 24 pixels (WCAG 2.5.8).
 */
export function layoutProblems(page: Page): Promise<readonly string[]> {
  return page.evaluate(async () => {
    // After a resize, a table adapts in the next frame, before that frame is painted.
    await new Promise(resolve => requestAnimationFrame(() => setTimeout(resolve)))
    const found: string[] = []
    const name = (element: Element): string =>
      `${element.localName}.${element.className} "${element.textContent?.trim().slice(0, 40)}"`
    const { scrollWidth } = document.scrollingElement ?? document.body
    if (scrollWidth > innerWidth) found.push(`the page is ${scrollWidth} pixels wide`)
    for (const element of document.querySelectorAll('#page *')) {
      const { width, height, left, right } = element.getBoundingClientRect()
      // Elements of at most one pixel exist only for screen readers.
      if (width <= 1 || height <= 1) continue
      if (left < -1 || right > innerWidth + 1) found.push(`${name(element)} sticks out`)
      const hides = getComputedStyle(element).overflowX === 'hidden'
      const { clientWidth, clientHeight, scrollHeight } = element
      const cut = element.scrollWidth > clientWidth + 1 || scrollHeight > clientHeight + 1
      if (hides && cut && element.matches('th, td, th *, td *')) found.push(`${name(element)} is cut off`)
      const isScreenReaderHeading = element.closest('thead')?.clientWidth === 1
      if (
        !isScreenReaderHeading &&
        element.matches('th, td, .tile, aside section') &&
        element.scrollWidth > clientWidth + 1
      )
        found.push(`${name(element)} is cut off at the side`)
      if (element.matches('tbody tr, .details') && scrollHeight > clientHeight + 1)
        found.push(`${name(element)} is cut off at the bottom`)
      if (element.matches('a, button, input') && (width < 24 || height < 24))
        found.push(`${name(element)} is ${width} by ${height}`)
    }
    return found
  })
}
