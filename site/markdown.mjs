// Makes VitePress read Markdown as GitHub does, and points repository links at the site's pages.
import MarkdownIt from 'markdown-it'
import { replaceLinks, resolveLink } from './links.mjs'
import { contentMarker } from './rendered.mjs'

/** markdown-it exports no single rule, so this parser has only the one that VitePress replaces. */
const plain = new MarkdownIt()
plain.block.ruler.enableOnly('html_block')
/** @typedef {Parameters<import('vitepress').MarkdownRenderer['block']['ruler']['at']>[1]} BlockRule */
const htmlBlock = /** @type {BlockRule} */ (
  /** @type {unknown} */ (plain.block.ruler.getRules('')[0])
)

/** Anything else in angle brackets, such as the `<T>` of a type, is shown as text. */
const TAGS = `a b blockquote br code dd del details div dl dt em h[1-6] hr i img ins kbd li ol p
  picture pre q s samp source span strong sub summary sup table tbody td tfoot th thead tr ul var`
const OTHER_TAG = new RegExp(`<(?!!--|/?(?:${TAGS.replaceAll(/\s+/g, '|')})[\\s/>])`, 'g')
const SOURCE_PATH = /<code>((?:base|protocol|src|storage)\/[\w/-]+\.ts)<\/code>(?!<\/a>)/g

/**
 * Turns the file names in the source tour into links.
 * @param {string} html
 * @param {string | undefined} origin
 */
export function linkSourcePaths(html, origin) {
  if (origin !== 'docs/contributing/source-tour.md') return html
  return html.replaceAll(SOURCE_PATH, '<a href="/$1">$&</a>')
}

/**
 * A markdown-it plugin that must run after the plugins of VitePress.
 * @param {import('vitepress').MarkdownRenderer} md
 * @param {import('./paths.mjs').Manifest} manifest
 */
export function githubMarkdown(md, { base, routes, origins }) {
  md.disable(['snippet', 'toc'])
  md.block.ruler.at('html_block', htmlBlock, { alt: ['paragraph', 'reference', 'blockquote'] })
  const { rules } = md.renderer
  delete rules.link_open
  rules.html_inline = (tokens, index) => tokens[index]?.content.replaceAll(OTHER_TAG, '&lt;') ?? ''
  rules.html_block = rules.html_inline

  const render = md.render.bind(md)
  /** @param {{ relativePath: string, isForSearch?: boolean }} env */
  md.render = (text, env) => {
    let html = render(text, env)
    if (env.isForSearch) return html
    const origin = origins[env.relativePath]
    html = replaceLinks(linkSourcePaths(html, origin), (link) => {
      if (link.startsWith('#')) return link
      // The API pages have no origin in the repository, and link directly to pages.
      if (origin === undefined) return link.replace(/\.md(?=#|$)/, '.html')
      const { target, hash } = resolveLink(link, origin)
      return base + encodeURI(routes[target] ?? target) + hash.replace(/^(#L\d+)-L\d+$/, '$1')
    })
    if (env.relativePath.startsWith('source/')) {
      let line = 0
      html = html.replaceAll('<span class="line"', (tag) => `${tag} id="L${++line}"`)
    }
    // Vue would compile the page as a template, and fail on `{{` or on a tag that is not closed.
    const literal = md.utils.escapeHtml(JSON.stringify(html))
    return `<div ${contentMarker(env.relativePath)} v-html="${literal}"></div>`
  }
}

/**
 * Returns the text for a heading's anchor. VitePress leaves entities such as `&amp;` encoded.
 * @param {{ type: string, content: string }[]} tokens
 */
export function headingText(tokens) {
  return tokens
    .filter(({ type }) => type === 'text' || type === 'code_inline')
    .map(({ type, content }) => (type === 'text' ? plain.utils.unescapeAll(content) : content))
    .join('')
}
