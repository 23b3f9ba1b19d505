import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { picturesOf } from '../../bench/report/charts.ts'
import { number, ratio } from '../../bench/report/numbers.ts'
import { pageOf } from '../../bench/report/page.ts'
import { reportedFile, reportOf } from '../../bench/report/report.ts'
import { summaryPageOf } from '../../bench/report/summary.ts'
import { tableLines } from '../../bench/report/table.ts'
import { goalText, isGoalMet, withLater } from '../../bench/results.ts'
import { WORKLOADS } from '../../bench/workloads/index.ts'
import { madeUpResults, madeUpWorkload } from './made-up.ts'

const cpu = {
  figure: 'cpuPerGb',
  what: 'produce 1 KB: broker CPU',
  unit: 's/GB',
  better: 'less',
  goal: { ratioAtMost: 0.7 },
} as const
const start = {
  figure: 'ms',
  what: 'start',
  unit: 'ms',
  better: 'less',
  goal: { ratioAtMost: 1 / 25 },
} as const

test('both pages and the charts match their results file', () => {
  const file = reportedFile()
  const published = (existsSync('bench/results') ? readdirSync('bench/results') : []).filter(
    (name) => name.endsWith('.json') && !/-(quick|part)\.json$/.test(name),
  )
  // A results file must be published if and only if the page refers to one.
  if (file === undefined) expect(published).toEqual([])
  else {
    expect(published).toContain(path.basename(file))
    for (const [name, content] of reportOf(file)) expect(readFileSync(name, 'utf8')).toBe(content)
  }
})

test('the page shows the machine, medians, ranges and the winner, but no goals', () => {
  const values = { samsa: [0.5, 0.6, 0.9], apache: [1, 1.2, 1.3], sink: [0.3] }
  const results = madeUpResults([madeUpWorkload('produce-1k', cpu, values)])
  const page = pageOf(results, 'bench/results/made-up.json', picturesOf(results))
  expect(page).toContain('A Processor, 2 cores, 24 GB, virtual')
  expect(page).toContain('(../../bench/results/made-up.json)')
  const row = page.split('\n').find((line) => line.startsWith('| produce 1 KB'))
  expect(row).toBe(
    '| produce 1 KB: broker CPU (s/GB) | 0.600 (0.500-0.900) | 1.20 (1.00-1.30) | Samsa, 2.0× |',
  )
  expect(page).toContain('| produce 1 KB: broker CPU (s/GB) | 0.600 |  |  | 0.300 |')
  expect(page).not.toMatch(/goal|\bmet\b/i)
  expect(page).toContain('![Broker CPU time per GB of 1 KB records](charts/cpu-per-gb.svg)')
})

test('the page compares one Spring suite on both brokers, if it has been measured', () => {
  const results = madeUpResults([])
  const runsOf = (...times: number[]) =>
    times.map((totalMs) => ({ totalMs, readyMs: 1, peakMb: 1 }))
  const spring = {
    ...results,
    versions: { springBoot: '4.0.0', apacheKafka: '4.1.0' },
    runs: { embedded: runsOf(9000, 8000, 7000), replaced: runsOf(2000), samsa: runsOf(3000) },
  }
  const page = pageOf(results, 'bench/results/made-up.json', [], { spring })
  expect(summaryPageOf(results, [], { spring })).toContain(
    '#spring-boot-tests) | 2,000 | `@EmbeddedKafka` | 8,000 | 0.25 |',
  )
  expect(page).toContain('| Total time (ms) | 8,000 (7,000-9,000) | 2,000 | 0.25 | 3,000 |')
  expect(page).toContain('ran on Apache Kafka 4.1.0')
  expect(pageOf(results, 'bench/results/made-up.json', [])).not.toContain('Spring')
})

test('newer workload results replace older ones, and the page shows their machine', () => {
  const old = madeUpResults([
    madeUpWorkload('produce-1k', cpu, { samsa: [1] }),
    madeUpWorkload('start', start, { samsa: [100] }),
  ])
  const newer = madeUpWorkload('start', start, { samsa: [90] })
  const part = {
    ...madeUpResults([newer]),
    machine: { ...old.machine, cpu: 'Other' },
    isPart: true,
  }
  const page = pageOf(withLater(old, part), 'x.json', [])
  expect(page).toContain('| Machine for `start` | Other, 2 cores |')
  expect(page).toContain('| start (ms) | 90.0')
  expect(page).not.toContain('| 100')
  expect(summaryPageOf(withLater(old, part), [])).toContain('cores\n(Other).')
})

test('the summary opens with a start, a test file and a reset, followed by other tasks', () => {
  const reset = { ...start, figure: 'reset', side: 'samsa-memory' } as const
  const results = madeUpResults([
    madeUpWorkload('start', start, { samsa: [100], 'samsa-development': [200], apache: [4000] }),
    madeUpWorkload('suite', reset, { 'samsa-memory': [5] }),
  ])
  const tasks = { tracing: { ...results, samsa: [99, 102, 103], peer: [100] } }
  const cpuSeconds = { without: [9, 10, 14], shared: [12], released: [30], current: [19] }
  const wallSeconds = { without: [7, 8, 9], shared: [11], released: [25], current: [15] }
  const rows = [{ runner: 'Vitest 4', node: '24', cpuSeconds, wallSeconds }]
  const testFiles = { ...results, version: '1.3.0', files: 30, runs: 3, rows }
  const pictures = picturesOf(results)
  const page = summaryPageOf(results, pictures, { tasks, testFiles })
  const titles = page.match(/(?<=^## ).*/gm)!
  expect(titles.slice(0, 4)).toEqual(['Startup', 'Test files', 'Resets', 'Other tasks'])
  expect(pictures[0]!.svg).toMatch(/development profile<.*\n.*>200 ms</)
  expect(page).toContain('| Vitest 4, Node 24 | 8.0 (7.0-9.0) | 11.0 | 15.0 | 300 |')
  expect(sectionOf(page, 'Test files')).toContain('Samsa 1.3.0 (commit 0123456789)')
  expect(sectionOf(page, 'Resets')).toContain('no application | 5.00 |')
  expect(page).toContain('| 102 | The same test without tracing | 100 | 1.02 (tie) |')
})

test('the summary shows consuming without the native module, compared with Apache Kafka', () => {
  const row = { ...cpu, what: 'Consume, no module: CPU', side: 'samsa-portable' } as const
  const values = { samsa: [1], 'samsa-portable': [3], apache: [2] }
  const results = madeUpResults([
    madeUpWorkload('json-lz4-16k', { ...row, what: 'JSON' }, values),
    madeUpWorkload('produce-1k', { ...row, what: 'Produce' }, values),
    madeUpWorkload('consume-1', row, values),
  ])
  const section = sectionOf(summaryPageOf(results, []), 'On macOS and Windows')
  expect(section.match(/^\| .*s\/GB.*/gm)).toEqual([
    '| Consume: CPU (s/GB) | 1.00 | 3.00 | 2.00 | Apache Kafka, 1.5× |',
    '| Produce (s/GB) | 1.00 | 3.00 | 2.00 | Apache Kafka, 1.5× |',
  ])
})

test('a section names the rows that were measured with another version', () => {
  const [first, second] = ['produce-1k', 'produce-lz4'].map((name) =>
    madeUpWorkload(name, cpu, { samsa: [1] }),
  )
  const third = madeUpWorkload('consume-1', { ...cpu, what: 'consume 1 KB: CPU' }, { samsa: [1] })
  const commit = { hash: 'abcdef', version: '1.3.0', isDirty: false }
  const merged = withLater(madeUpResults([first!, second!]), { ...madeUpResults([third]), commit })
  expect(sectionOf(pageOf(merged, 'x.json', []), 'Throughput')).toContain(
    'Measured with Samsa 1.2.0 (commit 0123456789).\n' +
      'For "consume 1 KB", measured with Samsa 1.3.0 (commit abcdef).',
  )
})

test.each(['docs/performance.md', 'bench/results/README.md'])(
  'each section of %s that has results names its version',
  (name) => {
    const sections = readFileSync(name, 'utf8').split(/^#+ /m)
    const titles = sections
      .filter((text) => /^(\| |!\[)/m.test(text) && !/Samsa \d+\.\d+\.\d+ \(commit/.test(text))
      .map((text) => text.split('\n')[0])
    expect(titles.filter((title) => title !== 'How the results were measured')).toEqual([])
  },
)

test.each([
  ['Apache Kafka misses', 50, 47, 'Not compared'],
  ['both brokers reach', 49.9, 49.8, 'Samsa, 4.0×'],
  ['only Samsa misses', 47, 50, 'Samsa, 4.0×'],
])('if %s the target rate (%d and %d MB/s), the verdict is "%s"', (_, ours, theirs, verdict) => {
  const peer = (figures) => ({ runs: [{ figures, steal: 0 }], discarded: [] })
  const peers = {
    samsa: peer({ cpuPerGb: 1, mbPerSecond: ours }),
    apache: peer({ cpuPerGb: 4, mbPerSecond: theirs }),
  }
  const workload = { ...madeUpWorkload('replicated-50', cpu, {}), size: { rate: 50_000 }, peers }
  const page = pageOf(madeUpResults([workload]), 'x.json', [])
  const isCompared = verdict !== 'Not compared'
  expect(page).toContain(`| 1.00 | 4.00 | ${verdict} |`)
  expect(page.includes('missed the target rate')).toBe(!isCompared)
  expect(tableLines(workload, 'full').join().includes('1/4.0')).toBe(isCompared)
})

test('the page names the workloads that counted a run with too much steal time', () => {
  const quiet = madeUpWorkload('start', start, { samsa: [10], apache: [1000] })
  const runs = [0.01, 0.125].map((steal) => ({ figures: { cpuPerGb: 1 }, steal }))
  const peers = { apache: { runs, discarded: [0.2, 0.3] } }
  const disturbed = { ...madeUpWorkload('produce-1k', cpu, {}), peers }
  expect(pageOf(madeUpResults([quiet]), 'x.json', [])).not.toContain('no repeats left')
  expect(pageOf(madeUpResults([quiet, disturbed]), 'x.json', [])).toContain(
    'include such runs:\n  `produce-1k` (up to 12.5%).',
  )
})

test('the page includes every workload', () => {
  for (const { name } of WORKLOADS) {
    const row = { ...cpu, what: `what ${name} costs` }
    const results = madeUpResults([madeUpWorkload(name, row, { samsa: [1] })])
    expect(pageOf(results, 'x.json', []), name).toContain(`| what ${name} costs`)
  }
})

test('the page lists the measurements in which Apache Kafka is ahead', () => {
  const slow = madeUpWorkload('produce-1k', cpu, { samsa: [3], apache: [2] })
  const fast = madeUpWorkload('start', start, { samsa: [10], apache: [1000] })
  const ahead = apacheAhead(pageOf(madeUpResults([fast, slow]), 'x.json', []))
  expect(ahead.match(/^- .*?\)/gm)).toEqual(['- [produce 1 KB: broker CPU](#throughput)'])
})

test('a better ratio of TLS to plaintext is not presented as faster TLS', () => {
  const results = JSON.parse(readFileSync(reportedFile()!, 'utf8'))
  const { rows } = results.workloads.find(({ name }) => name === 'produce-tls')
  const peer = (figures) => ({ runs: [{ figures, steal: 0 }], discarded: [] })
  const peers = {
    samsa: peer({ share: 0.3, mbPerSecond: 200, cpu: 3, cpuPerGb: 2 }),
    apache: peer({ share: 0.6, mbPerSecond: 100, cpu: 1.5, cpuPerGb: 4 }),
  }
  const tls = { ...madeUpWorkload('produce-tls', cpu, {}), rows, peers }
  const page = pageOf(madeUpResults([tls]), 'x.json', [])
  expect(apacheAhead(page)).toContain('Apache Kafka was not ahead')
  expect(apacheAhead(page).match(/^- .* relative to plaintext/gm)).toHaveLength(2)
  expect(page).toMatch(/throughput relative.*Apache Kafka, 2.*\n.*throughput \(MB\/s\).*Samsa, 2/)
  expect(page).toMatch(/CPU relative.*Apache Kafka, 2.*\n.*CPU \(s\/GB\).*Samsa, 2/)
})

test("the published summary has one chart, and at most 30 rows before Apache Kafka's leads", () => {
  const page = readFileSync('docs/performance.md', 'utf8')
  expect(page.match(/!\[/g)).toHaveLength(1)
  expect(page.replace(apacheAhead(page), '').match(/^\| (?!---)/gm).length).toBeLessThanOrEqual(30)
})

test("both pages list all of Apache Kafka's wins, and no tie", () => {
  const runs = [[1, 2.1, 3], [1, 1.5, 3], [1, 2.2, 3], [2.1], [4], [4], [4], [4], [4]]
  const results = madeUpResults(
    runs.map((samsa, i) => madeUpWorkload(WORKLOADS[i]!.name, cpu, { samsa, apache: [2] })),
  )
  const rows = apacheAhead(summaryPageOf(results, [])).match(/(?<=\| Apache Kafka, ).*?(?= \|)/g)
  expect(rows!.toSorted()).toEqual(['1.1×', ...Array(5).fill('2.0×')])
  expect(apacheAhead(pageOf(results, 'x.json', [])).match(/^- /gm)).toHaveLength(6)
})

test.each(['docs/performance.md', 'bench/results/README.md'])('%s has no result twice', (name) => {
  const rows = readFileSync(name, 'utf8').match(/(?<=^\| [^|]*\| )[^|]*\(\S+-\S+\) \|[^|]*/gm)!
  expect(rows.filter((row, i) => rows.indexOf(row) < i)).toEqual([])
})

test('higher throughput counts as better', () => {
  const row = { ...cpu, better: 'more' } as const
  const results = madeUpResults([madeUpWorkload('produce-1k', row, { samsa: [30], apache: [2] })])
  expect(pageOf(results, 'x.json', [])).toContain('| 30.0 | 2.00 | Samsa, 15× |')
})

test.each([
  ['Samsa has the better median', [1, 1, 3], [2, 4, 4]],
  ['Apache Kafka has a much better median', [2, 8, 9], [1, 3, 3]],
  ['the printed ranges touch', [1, 2.001], [2.002, 3]],
])('overlapping runs are a tie in the table and the chart when %s', (_, samsa, apache) => {
  const results = madeUpResults([madeUpWorkload('produce-1k', cpu, { samsa, apache })])
  const page = pageOf(results, 'x.json', [])
  expect(page).toMatch(/^\| produce 1 KB.* \| Tie \|$/m)
  expect(apacheAhead(page)).not.toContain('produce 1 KB')
  expect(picturesOf(results)[0]?.svg).toContain('(tie with Apache Kafka)')
})

test('the page omits the results of an earlier commit', () => {
  const workload = madeUpWorkload('produce-1k', cpu, { samsa: [3], 'samsa-before': [777] })
  const results = {
    ...madeUpResults([workload]),
    before: { hash: 'abcdef', version: '1.1.0', isDirty: false },
  }
  expect(pageOf(results, 'x.json', [])).not.toMatch(/abcdef|777/)
})

test('each published row in which Apache Kafka is ahead links to a profile', () => {
  const lines = apacheAhead(readFileSync('bench/results/README.md', 'utf8')).split('\n')
  const missed = lines.filter((line) => line.startsWith('- '))
  const headings = readFileSync('bench/README.md', 'utf8')
    .match(/(?<=^### ).*/gm)
    .map((heading) => heading.toLowerCase().replaceAll(' ', '-'))
  for (const line of missed) expect(headings, line).toContain(/README\.md#([\w-]+)/.exec(line)?.[1])
})

test('a chart has axes, a legend and labels, and is well-formed SVG', () => {
  const values = { samsa: [100], apache: [2000] }
  const memory = madeUpWorkload('memory', { ...start, figure: 'after' }, values)
  const curve = [
    [0, 50],
    [2.5, 120],
  ] as const
  const peers = {
    samsa: { runs: [{ figures: {}, steal: 0, curves: { resident: curve } }], discarded: [] },
  }
  const results = madeUpResults([madeUpWorkload('start', start, values), { ...memory, peers }])
  const pictures = picturesOf(results)
  expect(pictures.map(({ name }) => name)).toEqual(['start', 'memory'])
  const [bars, line] = pictures.map(({ svg }) => svg)
  expect(bars).toContain('>100 ms<')
  expect(line).toContain('Seconds since the first record')
  expect(line).toMatch(/<polyline [^>]*points="[\d.]+,[\d.]+ [\d.]+,[\d.]+"/)
  for (const svg of [bars!, line!]) {
    expect(svg).not.toMatch(/NaN|undefined|Infinity/)
    const opened = [...svg.matchAll(/<(\w+)[^>]*[^/]>/g)].map((match) => match[1])
    const closed = [...svg.matchAll(/<\/(\w+)>/g)].map((match) => match[1])
    expect(count(opened)).toEqual(count(closed))
  }
})

test('a goal is a ratio to Apache Kafka, and is not judged without both brokers', () => {
  const row = { ...cpu, goal: { ratioAtMost: 0.5, ratioAtLeast: 0.1 } }
  const judge = (samsa: number, apache: number) =>
    isGoalMet(madeUpWorkload('w', row, { samsa: [samsa], apache: [apache] }), row)
  expect([judge(9, 20), judge(1, 30), judge(9, 10)]).toEqual([true, false, false])
  expect(isGoalMet(madeUpWorkload('w', row, { apache: [1] }), row)).toBeUndefined()
  expect(isGoalMet(madeUpWorkload('w', row, { samsa: [1] }), row)).toBeUndefined()
  expect(goalText(row)).toBe('<= 0.5 x, >= 0.1 x')
  expect(goalText(start)).toBe('<= 1/25')
})

test('the table of a quick run shows ratios, but no goals', () => {
  const text = tableLines(madeUpWorkload('w', cpu, { samsa: [2], apache: [1] }), 'quick').join('\n')
  expect(text).toContain('2.00 x')
  expect(text).not.toMatch(/goal|<=|met/i)
})

test('the printed table includes every measured peer', () => {
  const work = madeUpWorkload('w', cpu, { samsa: [2], apache: [1], mock: [4] })
  const text = tableLines(work, 'full').join('\n')
  expect(text).toContain('2.00 x')
  expect(text).toContain('NOT MET')
  expect(text).toContain('mock 4.00')
})

test('formats numbers with three significant digits, and ratios in a readable form', () => {
  expect([1234567, 123.4, 12.34, 1.234, 0.1234].map((value) => number(value))).toEqual([
    '1,234,567',
    '123',
    '12.3',
    '1.23',
    '0.123',
  ])
  expect([number(1234.5678, 2), number(999.9, 0)]).toEqual(['1,234.57', '1,000'])
  expect([ratio(0.04), ratio(0.15), ratio(0.5), ratio(3)]).toEqual([
    '1/25',
    '1/6.7',
    '0.50 x',
    '3.00 x',
  ])
})

function count(names: readonly (string | undefined)[]): Record<string, number> {
  const counts: Record<string, number> = {}
  for (const name of names) counts[name ?? ''] = (counts[name ?? ''] ?? 0) + 1
  return counts
}

function apacheAhead(page: string): string {
  return sectionOf(page, 'Where Apache Kafka is ahead')
}

function sectionOf(page: string, title: string): string {
  return page.split(`## ${title}\n`)[1]!.split('\n## ')[0]!
}

test('the published summary describes one version', () => {
  const versions = readFileSync('docs/performance.md', 'utf8').match(/Samsa \d+\.\d+\.\d+/g)
  expect(new Set(versions).size).toBe(1)
})
