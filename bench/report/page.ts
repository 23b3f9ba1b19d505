// Generates docs/performance.md. Every measured result on the page comes from one results file.
import { MAX_STEAL } from '../method/run.ts'
import { type Entry, noteOf, type Section, SECTIONS } from '../published.ts'
import type { Results, StoredWorkload } from '../results.ts'
import { CHART, CHART_TITLE } from './chart.ts'
import {
  type ComparedRow,
  compareRows,
  isAboutClient,
  labelOf,
  NAMES,
  waitsOf,
} from './comparison.ts'
import { markdownTable } from './markdown.ts'
import { number, range } from './numbers.ts'

interface Shown {
  readonly workload: StoredWorkload
  readonly rows: readonly ComparedRow[]
}

const LEGEND = `Each result is a median, with the lowest and highest run in parentheses. The verdict names the better median and the ratio.
It is a *tie* if the medians are within a tenth of each other, and otherwise *inconclusive* if the ranges overlap.`

const KIP_974 =
  'https://cwiki.apache.org/confluence/display/KAFKA/KIP-974%3A+Docker+Image+for+GraalVM+based+Native+Kafka+Broker'
const INFOQ = 'https://www.infoq.com/news/2026/03/tansu-stateless-kafka-compatible'

const FASTER_BROKERS = `## Brokers that start faster

kfake, the test broker of franz-go, is [measured above](#startup). Two more brokers were **not measured here**. These are their
authors' figures, from other machines and with other methods:

| Broker | Startup | Memory | Source |
| --- | --- | --- | --- |
| Apache Kafka's native image | About 130 ms, compared with 1,150 to 1,200 ms on the JVM | About 250 MB at most | [KIP-974](${KIP_974}), with the serial collector and no profile-guided optimization |
| Nisshi, formerly Tansu | About 10 ms | About 20 MB | Its author's talk, as [reported by InfoQ](${INFOQ}) in March 2026 |

In return for a slower start than theirs, Samsa needs only Node.js, and gives tests in Node.js, Python and Java a fixture that resets the
broker, injects faults and moves the clock.`

const NOT_MEASURED = `## Not in this run

This short run measured only startup and memory. \`npm run bench -- --publish\` adds test suites, test files, resets, Spring,
producing, consuming and small requests. It also covers tasks in which other programs can be ahead, such as consuming without the
[native module](decisions/0012-native-module.md), schema serialization and loading CSV files.`

export function pageOf(results: Results, file: string): string {
  const [startup, memory, ...others] = SECTIONS.map((one) => section(one, results))
  const parts = [
    '# Performance',
    introduction(results),
    LEGEND,
    ...startup!,
    `![${CHART_TITLE}](../${CHART})`,
    ...memory!,
    FASTER_BROKERS,
    ...(others.flat().length === 0 ? [NOT_MEASURED] : others.flat()),
    method(results, file),
  ]
  return `${parts.join('\n\n')}\n`
}

function introduction({ args, date, commit, machine }: Results): string {
  const changes = commit.isDirty ? ', with uncommitted changes' : ''
  const cores = `${machine.cores} ${machine.isVirtual ? 'virtual ' : ''}cores`
  return `The measurements on this page are from one run of \`npm run bench -- ${args.join(' ')}\` on ${date.slice(0, 10)}. It ran
Samsa ${commit.version} (commit ${commit.hash}${changes}), Apache Kafka ${machine.apacheKafka} and other programs in turns, on ${cores}
(${machine.cpu}). Samsa handles all requests on one thread, whereas Apache Kafka uses many, so the results do not predict how the
brokers compare on a larger server.`
}

function section({ title, entries, text, isByWorkload }: Section, results: Results): string[] {
  const shown = entries.flatMap((entry) => shownOf(entry, results))
  if (shown.length === 0) return []
  const rows = shown.flatMap((one) => one.rows)
  const paragraphs = shown.flatMap(({ workload }) => noteOf(workload.name).split('\n\n'))
  return [
    `## ${title}`,
    isByWorkload === true ? tableByWorkload(shown) : tableByRow(rows),
    ...waitsOf(rows),
    // A paragraph that several notes share comes once, after the last of them.
    ...paragraphs.filter((one, i) => paragraphs.lastIndexOf(one) === i),
    ...(text === undefined ? [] : [text]),
    ...(isByWorkload === true ? [] : versionNote(shown)),
  ]
}

function shownOf({ name, figures }: Entry, { workloads }: Results): Shown[] {
  return workloads
    .filter((one) => one.name === name)
    .map((workload) => ({
      workload,
      rows: compareRows(workload).filter(
        ({ row }) => figures?.includes(row.figure) ?? !isAboutClient(row),
      ),
    }))
}

function tableByRow(rows: readonly ComparedRow[]): string {
  const oursOf = ({ row, ours }: ComparedRow) => [labelOf(row), range(ours, row.digits)]
  if (rows.every(({ comparisons }) => comparisons.length === 0)) {
    return markdownTable(['Measurement', 'Samsa'], rows.map(oursOf))
  }
  const lines = rows.flatMap((one) =>
    one.comparisons.map(({ peer, theirs, verdict }, i) => [
      ...(i === 0 ? oursOf(one) : ['', '']),
      NAMES[peer]!,
      range(theirs, one.row.digits),
      verdict,
    ]),
  )
  return markdownTable(['Measurement', 'Samsa', 'Peer', "Peer's result", 'Verdict'], lines)
}

function tableByWorkload(shown: readonly Shown[]): string {
  const lines = shown.map(({ workload, rows }) => [
    versionsOf(workload).join(', '),
    ...rows.map(({ row, ours }) => range(ours, row.digits)),
  ])
  return markdownTable(['Setup', ...shown[0]!.rows.map(({ row }) => labelOf(row))], lines)
}

function versionNote(shown: readonly Shown[]): string[] {
  const versions = shown.flatMap(({ workload }) => versionsOf(workload))
  if (versions.length === 0) return []
  return [`Measured with ${new Intl.ListFormat('en-GB').format(new Set(versions))}.`]
}

function versionsOf({ versions = {} }: StoredWorkload): string[] {
  return Object.entries(versions).map((entry) => entry.join(' '))
}

function method({ machine, workloads }: Results, file: string): string {
  const peers = workloads.flatMap((one) => Object.values(one.peers))
  const counts = peers.map(({ runs }) => runs.length)
  const discarded = peers.reduce((sum, one) => sum + one.discarded.length, 0)
  const congestion = machine.congestionControl ?? 'unknown'
  return `## Method

The [benchmark's README](../bench/README.md#method) describes the settings, the warm-up and the order of runs, and how to run the workloads
that are not published. [The results file](../${file}) has every counted run.

${markdownTable(
  ['Item', 'Value'],
  [
    [
      'System',
      `${machine.system}, Linux ${machine.kernel}, ${machine.memoryGb} GB, TCP congestion control ${congestion}`,
    ],
    ['Software', `Node.js ${machine.node}, Java ${machine.java}, librdkafka ${machine.librdkafka}`],
    ['Counted runs for each result', `${Math.min(...counts)} to ${Math.max(...counts)}`],
    [
      `Runs repeated because the hypervisor took over ${MAX_STEAL * 100}% of the CPU time`,
      String(discarded),
    ],
    ...disturbedRows(workloads),
  ],
)}`
}

/** Names the workloads that counted a run with too much steal time. */
function disturbedRows(workloads: readonly StoredWorkload[]): string[][] {
  const disturbed = workloads.flatMap(({ name, peers }) => {
    const steals = Object.values(peers).flatMap(({ runs }) => runs.map((run) => run.steal))
    const steal = Math.max(...steals)
    return steal > MAX_STEAL ? [`\`${name}\` (up to ${number(steal * 100, 1)}%)`] : []
  })
  return disturbed.length === 0 ? [] : [['Workloads that counted such a run', disturbed.join(', ')]]
}
