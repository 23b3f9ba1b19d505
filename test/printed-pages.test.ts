// Checks that each page and heading that Samsa names exists in its package.
import { expect, test } from 'vitest'
import { warningsText } from '../src/cli/run/summary.ts'
import { withLink } from '../src/cli/shared/problem-text.ts'
import { STAGES } from '../src/grader/course/stages.ts'
import { isPacked, read, resolves } from './support/pages.ts'
import { listFiles } from './support/source-tree.ts'
import {
  FINDING_KINDS,
  LENIENCY_KINDS,
  WARNING_KINDS,
  PROBLEM_KINDS,
} from '../base/finding-kinds.ts'

const SOURCE = /^(base|bin|config|docker|protocol|src|storage|sdks\/(python\/src|.*\/src\/main))\//
const PAGE = /docs\/[\w/-]+\.md(#[\w-]+)?/g

/** The text of each source file, in which strings that continue on the next line are joined. */
const sources = listFiles()
  .filter((name) => SOURCE.test(name))
  .map((name) => ({ name, text: read(name).replaceAll(/['`] \+\n\s*['`]/g, '') }))
const missing = (targets: string[]) =>
  targets.filter((target) => !resolves(target) || !isPacked(target))
const event = { message: 'a message', fix: 'a fix', clientId: 'app', timestamp: 0 }

test('each page and anchor in the source exists', () => {
  const targets = sources.flatMap(({ text }) => text.match(PAGE) ?? [])
  expect(targets).toContain('docs/guides/chaos.md#a-send-fails')
  expect(missing(targets)).toEqual([])
})

test('each heading that the source quotes exists', () => {
  const quotes = sources.flatMap(({ text }) => [
    ...text.matchAll(/["“]([^"”\n]+)["”] in (docs\/[\w/-]+\.md)/g),
  ])
  expect(quotes).not.toEqual([])
  for (const [, heading, page] of quotes)
    expect(read(page).match(/(?<=^#+ ).*/gm), page).toContain(heading)
})

test('the link of each problem leads to the heading of its kind', () => {
  const kinds = [...FINDING_KINDS, 'old-timestamp', ...PROBLEM_KINDS] as const
  const targets = kinds.map((kind) => {
    const { link } = withLink({ ...event, kind, severity: 'warning' }, undefined)
    return link.replaceAll('\\', '/').match(PAGE)[0]
  })
  expect(targets.map((target) => target.split('#')[1])).toEqual(kinds)
  expect(missing(targets)).toEqual([])
})

test('the summary of each warning links to a section that describes it', () => {
  for (const kind of [...WARNING_KINDS, ...LENIENCY_KINDS]) {
    const [target] = warningsText([{ ...event, kind }]).match(PAGE)
    expect(missing([target, target.replace(/#.*/, `#${kind}`)])).toEqual([])
  }
})

test('each stage of the course has its chapter', () => {
  expect(missing(STAGES.map(({ chapter }) => `docs/course/${chapter}`))).toEqual([])
})

test('only the files that are tested above build a page or an anchor at run time', () => {
  const builders = sources.filter(({ text }) => /docs\/[\w/.#-]*\$\{|\.md\S*#\$\{/.test(text))
  expect(builders.map(({ name }) => name)).toEqual([
    'src/cli/run/summary.ts',
    'src/cli/shared/problem-text.ts',
  ])
})
