// Generates docs/performance.md, the summary of the detailed results.
import { type Results, summaryOf } from '../results.ts'
import type { SpringResults } from '../spring/results.ts'
import type { TaskResults } from '../tasks/results.ts'
import { taskSummary } from '../tasks/section.ts'
import { JSON_BATCH_KB, JSON_CODECS, jsonWorkloadName } from '../workloads/compressed-json.ts'
import type { Picture } from './charts.ts'
import {
  cellsOf,
  COLUMNS,
  isTlsRatio,
  LEGEND,
  type Measured,
  measuredIn,
  NOT_AHEAD,
  wonByApache,
} from './comparison.ts'
import { markdownTable } from './markdown.ts'
import { SECTIONS } from './sections.ts'

const DETAILS = '../bench/results/README.md'
/** With five tasks, five headlines, two batch sizes and four header rows, the page has at most 20 rows. */
const MAX_APACHE_ROWS = 4

/** The rows of the summary table: workload, figure, and a label that is clear out of context. */
const HEADLINES = [
  ['memory', 'idle', 'Resident memory when idle'],
  ['memory', 'after', 'Resident memory after producing and consuming 1 GB'],
  ['produce-1k', 'mbPerSecond', 'Produce throughput with 1 KB records'],
  ['consume-1', 'mbPerSecond', 'Consume throughput with 1 KB records'],
  ['requests-small', 'requestsPerSecond', 'Small produce requests on 50 connections'],
] as const

export function summaryPageOf(
  results: Results,
  pictures: readonly Picture[],
  { spring, tasks = {} }: { spring?: SpringResults | undefined; tasks?: TaskResults } = {},
): string {
  const { apacheKafka, cores, cpu, isVirtual } = results.machine
  const all = SECTIONS.flatMap((one) => measuredIn(one, results))
  const headlines = HEADLINES.flatMap(([name, figure, what]) => {
    const found = all.find(({ workload, row }) => workload.name === name && row.figure === figure)
    return found === undefined ? [] : [cellsOf({ ...found, row: { ...found.row, what } })]
  })
  const parts = [
    '# Performance',
    ...pictures
      .filter(({ name }) => name === 'start')
      .map(({ name, says }) => `![${says}](../bench/results/charts/${name}.svg)`),
    `[\`npm run bench\`](../bench/README.md) ran Samsa and Apache Kafka ${apacheKafka} in turns, with their clients, on ${cores} ${isVirtual ? 'virtual ' : ''}cores
(${cpu}). The [detailed results](${DETAILS}) have every measurement and its method.`,
    ...taskSummary(results, spring, tasks, DETAILS),
    '## Under load',
    LEGEND,
    markdownTable(COLUMNS, headlines),
    ...withoutNativeModule(all),
    '## Where Apache Kafka is ahead',
    `Samsa handles all requests on one thread, whereas Apache Kafka uses many. These results therefore do not predict how the
brokers compare on a larger server.`,
    ...apacheAhead(all),
  ]
  return `${parts.join('\n\n')}\n`
}

function withoutNativeModule(all: readonly Measured[]): string[] {
  const portable = all.filter(({ row }) => row.side === 'samsa-portable')
  if (portable.length === 0) return []
  const ratioOf = (name: string): string => {
    const found = portable.find(({ workload }) => workload.name === name)
    const [own, apache] = (['samsa-portable', 'apache'] as const).map(
      (peer) => found && summaryOf(found.workload, found.row, peer),
    )
    return own && apache ? (own.median / apache.median).toFixed(2) : ''
  }
  const rows = JSON_BATCH_KB.map((kilobytes) =>
    [`${kilobytes} KB`].concat(
      JSON_CODECS.map((codec) => ratioOf(jsonWorkloadName(codec, kilobytes))),
    ),
  )
  return [
    '## On macOS and Windows',
    `The results above use Samsa's optional native module, which exists only for Linux. Without it, validating records and large fetches
need more CPU time. This table shows what to expect for [producing compressed JSON](${DETAILS}#compressed-json): Samsa's CPU
time without the module, divided by Apache Kafka's. It was measured on Linux, and lower is better.`,
    markdownTable(['Batch size', ...JSON_CODECS], rows),
  ]
}

/**
 * Lists as many of Apache Kafka's clear wins as fit. A ratio of TLS to plaintext does not show
 * which broker is faster, so only the detailed results have it.
 */
function apacheAhead(all: readonly Measured[]): string[] {
  const wins = wonByApache(all)
  const shown = wins.filter((one) => !isTlsRatio(one)).slice(0, MAX_APACHE_ROWS)
  const omitted = wins.filter((one) => !shown.includes(one))
  const link = `${DETAILS}#where-apache-kafka-is-ahead`
  const rest = omitted.every(isTlsRatio)
    ? `Turning on TLS costs Apache Kafka [a smaller share](${link}) of its plaintext performance.`
    : `Apache Kafka was also ahead in [${omitted.length} of the other measurements](${link}).`
  return [
    shown.length === 0 ? NOT_AHEAD : markdownTable(COLUMNS, shown.map(cellsOf)),
    ...(omitted.length === 0 ? [] : [rest]),
  ]
}
