// Finds, resolves and checks the links in HTML. VitePress's own check ignores anchors, HTML tags
// and the navigation.
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { unescape as percentDecode } from 'node:querystring'

const TAG = /<(?:a|img|source)\s(?:"[^"]*"|'[^']*'|[^"'>])*>/gi
const ATTRIBUTE = /\s[\w:-]+\s*=\s*(?:"[^"]*"|'[^']*'|[^\s>]+)/g
const ADDRESS = /^(\s(?:href|src|srcset))\s*=\s*(["']?)(.*)\2$/is
const EXTERNAL = /^([a-z][a-z\d+.-]*:|\/\/)/i

/**
 * Replaces the address of every link and image that stays on the site.
 * @param {string} html
 * @param {(link: string) => string} replace
 */
export function replaceLinks(html, replace) {
  return html.replaceAll(/<!--[^]*?-->/g, '').replaceAll(TAG, (tag) =>
    tag.replaceAll(ATTRIBUTE, (attribute) => {
      const [, name, , link] = ADDRESS.exec(attribute) ?? []
      return link === undefined || EXTERNAL.test(link) ? attribute : `${name}="${replace(link)}"`
    }),
  )
}

/** @param {string} html */
export function linksIn(html) {
  /** @type {string[]} */
  const links = []
  replaceLinks(html, (link) => {
    links.push(link)
    return link
  })
  return links
}

/**
 * Resolves a link in the file `from`. Both `from` and the target are relative to the root.
 * @param {string} link
 * @param {string} from
 */
export function resolveLink(link, from) {
  const page = `file:///${from.split('/').map(encodeURIComponent).join('/')}`
  const { pathname, hash } = new URL(link.replaceAll('&amp;', '&'), page)
  return { target: percentDecode(pathname).replaceAll(/^\/|\/$/g, ''), hash }
}

/**
 * Throws if a page in `folder` links to a missing file or anchor, or outside the prefix `base`.
 * @param {string} folder
 * @param {string} base
 */
export function checkLinks(folder, base) {
  /** @type {Map<string, string>} */
  const files = new Map()
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue
    const file = path.join(entry.parentPath, entry.name)
    const name = base.slice(1) + path.relative(folder, file).replaceAll(path.sep, '/')
    files.set(name, name.endsWith('.html') ? readFileSync(file, 'utf8') : '')
  }
  const dead = []
  for (const [name, html] of files) {
    for (const link of new Set(linksIn(html))) {
      const { target, hash } = resolveLink(link, name)
      const page = files.get(target) ?? files.get(path.posix.join(target, 'index.html'))
      const anchor = percentDecode(hash.slice(1))
      /** @param {string} key */
      const hasAnchor = (key) => anchor === '' || page?.includes(` ${key}="${anchor}"`)
      if (page === undefined || !['id', 'name'].some(hasAnchor)) dead.push(`${name}: ${link}`)
    }
  }
  rejectDeadLinks(dead)
}

/** @param {string[]} dead */
export function rejectDeadLinks(dead) {
  if (dead.length > 0) throw new Error(`Fix these dead links:\n  ${dead.join('\n  ')}`)
}
