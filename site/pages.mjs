// Collects the documentation and everything that it links to. A linked source file or folder
// becomes a page, so the site does not depend on where the repository is hosted.
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import MarkdownIt from 'markdown-it'
import { homePage } from './home.mjs'
import { linksIn, rejectDeadLinks, resolveLink } from './links.mjs'
import { logoSvg } from './logo.mjs'
import { linkSourcePaths } from './markdown.mjs'
import { GENERATED, PUBLIC, ROOT } from './paths.mjs'

const DOCUMENTATION = /^([A-Z]+|docs\/.*|examples\/.*README)\.md$/
const COPIED = /\.(png|svg|jpe?g|gif|webp|pdf|gz|zip)$|^bench\/.*\.json$/
const HIGHLIGHTED = /\.(tsx?|[cm]?js|json|py|go|java|c|sh|properties|xml|ya?ml|toml)$/
const markdown = new MarkdownIt({ html: true })

/**
 * Writes the pages. Returns `routes`, the site's path for each repository path, and `origins`, the
 * repository path that each page's links are relative to. Throws if a link's target is missing.
 */
export function writePages() {
  const files = listFiles()
  const queue = new Set(files.filter((file) => DOCUMENTATION.test(file)))
  /** @type {Record<string, string>} */
  const routes = {}
  /** @type {Record<string, string>} */
  const origins = {}
  const dead = []
  // The iteration also visits the targets that are added during it.
  for (const name of queue) {
    if (COPIED.test(name)) {
      write(path.join(PUBLIC, name), readFileSync(path.join(ROOT, name)))
      routes[name] = name
      continue
    }
    const { origin, page, text } = files.includes(name) ? filePage(name) : folderPage(name, files)
    // VitePress skips hidden files and folders, and looks for form.md when it renders form.html.md.
    const visible = page.replaceAll(/(^|\/)\./g, '$1dot-').replace(/\.html\.md$/, '-html.md')
    write(path.join(GENERATED, visible), text)
    routes[name] = visible.replace(/(^|\/)index\.md$/, '$1').replace(/\.md$/, '.html')
    origins[visible] = origin
    for (const link of linksIn(linkSourcePaths(markdown.render(text), origin))) {
      const { target } = resolveLink(link, origin)
      const exists = target === '' || files.some((file) => `${file}/`.startsWith(`${target}/`))
      if (exists) queue.add(target)
      else dead.push(`${origin}: ${link}`)
    }
  }
  rejectDeadLinks(dead)
  return { routes, origins }
}

export function writeLogos() {
  write(path.join(PUBLIC, 'logo-light.svg'), logoSvg('light'))
  write(path.join(PUBLIC, 'logo-dark.svg'), logoSvg('dark'))
}

/**
 * Returns the first heading of a Markdown file.
 * @param {string} file
 */
export function titleOf(file) {
  return /^# (.*)/m.exec(read(file))?.[1] ?? path.basename(file)
}

/** Asks Git for the files, so that ignored files never reach the site. */
function listFiles() {
  const args = ['ls-files', '-coz', '--exclude-standard']
  const names = execFileSync('git', args, { cwd: ROOT, encoding: 'utf8' }).split('\0')
  return names.filter((name) => name !== '' && existsSync(path.join(ROOT, name))).toSorted()
}

/** @param {string} origin */
function filePage(origin) {
  const text = origin === 'README.md' ? homePage(read(origin)) : read(origin)
  if (origin.endsWith('.md')) {
    return { origin, page: origin.replace(/README\.md$/, 'index.md'), text }
  }
  let fence = '```'
  while (text.includes(fence)) fence += '`'
  const language = HIGHLIGHTED.exec(origin)?.[1] ?? 'text'
  const code = `${fence}${language}:line-numbers\n${text.trimEnd()}\n${fence}`
  const head = `---\naside: false\nnext: false\n---\n\n# \`${origin}\``
  return { origin, page: `source/${origin}.md`, text: `${head}\n\n${code}\n` }
}

/**
 * @param {string} folder
 * @param {string[]} files
 */
function folderPage(folder, files) {
  const origin = path.posix.join(folder, 'README.md')
  if (files.includes(origin)) return filePage(origin)
  const items = files
    .filter((file) => file.startsWith(`${folder}/`))
    .map((file) => {
      const label = file.endsWith('.md') ? titleOf(file) : `\`${file.slice(folder.length + 1)}\``
      return `- [${label}](</${file}>)\n`
    })
  return { origin, page: `source/${folder}/index.md`, text: `# \`${folder}\`\n\n${items.join('')}` }
}

/** @param {string} file */
function read(file) {
  return readFileSync(path.join(ROOT, file), 'utf8')
}

/**
 * @param {string} file
 * @param {string | Buffer} content
 */
function write(file, content) {
  mkdirSync(path.dirname(file), { recursive: true })
  writeFileSync(file, content)
}
