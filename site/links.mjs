// Finds, resolves and checks the links in HTML. VitePress's own check ignores anchors, HTML tags
// and the navigation.
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'

const TAG = /<(?:a|img|source)\s[^>]*>/g
const ADDRESS = /(\s(?:href|src|srcset)=)(?:"([^"]*)"|'([^']*)'|([^\s>]+))/g
const EXTERNAL = /^([a-z][a-z\d+.-]*:|\/\/)/i

/** Replaces the address of every link and image that stays on the site. */
export function replaceLinks(html, replace) {
  return html.replaceAll(/<!--[^]*?-->/g, '').replaceAll(TAG, (tag) =>
    tag.replaceAll(ADDRESS, (attribute, name, double, single, bare) => {
      const link = double ?? single ?? bare
      return EXTERNAL.test(link) ? attribute : `${name}"${replace(link)}"`
    }),
  )
}

export function linksIn(html) {
  const links = []
  replaceLinks(html, (link) => links.push(link))
  return links
}

/** Resolves a link in the file `from`. Both `from` and the target are relative to the root. */
export function resolveLink(link, from) {
  const { pathname, hash } = new URL(link, `file:///${from}`)
  return { target: decodeURIComponent(pathname).replaceAll(/^\/|\/$/g, ''), hash }
}

/** Throws if a page in `folder` links to a missing file or anchor, or outside the prefix `base`. */
export function checkLinks(folder, base) {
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
      const anchor = decodeURIComponent(hash.slice(1))
      const hasAnchor = (key) => anchor === '' || page.includes(` ${key}="${anchor}"`)
      if (page === undefined || !['id', 'name'].some(hasAnchor)) dead.push(`${name}: ${link}`)
    }
  }
  rejectDeadLinks(dead)
}

export function rejectDeadLinks(dead) {
  if (dead.length > 0) throw new Error(`Fix these dead links:\n  ${dead.join('\n  ')}`)
}
