// Generates the figures of the README, which is also the site's home page. They are those that a new
// user gets, with the default profile.
import { type Results, summaryOf } from '../results.ts'
import type { PeerName } from '../workload.ts'
import { markdownTable } from './markdown.ts'
import { number } from './numbers.ts'

/** The bold sentence of the first paragraph. */
const HEADLINE = /\*\*Its first start [^*]+\*\*/
const NUMBERS = /(?<=^## Numbers\n\n).*?(?=\n\n## )/ms
const BROKERS = ['samsa-development', 'apache', 'apache-small'] as const

/** Returns the README with its headline and its section "Numbers" replaced. */
export function withFigures(readme: string, results: Results): string {
  if (!HEADLINE.test(readme) || !NUMBERS.test(readme)) {
    throw new Error('README.md needs a bold sentence "Its first start ..." and a section "Numbers"')
  }
  const [samsa, apache] = medians(results, 'start', 'firstMs', BROKERS).map(seconds)
  return readme
    .replace(HEADLINE, () => `**Its first start takes ${samsa}, and Apache Kafka's ${apache}.**`)
    .replace(NUMBERS, () => `${table(results)}\n\n${method(results)}`)
}

function table(results: Results): string {
  const start = (figure: string) => medians(results, 'start', figure, BROKERS).map(seconds)
  const memory = (figure: string) =>
    medians(results, 'memory', figure, BROKERS).map((megabytes) => `${number(megabytes, 0)} MB`)
  const apache = `Apache Kafka ${results.machine.apacheKafka}`
  return markdownTable(
    ['Measurement', 'Samsa', apache, 'Apache Kafka, tuned, 128 MB heap'],
    [
      ['First start, until a record is acknowledged', ...start('firstMs')],
      ['Repeated start', ...start('ms')],
      ['Memory when idle', ...memory('idle')],
      ['Memory after producing and consuming 1 GB', ...memory('after')],
    ],
  )
}

function method(results: Results): string {
  const { machine, commit } = results
  const spring = medians(results, 'spring', 'repeatedMs', ['samsa', 'apache']).map(seconds)
  return [
    ...(spring.length === 0
      ? []
      : [
          `A repeated run of ten Spring Boot tests takes ${spring[0]} on Samsa, and ${spring[1]} with \`@EmbeddedKafka\`, including each broker's start.`,
        ]),
    `All figures are medians for Samsa ${commit.version} on Node ${parseInt(machine.node)}, with ${machine.cores} cores (${machine.cpu}). In the table, Apache Kafka runs on`,
    `Java ${parseInt(machine.java)} with a class data archive, as its Docker image has, and by default a 1 GB heap. [Performance](docs/performance.md) has`,
    'the method, the brokers that start faster, and the tasks in which other programs are ahead.',
  ].join('\n')
}

/** Returns no values if the run did not include the workload. */
function medians(
  { workloads }: Results,
  name: string,
  figure: string,
  peers: readonly PeerName[],
): number[] {
  const workload = workloads.find((one) => one.name === name)
  if (workload === undefined) return []
  return peers.map((peer) => summaryOf(workload, { figure }, peer)!.median)
}

function seconds(ms: number): string {
  return `${number(ms / 1000, ms < 1000 ? 2 : 1)} s`
}
