// Checks the structure of the manual: links and their anchors, the index, and the size limits.
import path from 'node:path'
import { expect, test } from 'vitest'
import { isPacked, read, resolves, withoutCode } from './support/pages.ts'
import { listFiles } from './support/source-tree.ts'

const GENERATED = /^docs\/(performance|reference\/(commands|compatibility|configuration))\.md$/
/** The limits for one page. Code blocks do not count, so an example never displaces its text. */
const MAX_GUIDE_LINES = 300
const MAX_GUIDE_WORDS = 2500
const MAX_PAGE_WORDS = 3500

const files = listFiles()
const pages = files.filter((name) => /^docs\/(guides|reference|add-ons|contributing)\//.test(name))

/** Returns the targets of a page's relative links, as paths from the root with their anchors. */
function linksOf(name: string): string[] {
  const links = read(name).matchAll(/(?:\]\(|src=")(?!https?:|mailto:)([^)"#\s]*)(#[^)\s]*)?/g)
  return [...links].map(([, file, anchor = '']) => {
    const target = file === '' ? name : path.posix.join(path.posix.dirname(name), file!)
    return target.replace(/\/$/, '') + anchor
  })
}

test('install commands name the tarball of this version, and add no Git dependency', () => {
  const { version } = JSON.parse(read('package.json'))
  const manual = files.filter((name) => /^(docs\/.*|README)\.md$/.test(name))
  const text = manual.map(read).join('\n')
  expect(new Set(text.match(/samsa-[\d.]+tgz/g))).toEqual(new Set([`samsa-${version}.tgz`]))
  expect(text.match(/npm install.*git\+.*/g)).toBeNull()
})

test('the command has one spelling, and only one guide installs the tarball in a project', () => {
  const pages = files.filter((name) => /^((docs|examples)\/.*|README)\.md$/.test(name))
  const pagesWith = (pattern: RegExp) => pages.filter((name) => pattern.test(read(name)))
  expect(pagesWith(/(npx( --\S+)*|npm exec( --\S*)*|node) \S*samsa\b|`bin\/samsa /)).toEqual([])
  expect(pagesWith(/--save-dev \S*samsa/)).toEqual(['docs/guides/getting-started.md'])
})

test("the README's commands avoid the syntax that Windows PowerShell 5.1 rejects", () => {
  const commands = read('README.md')
    .match(/^```sh\n.*?^```|(?<=`)samsa [^`]*/gms)!
    .join('\n')
  expect(commands.match(/.*(&&|\|\||<|\\$).*|^(\w+=|bin\/).*/gm)).toBeNull()
})

test('Markdown links resolve, and links in packaged files stay inside the package', () => {
  // The course links into the source, and tells its readers that these links need a clone.
  const mustStayInside = (name: string) => isPacked(name) && !name.startsWith('docs/course/')
  // So do Internals, for its scripts, and the README, for the source of each part.
  const needsClone = (name: string, link: string) =>
    name === 'README.md' ? !/\.(md|png)\b/.test(link) : link.includes('/interactions/')
  const leavingLinks = (name: string) =>
    mustStayInside(name)
      ? linksOf(name).filter((link) => !isPacked(link) && !needsClone(name, link))
      : []
  const broken = files
    .filter((name) => name.endsWith('.md'))
    .flatMap((name) =>
      linksOf(name)
        .filter((target) => !resolves(target))
        .concat(leavingLinks(name))
        .map((target) => `${name} -> ${target}`),
    )
  expect(broken).toEqual([])
})

test('the index lists every page', () => {
  const listed = linksOf('docs/README.md')
  expect(pages.filter((name) => !listed.includes(name))).toEqual([])
})

test(`a guide has at most ${MAX_GUIDE_LINES} lines of text`, () => {
  const guides = pages.filter((name) => /^docs\/(guides|add-ons)\//.test(name))
  const linesOf = (name: string) => withoutCode(read(name)).trimEnd().split('\n').length
  expect(guides.filter((name) => linesOf(name) > MAX_GUIDE_LINES)).toEqual([])
})

test(`a guide has at most ${MAX_GUIDE_WORDS} words of text, and another page ${MAX_PAGE_WORDS}`, () => {
  const limitOf = (name) => (name.startsWith('docs/guides/') ? MAX_GUIDE_WORDS : MAX_PAGE_WORDS)
  const counts = files
    .filter((name) => /^docs\/.*\.md$/.test(name) && !GENERATED.test(name))
    .map((name) => ({ name, words: withoutCode(read(name)).match(/\S+/g).length }))
  expect(counts.filter(({ name, words }) => words > limitOf(name))).toEqual([])
})

test('each stop of the source tour tells the reader to read names that its file has', () => {
  const tour = read('docs/contributing/source-tour.md')
  const stops = [...tour.matchAll(/^### \d+\. .*`(.+)`\n\nRead (.*?)\.\s/gm)]
  expect(stops).not.toEqual([])
  const missing = stops.flatMap(([, file, sentence]) => {
    const code = read(file).replaceAll(/\/\*.*?\*\/|\/\/[^\n]*/gs, '')
    const declared = new Set(code.match(/#?\w+/g))
    const names = sentence.match(/(?<=[`.])#?\w+(?=`)/g)
    return names.filter((name) => !declared.has(name)).map((name) => `${file}: ${name}`)
  })
  expect(missing).toEqual([])
})
