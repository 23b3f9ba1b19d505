// Writes docs/performance.md: the machine, the tables, where Apache Kafka is better, the method. Every
// figure comes from the results file; no sentence here contains one.
import { FULL_WARM_UP } from '../method/run.ts'
import { goalText, isGoalMet, ratioOf, rowsOf, summaryOf } from '../results.ts'
import type { Results, StoredWorkload } from '../results.ts'
import { PEERS, type PeerName, type Row } from '../workload.ts'
import { nameOf, type Picture } from './charts.ts'
import { number, ratio } from './numbers.ts'
import { cell } from './table.ts'

const OTHERS: readonly PeerName[] = ['samsa-before', 'sink', 'mock', 'kfake']

/** Headings of bench/README.md that say where the time of a workload goes. */
const PROFILES: Readonly<Record<string, string>> = {
  start: 'start',
  suite: 'a-suite-of-tests',
  'kill-small': 'restart',
  'kill-2000': 'restart',
  'kill-gigabyte': 'restart',
  memory: 'memory',
  'requests-small': 'small-requests',
  'requests-single': 'small-requests',
  'group-leave': 'groups',
  'produce-lz4': 'producing-with-lz4',
  'consume-1': 'consuming',
  'consume-4': 'consuming',
  'consume-16': 'consuming',
  'produce-tls': 'tls',
  'consume-tls': 'tls',
  'old-cached': 'beside-old-records',
  'old-on-disk': 'beside-old-records',
  'replicated-50': 'three-nodes',
  replicated: 'three-nodes',
}

interface Section {
  readonly title: string
  readonly workloads: readonly string[]
  readonly pictures: readonly string[]
}

const SECTIONS: readonly Section[] = [
  {
    title: 'Start and restart',
    workloads: ['start', 'suite', 'kill-small', 'kill-2000', 'kill-gigabyte'],
    pictures: ['start'],
  },
  { title: 'Memory', workloads: ['memory'], pictures: ['memory'] },
  {
    title: 'Small requests and transactions',
    workloads: ['requests-small', 'requests-single', 'transactions', 'group-leave', 'group-idle'],
    pictures: ['cpu-per-request'],
  },
  {
    title: 'Throughput',
    workloads: [
      'produce-first',
      'produce-1k',
      'produce-lz4',
      'consume-1',
      'consume-4',
      'consume-16',
      'produce-tls',
      'consume-tls',
    ],
    pictures: ['cpu-per-gb'],
  },
  { title: 'Beside old records', workloads: ['old-cached', 'old-on-disk'], pictures: [] },
  { title: 'Three nodes', workloads: ['replicated-50', 'replicated'], pictures: [] },
]

export function pageOf(results: Results, file: string, pictures: readonly Picture[]): string {
  const known = new Map(pictures.map((picture) => [picture.name, picture]))
  const parts = [head(results, file), ...SECTIONS.flatMap((one) => section(one, results, known))]
  return `${[...parts, ...worse(results), method(results)].join('\n\n')}\n`
}

function head({ machine, commit, before, date, form, workloads }: Results, file: string): string {
  const earlier = before === undefined ? '' : `*before*: Samsa at commit ${before.hash}. `
  return `# Performance

Samsa beside Apache Kafka ${machine.apacheKafka}, measured alternately on one machine. \`npm run bench\` writes this page from
[its results](../${file}), which contain every run.

| | |
| --- | --- |
| Machine | ${machine.cpu}, ${machine.cores} cores, ${machine.memoryGb} GB, ${machine.isVirtual ? 'virtual' : 'not virtual'} |
| System | ${machine.system}, Linux ${machine.kernel} |
| Samsa | commit ${commit.hash}${commit.isDirty ? ' with changes' : ''}, Node ${machine.node} |
| Apache Kafka | ${machine.apacheKafka}, Java ${machine.java}, heap and options of its own start script |
| Client | librdkafka ${machine.librdkafka}; raw frames where no client is named |
| Run | ${[`${date.slice(0, 10)}, ${form} form`, ...laterRuns(workloads)].join('; ')} |

| column | meaning |
| --- | --- |
| Samsa, Apache Kafka | the median, with the smallest and largest counted run in brackets |
| ratio | Samsa's median divided by Apache Kafka's |
| goal | the value that Samsa aims for |
| others | ${earlier}*sink*: a program in C that only receives, checks and writes, as the limit of this machine. *mock*: the mock broker of librdkafka. *kfake*: that of franz-go. Both keep records in memory or drop them |

Compare CPU per GB and per request first. Megabytes per second also depend on the CPU that the client leaves.`
}

/** When, of what and where other workloads were measured than those of the run itself. */
function laterRuns(workloads: readonly StoredWorkload[]): string[] {
  const runs = new Map<string, string[]>()
  for (const { name, later } of workloads) {
    if (later === undefined) continue
    const { date, commit, machine } = later
    const run = `${date.slice(0, 10)}, commit ${commit.hash}, ${machine.cpu}`
    runs.set(run, [...(runs.get(run) ?? []), `\`${name}\``])
  }
  return Array.from(runs, ([run, names]) => `${names.join(', ')}: ${run}`)
}

function section(
  { title, workloads, pictures }: Section,
  results: Results,
  known: ReadonlyMap<string, Picture>,
): string[] {
  const found = workloads.flatMap((name) => results.workloads.filter((one) => one.name === name))
  if (found.length === 0) return []
  const shown = pictures.flatMap((name) => {
    const picture = known.get(name)
    return picture === undefined ? [] : [`![${picture.says}](performance/${name}.svg)`]
  })
  return [`## ${title}`, table(found), ...shown]
}

function table(workloads: readonly StoredWorkload[]): string {
  const lines = [
    '| | Samsa | Apache Kafka | ratio | goal | others |',
    '| --- | --- | --- | --- | --- | --- |',
  ]
  for (const workload of workloads) {
    for (const row of rowsOf(workload)) lines.push(tableRow(workload, row))
  }
  return lines.join('\n')
}

function tableRow(workload: StoredWorkload, row: Row): string {
  const found = ratioOf(workload, row)
  // A variant of Samsa stands under a row that has the others already.
  const others = (row.side ?? 'samsa') === mainSideOf(workload) ? OTHERS : []
  const beside = others.flatMap((peer) => {
    const summary = summaryOf(workload, row, peer)
    const name = peer.replace('samsa-', '')
    return summary === undefined ? [] : [`${name} ${number(summary.median, row.digits)}`]
  })
  const isMet = isGoalMet(workload, row)
  const verdict = isMet === undefined ? '' : isMet ? ': met' : `: **not met**${why(workload)}`
  const cells = [
    `${row.what}, ${row.unit}`,
    cell(workload, row, row.side ?? 'samsa'),
    cell(workload, row, 'apache'),
    found === undefined ? '' : ratio(found),
    `${goalText(row)}${verdict}`,
    beside.join(', '),
  ]
  return `| ${cells.join(' | ')} |`
}

function mainSideOf({ rows }: StoredWorkload): PeerName {
  return rows[0]?.side ?? 'samsa'
}

function why({ name }: StoredWorkload): string {
  return name in PROFILES ? ` ([why](../bench/README.md#${PROFILES[name]}))` : ''
}

function worse({ workloads, before }: Results): string[] {
  const list = (peer: PeerName): string => {
    const lines = workloads.flatMap((one) => one.rows.flatMap((row) => worseLine(one, row, peer)))
    return lines.length === 0 ? 'In no row of this run.' : lines.join('\n')
  }
  const apache = ['## Where Apache Kafka is better', list('apache')]
  if (before === undefined) return apache
  return [
    ...apache,
    `## Where commit ${before.hash} is better`,
    "Rows in which each of its runs was better than today's median.",
    list('samsa-before'),
  ]
}

/** No line where Samsa is not worse than `peer`. */
function worseLine(workload: StoredWorkload, row: Row, peer: PeerName): string[] {
  const ours = summaryOf(workload, row, row.side ?? 'samsa')
  const theirs = summaryOf(workload, row, peer)
  if (ours === undefined || theirs === undefined || /load/.test(row.figure)) return []
  // The earlier commit has none of the variants.
  if (peer !== 'apache' && row.side !== undefined) return []
  const isLess = row.better === 'less'
  const bound = peer === 'apache' ? theirs.median : isLess ? theirs.max : theirs.min
  if (isLess ? ours.median <= bound : ours.median >= bound) return []
  const [mine, other] = [ours, theirs].map(({ median }) => number(median, row.digits))
  const share = ratio(ours.median / theirs.median)
  return [`- ${row.what}: ${mine} against ${other} ${row.unit} (${share})${why(workload)}.`]
}

function method({ workloads, form }: Results): string {
  const peers = PEERS.filter((peer) => workloads.some((one) => one.peers[peer] !== undefined))
  const discarded = workloads.reduce((sum, one) => sum + discardedOf(one), 0)
  return `## How it was measured

- Programs: ${peers.map(nameOf).join('; ')}.
- Warm programs run for the whole time and take turns in a changing order. SIGSTOP suspends the others meanwhile.
- ${warmUpText(form)}
- Before each counted run: \`sync\`, then a file of twice the run's bytes is written and deleted. Otherwise a virtual
  machine that returns freed memory to its host measures the host.
- Each run has new topics with the same settings on both sides. Both validate every record, and neither syncs its log
  unless a row says so.
- CPU is that of all threads of the broker, from /proc. Runs that lost more than 4 % to the hypervisor were repeated:
  ${discarded} here.
- Samsa runs with \`samsa.profile=kafka\` (Apache Kafka's defaults) unless a row says otherwise.
${groupsText(workloads)}- The load generator is compiled. If its CPU (*load CPU*) is near the broker's, the client is the limit.

\`npm run bench -- --list\` lists the workloads, \`--workload NAME\` runs one. [Profiles](../bench/README.md#profiles) say
where the time goes.`
}

function groupsText(workloads: readonly StoredWorkload[]): string {
  if (!workloads.some(({ name }) => name.startsWith('group-'))) return ''
  return `- Groups: members of the consumer protocol (KIP-848) on a topic of 100 partitions. Each says every 5 s, as the broker
  asks, that it is there, evenly spread; they read nothing. A group is stable when all have the same epoch and each
  partition has a member: that takes a heartbeat of everybody.
`
}

function warmUpText(form: Results['form']): string {
  if (form === 'quick') return 'Quick form: each program was warm for a few seconds only.'
  const { first, later, bytes } = FULL_WARM_UP
  return `Warm-up: ${first} s and ${bytes / 1e9} GB of the same workload (small requests: ${first} s). Workloads that share most of their code
  with an earlier one: ${later} s.`
}

function discardedOf(workload: StoredWorkload): number {
  return Object.values(workload.peers).reduce((sum, { discarded }) => sum + discarded.length, 0)
}
