// Detects the pages that VitePress could not render. VitePress only logs such an error, and writes
// its "Page not found" screen or an empty page instead.

/**
 * Returns the attribute that marks the content of a page.
 * @param {string} page
 */
export function contentMarker(page) {
  return `data-page="${page.split('/').map(encodeName).join('/')}"`
}

/**
 * Throws unless the rendered HTML has the content of `page`.
 * @param {{ page: string, content: string }} rendered
 */
export function checkRendered({ page, content }) {
  // VitePress adds this page, which has no source.
  if (page === '404.md' || content.includes(`<div ${contentMarker(page)}`)) return
  throw new Error(`VitePress could not render the page ${page}`)
}

/**
 * Leaves no character that Vue would escape in an attribute.
 * @param {string} name
 */
function encodeName(name) {
  return encodeURIComponent(name).replaceAll("'", '%27')
}
