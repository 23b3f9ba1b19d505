import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { rowsOf } from '../../bench/libraries/turns.ts'
import { publishedWorkloads, SECTIONS } from '../../bench/published.ts'
import { CHART } from '../../bench/report/chart.ts'
import { pageOf } from '../../bench/report/page.ts'
import { withFigures } from '../../bench/report/readme.ts'
import { PUBLISHED_RESULTS, reportOf } from '../../bench/report/report.ts'
import { type Contender, readResults, type Results } from '../../bench/results.ts'
import { isSamsa } from '../../bench/workload.ts'
import { madeUpResults, madeUpRun } from './made-up.ts'

const VALUES: Partial<Record<Contender, number>> = { apache: 1500, 'apache-small': 900, kfake: 8 }

/** Returns the results of a published run in which every variant of Samsa has the value 200. */
function madeUpPublication(isShort: boolean): Results {
  const { workloads, libraries } = publishedWorkloads(isShort)
  const valuesOf = (peers: readonly Contender[]) =>
    Object.fromEntries(peers.map((peer) => [peer, VALUES[peer] ?? (isSamsa(peer) ? 200 : 50)]))
  return madeUpResults([
    ...workloads.map(({ name, rows, peers, install }) => ({
      ...madeUpRun(name, rows, valuesOf(peers)),
      ...(install !== undefined && { versions: { [name]: '7.0' } }),
    })),
    ...libraries.map(({ name, label, peers }) =>
      madeUpRun(name, rowsOf(label), valuesOf(['samsa', ...peers])),
    ),
  ])
}

const sectionOf = (page: string, title: string) => page.split(`## ${title}\n`)[1].split('\n## ')[0]
const titlesOf = (page: string) => page.match(/(?<=^## ).*/gm)

describe('the published results', () => {
  const results = readResults(PUBLISHED_RESULTS)

  test('match the page, the chart and the README', () => {
    for (const [name, content] of reportOf(results))
      expect(readFileSync(name, 'utf8')).toBe(content)
  })

  test('are one whole run of --publish', () => {
    const { workloads, libraries } = publishedWorkloads(results.args.includes('--short'))
    const names = (all: readonly { name: string }[]) => all.map(({ name }) => name)
    expect(names(results.workloads)).toEqual(names([...workloads, ...libraries]))
    expect(results.args).toContain('--publish')
    expect(results.failures).toEqual([])
  })
})

test('every published entry names a workload, and peers and figures that it has', () => {
  const { workloads } = madeUpPublication(false)
  for (const { name, peers = [], figures = [] } of SECTIONS.flatMap(({ entries }) => entries)) {
    const workload = workloads.find((one) => one.name === name)
    expect(Object.keys(workload.peers), name).toEqual(expect.arrayContaining([...peers]))
    expect(workload.rows.map(({ figure }) => figure)).toEqual(expect.arrayContaining([...figures]))
  }
})

describe('the page of a full run', () => {
  const results = madeUpPublication(false)
  // Every made-up range is a single value, which the tests leave out.
  const page = pageOf(results, 'made-up.json').replaceAll(/ \([\d,.]+-[\d,.]+\)/g, '')

  test('names its command, version and machine, and has every section but no goals', () => {
    expect(page).toContain('one run of `npm run bench -- --publish` on 2026-01-02')
    expect(page).toMatch(/Samsa 1.2.0 \(commit 0123456789\).* 2 virtual cores\n\(A Processor\)/)
    expect(titlesOf(page)).toEqual(expect.arrayContaining(SECTIONS.map(({ title }) => title)))
    expect(page).not.toMatch(/Not in this run|goal|undefined|NaN|client CPU/)
  })

  test('compares a first start with each peer', () => {
    expect(sectionOf(page, 'Startup')).toContain(
      [
        '| First start (ms) | 200 | Apache Kafka | 1,500 | Samsa, 7.5× |',
        '|  |  | Apache Kafka, tuned | 900 | Samsa, 4.5× |',
        '|  |  | kfake | 8 | kfake, 25× |',
      ].join('\n'),
    )
  })

  test("gives no ratio for kfake's memory once it holds the records", () => {
    const verdicts = sectionOf(page, 'Memory').match(/(?<=\| kfake \| 8 \| ).*(?= \|)/g)
    const withRecords = 'Not compared: includes the records'
    expect(verdicts).toEqual(['kfake, 25×', withRecords, withRecords])
  })

  test('compares the memory after a test suite with both heaps of Apache Kafka', () => {
    expect(sectionOf(page, 'Test suites')).toContain('| Apache Kafka, tuned | 900 | Samsa, 4.5× |')
  })

  test('gives both times and names the timer if a timer decides a result', () => {
    const section = sectionOf(page, 'Test suites')
    expect(section).toContain('per test (ms) | 200 | Apache Kafka | 1,500 | Decided by a timer |')
    expect(section).toContain('Timer: kafkajs sleeps')
  })

  test('has a line for each test runner, and only the selected rows of a weak point', () => {
    expect(page).toContain('| files-jest 7.0 | 200.0 | 200.0 | 200.0 | 200 |')
    const section = sectionOf(page, "Samsa's weak points")
    expect(section).toContain('| Load a million CSV rows (ms) | 200 | kcat | 50 | kcat, 4.0× |')
    expect(section.match(/^\| Avro.*/gm)).toHaveLength(1)
  })

  test('has no paragraph twice', () => {
    const paragraphs = page.split('\n\n')
    expect(paragraphs.filter((one, i) => paragraphs.indexOf(one) < i)).toEqual([])
    expect(page.match(/The\sunit s\/GB/g)).toHaveLength(1)
  })

  test('shows consuming without the native module', () => {
    expect(page).toMatch(/^\| Consume, 1 consumer, without the module: broker CPU .* Apache Kafka/m)
  })

  test('says if the tree had changes, or if a counted run had too much steal time', () => {
    const runs = [0.01, 0.125].map((steal) => ({ figures: {}, steal }))
    const peers = { apache: { runs, discarded: [0.2, 0.3] } }
    const workloads = [...results.workloads, { ...results.workloads[0], name: 'other', peers }]
    const commit = { ...results.commit, isDirty: true }
    const other = pageOf({ ...results, commit, workloads }, 'made-up.json')
    expect(page).not.toMatch(/uncommitted|counted such a run/)
    expect(other).toContain('(commit 0123456789, with uncommitted changes)')
    expect(other).toContain(
      'time | 2 |\n| Workloads that counted such a run | `other` (up to 12.5%)',
    )
  })
})

test('the page of a short run says what it lacks, and marks the figures of other authors', () => {
  const page = pageOf(madeUpPublication(true), 'made-up.json')
  const rivals = 'Brokers that start faster'
  expect(titlesOf(page)).toEqual(['Startup', 'Memory', rivals, 'Not in this run', 'Method'])
  expect(sectionOf(page, rivals)).toMatch(/not measured here[^]*KIP-974[^]*InfoQ/)
})

describe('the README', () => {
  const template = 'A broker. **Its first start is old.**\n\n## Numbers\n\nOld.\n\n## Limits\n'

  test('has the first start of the default profile in its headline', () => {
    const results = madeUpPublication(true)
    const runs = [{ figures: { firstMs: 224, ms: 125 }, steal: 0 }]
    Object.assign(results.workloads[0].peers['samsa-development'], { runs })
    const readme = withFigures(template, results)
    expect(readme).toContain("**Its first start takes 0.22 s, and Apache Kafka's 1.5 s.**")
    expect(readme).toContain('| Repeated start | 0.13 s | 1.5 s | 0.90 s |')
    expect(readme).toContain('| Memory when idle | 200 MB | 1,500 MB | 900 MB |')
    expect(readme).not.toMatch(/old\./i)
    expect(withFigures(readme, results)).toBe(readme)
  })

  test('mentions Spring only if the run measured it', () => {
    expect(withFigures(template, madeUpPublication(true))).not.toContain('Spring')
    expect(withFigures(template, madeUpPublication(false))).toContain('0.20 s on Samsa, and 1.5 s')
  })

  test('is rejected if it has no place for the figures', () => {
    expect(() => withFigures('# Samsa\n', madeUpPublication(true))).toThrow(/needs a bold sentence/)
  })
})

test('the chart has a labelled bar for each broker, and is well-formed SVG', () => {
  const svg = reportOf(madeUpPublication(true)).get(CHART)
  expect(svg).toMatch(/>Samsa, first start<.*\n.*>200 ms</)
  expect(svg).toMatch(/>kfake<.*\n.*>8 ms</)
  expect(svg).not.toMatch(/NaN|undefined|Infinity/)
  const tagsOf = (pattern: RegExp) => [...svg.matchAll(pattern)].map((match) => match[1]).toSorted()
  expect(tagsOf(/<(\w+)[^>]*[^/]>/g)).toEqual(tagsOf(/<\/(\w+)>/g))
})
