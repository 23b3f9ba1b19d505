// Generates docs/performance.md, the summary of the detailed results. It starts with the waits that
// users feel most: a start, a test file and a reset.
import type { Results } from '../results.ts'
import type { SpringResults } from '../spring/results.ts'
import type { TaskResults } from '../tasks/results.ts'
import { taskSummary } from '../tasks/section.ts'
import { compressedJson } from '../workloads/compressed-json.ts'
import type { Picture } from './charts.ts'
import {
  cellsOf,
  COLUMNS,
  isApacheAhead,
  isTlsRatio,
  labelOf,
  LEGEND,
  type Measured,
  measuredIn,
  NOT_AHEAD,
  verdictOf,
  versionNoteOf,
} from './comparison.ts'
import { markdownTable } from './markdown.ts'
import { SECTIONS } from './sections.ts'
import { cell } from './table.ts'
import { type TestFileResults, testFileSummary } from './test-files.ts'
import { VERSIONS } from './versions.ts'

const DETAILS = '../bench/results/README.md'

/** A row of the detailed results: workload, figure, and a label that is clear out of context. */
type Headline = readonly [string, string, string]

const RESETS: readonly Headline[] = [
  ['suite', 'reset', '10 topics with 1,000 records, and no application'],
  ['suite', 'resetWithApplication', 'An idle kafkajs application'],
]

const MEMORY: readonly Headline[] = [
  ['memory', 'idle', 'Resident memory when idle'],
  ['memory', 'after', 'Resident memory after producing and consuming 1 GB'],
]

const PRODUCING: readonly Headline[] = [
  ['produce-1k', 'mbPerSecond', 'Produce throughput with 1 KB records'],
  ['requests-small', 'requestsPerSecond', 'Small produce requests on 50 connections'],
]

const PORTABLE_AHEAD =
  "Without Samsa's native module, Apache Kafka is ahead as [the table above](#on-macos-and-windows) shows."

const TLS_AHEAD = `Turning on TLS costs Apache Kafka [a smaller share](${DETAILS}#where-apache-kafka-is-ahead) of its plaintext performance.`

interface OtherResults {
  readonly spring?: SpringResults | undefined
  readonly tasks?: TaskResults
  readonly testFiles?: TestFileResults | undefined
}

export function summaryPageOf(
  results: Results,
  pictures: readonly Picture[],
  { spring, tasks = {}, testFiles }: OtherResults = {},
): string {
  const { apacheKafka, cores, isVirtual } = results.machine
  const all = SECTIONS.flatMap((one) => measuredIn(one, results))
  const parts = [
    '# Performance',
    `[\`npm run bench\`](../bench/README.md) ran Samsa and Apache Kafka ${apacheKafka} in turns, with their clients, on ${cores} ${isVirtual ? 'virtual ' : ''}cores
(${processorsOf(all, results).join(' or ')}). The [detailed results](${DETAILS}) have more measurements, and describe the method.`,
    `${LEGEND}\n${VERSIONS}`,
    ...startup(all, results, pictures),
    ...testFileSummary(testFiles),
    ...resets(all, results),
    ...taskSummary(spring, tasks, DETAILS),
    ...comparison('Memory', selected(all, MEMORY), results),
    ...comparison('Producing', selected(all, PRODUCING), results),
    ...withoutNativeModule(all.filter(isPortable), results),
    ...apacheAhead(all, results),
  ]
  return `${parts.join('\n\n')}\n`
}

/** Returns the processors that this page's workloads ran on. A later run may have used another. */
function processorsOf(all: readonly Measured[], results: Results): string[] {
  const shown = [
    ...all.filter((one) => one.workload.name === 'start' || isPortable(one)),
    ...selected(all, [...RESETS, ...MEMORY, ...PRODUCING]),
  ]
  return [...new Set(shown.map(({ workload }) => (workload.later ?? results).machine.cpu))]
}

function startup(
  all: readonly Measured[],
  results: Results,
  pictures: readonly Picture[],
): string[] {
  const chart = pictures.find(({ name }) => name === 'start')
  if (chart === undefined) return []
  const measured = all.filter(({ workload }) => workload.name === 'start')
  return [
    '## Startup',
    `![${chart.says}](../bench/results/charts/${chart.name}.svg)`,
    `\`samsa start\` uses the development profile by default. kfake is the test broker of franz-go. The detailed results have
[the ranges and restart times](${DETAILS}#startup-and-restart).`,
    ...versionNoteOf(measured, results),
  ]
}

function resets(all: readonly Measured[], results: Results): string[] {
  const measured = selected(all, RESETS)
  if (measured.length === 0) return []
  const rows = measured.map(({ workload, row }) => [
    row.what,
    cell(workload, row, row.side ?? 'samsa'),
  ])
  return [
    '## Resets',
    markdownTable(['State before `reset()`', 'Time (ms)'], rows),
    `With an application that uses another client, a reset usually [waits at least 250 ms](reference/fixture.md#skip-the-wait-after-a-passed-test)
for it to finish. See the [times for each client](../bench/results/add-ons.md#resets).`,
    ...versionNoteOf(measured, results),
  ]
}

function comparison(title: string, measured: readonly Measured[], results: Results): string[] {
  if (measured.length === 0) return []
  const table = markdownTable(COLUMNS, measured.map(cellsOf))
  return [`## ${title}`, table, ...versionNoteOf(measured, results)]
}

function selected(all: readonly Measured[], headlines: readonly Headline[]): Measured[] {
  return headlines.flatMap(([name, figure, what]) => {
    const found = all.find(({ workload, row }) => workload.name === name && row.figure === figure)
    return found === undefined ? [] : [{ ...found, row: { ...found.row, what } }]
  })
}

/** Whether the section on macOS and Windows has this row. */
function isPortable({ workload, row }: Measured): boolean {
  return row.side === 'samsa-portable' && compressedJson.every(({ name }) => name !== workload.name)
}

function withoutNativeModule(portable: readonly Measured[], results: Results): string[] {
  const isConsuming = ({ workload }: Measured) => Number(workload.name.startsWith('consume'))
  const measured = portable.toSorted((one, other) => isConsuming(other) - isConsuming(one))
  if (measured.length === 0) return []
  const peers = ['samsa', 'samsa-portable', 'apache'] as const
  const rows = measured.map((one) => [
    labelOf(one.row).replace(', no module', ''),
    ...peers.map((peer) => cell(one.workload, one.row, peer)),
    verdictOf(one),
  ])
  const columns = ['Samsa with the module', 'Samsa without it', 'Apache Kafka']
  return [
    '## On macOS and Windows',
    `The results above use Samsa's optional [native module](decisions/0012-native-module.md), which exists only for Linux. It sends fetched
records with \`sendfile\`, whereas Samsa otherwise copies them through its own memory. These workloads with 1 KB records
also ran without the module, as on macOS and Windows. They ran on Linux, so they are only an estimate for those systems.`,
    markdownTable(['Measurement', ...columns, 'Better result without the module'], rows),
    `The module also [saves CPU time when producing](decisions/0012-native-module.md#consequences) uncompressed records.
[Compressed batches](${DETAILS}#compressed-json) use the same decoders with and without it.`,
    ...versionNoteOf(measured, results),
  ]
}

/**
 * Refers to the leads that an earlier table has, and lists the others. A ratio of TLS to plaintext
 * does not show which broker is faster, so it is not in the table.
 */
function apacheAhead(all: readonly Measured[], results: Results): string[] {
  const leads = all.filter(isApacheAhead)
  const others = leads.filter((one) => !isTlsRatio(one) && !isPortable(one))
  const sentences = [
    ...(leads.every(isTlsRatio) ? [NOT_AHEAD] : []),
    ...(leads.some(isPortable) ? [PORTABLE_AHEAD] : []),
    ...(leads.some(isTlsRatio) ? [TLS_AHEAD] : []),
  ]
  return [
    '## Where Apache Kafka is ahead',
    ...(sentences.length === 0 ? [] : [sentences.join('\n')]),
    ...(others.length === 0 ? [] : [markdownTable(COLUMNS, others.map(cellsOf))]),
    ...versionNoteOf(others, results),
    `Samsa handles all requests on one thread, whereas Apache Kafka uses many. These results therefore do not predict how the
brokers compare on a larger server.`,
  ]
}
