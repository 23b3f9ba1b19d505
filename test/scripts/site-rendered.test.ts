// The check that fails the documentation site's build for a page that VitePress could not render.
import { expect, test } from 'vitest'
import { checkRendered, contentMarker } from '../../site/rendered.mjs'

const page = 'docs/guides/terminal.md'
const contentOf = (name: string) => `<main><div ${contentMarker(name)}><h1>Title</h1></div></main>`

test('accepts a page that has its content', () => {
  expect(() => checkRendered({ page, content: contentOf(page) })).not.toThrow()
})

test.each([
  ['the "Page not found" screen', '<div class="NotFound"><h1>PAGE NOT FOUND</h1></div>'],
  ['no content', '<main><!----></main>'],
  ["another page's content", contentOf('docs/guides_terminal.md')],
])('rejects a page that has %s', (_, content) => {
  expect(() => checkRendered({ page, content })).toThrow(`could not render the page ${page}`)
})

test("accepts VitePress's own page for a missing address", () => {
  expect(() => checkRendered({ page: '404.md', content: '' })).not.toThrow()
})
