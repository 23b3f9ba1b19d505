// Generates docs/performance.md, the summary of the detailed results.
import type { Results } from '../results.ts'
import type { SpringResults } from '../spring/results.ts'
import type { TaskResults } from '../tasks/results.ts'
import { taskSummary } from '../tasks/section.ts'
import type { Picture } from './charts.ts'
import {
  cellsOf,
  COLUMNS,
  isTlsRatio,
  ledByApache,
  LEGEND,
  type Measured,
  measuredIn,
  withAbsolute,
} from './comparison.ts'
import { markdownTable } from './markdown.ts'
import { SECTIONS } from './sections.ts'

const DETAILS = '../bench/results/README.md'
/** With five tasks, five headlines and three header rows, the page has at most 20 rows. */
const MAX_APACHE_ROWS = 7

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
    '## Where Apache Kafka is ahead',
    `Samsa handles all requests on one thread, whereas Apache Kafka uses many. These results therefore do not predict how the
brokers compare on a larger server.`,
    ...apacheAhead(all),
  ]
  return `${parts.join('\n\n')}\n`
}

/** Lists Apache Kafka's clear wins, and then as many of the ties that it leads as fit. */
function apacheAhead(all: readonly Measured[]): string[] {
  const { wins, ties } = ledByApache(all)
  const led = [wins, ties].flatMap((rows) =>
    rows.toSorted((a, b) => Number(isTlsRatio(a)) - Number(isTlsRatio(b))),
  )
  if (led.length === 0) return ['Apache Kafka did not have the better median in any measurement.']
  const shown = led.filter(
    (_, i) => cellsWithAbsolutes(led.slice(0, i + 1)).length <= MAX_APACHE_ROWS,
  )
  const omitted = led.length - shown.length
  const rest = `Apache Kafka also had the better median in [${omitted} of the other measurements](${DETAILS}#where-apache-kafka-is-ahead).`
  return [markdownTable(COLUMNS, cellsWithAbsolutes(shown)), ...(omitted === 0 ? [] : [rest])]
}

function cellsWithAbsolutes(measured: readonly Measured[]): string[][] {
  const unique = new Map(measured.flatMap(withAbsolute).map((one) => [one.row, one]))
  return [...unique.values()].map(cellsOf)
}
