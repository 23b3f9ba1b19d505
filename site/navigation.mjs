// Derives the sidebar from docs/README.md. A heading is a section, and a table row is a group.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import MarkdownIt from 'markdown-it'
import { linksIn, resolveLink } from './links.mjs'
import { titleOf } from './pages.mjs'
import { ROOT } from './paths.mjs'

const INDEX = 'docs/README.md'
const markdown = new MarkdownIt()

/** @param {Record<string, string>} routes */
export function readNavigation(routes) {
  const [, ...sections] = render(INDEX).split('<h2>')
  const sidebar = sections.map((section) => {
    const [text, body = ''] = section.split('</h2>')
    const groups = Array.from(body.matchAll(/<tr>\s*<td>(.*?)<\/td>(.*?)<\/tr>/gs), (row) => ({
      text: row[1],
      collapsed: true,
      items: itemsIn(row[2] ?? '', routes),
    }))
    const items = itemsIn(body.replaceAll(/<table>.*?<\/table>/gs, ''), routes)
    return { text, collapsed: groups.length === 0, items: [...groups, ...items] }
  })
  const first = sidebar[0]?.items[0]
  if (first === undefined) throw new Error(`${INDEX} has no links below its first ## heading`)
  first.collapsed = false
  return sidebar
}

/**
 * @param {string} html
 * @param {Record<string, string>} routes
 * @returns {import('vitepress').DefaultTheme.SidebarItem[]}
 */
function itemsIn(html, routes) {
  return Array.from(html.matchAll(/<a href="([^":]*)"[^>]*>(.*?)<\/a>/gs), (match) => {
    const [, link = '', label = ''] = match
    const { target, hash } = resolveLink(link, INDEX)
    // A label that continues a sentence, such as "their rules", cannot stand alone.
    const text = /^[a-z]/.test(label) && target.endsWith('.md') ? title(target) : label
    const item = { text, link: `/${routes[target]}${hash}` }
    if (!target.endsWith('/README.md')) return item
    return { ...item, collapsed: true, items: chaptersOf(target, routes) }
  })
}

/**
 * Returns the pages below a README's folder, in the order in which the README links to them.
 * @param {string} readme
 * @param {Record<string, string>} routes
 */
function chaptersOf(readme, routes) {
  const folder = `${path.posix.dirname(readme)}/`
  const targets = new Set(linksIn(render(readme)).map((link) => resolveLink(link, readme).target))
  return [...targets]
    .filter((file) => file !== readme && file.startsWith(folder) && file.endsWith('.md'))
    .map((file) => ({ text: title(file), link: `/${routes[file]}` }))
}

/** @param {string} file */
function title(file) {
  return markdown.renderInline(titleOf(file))
}

/** @param {string} file */
function render(file) {
  return markdown.render(readFileSync(path.join(ROOT, file), 'utf8'))
}
