// The examples in examples/, and what each of them needs.
import { closestMatch } from '../../../base/nearest.ts'
import { usageFailure } from '../../../base/start-failure.ts'

export interface Example {
  readonly name: string
  readonly summary: string
  /** The programs that the example needs besides Node.js. */
  readonly needs: readonly string[]
  /** The bash script that starts the example. A TypeScript project runs from dist/ instead. */
  readonly script?: string
}

export const EXAMPLES: readonly Example[] = [
  { name: 'smart-meter', summary: 'MQTT meters on a live page', needs: [] },
  { name: 'activity', summary: 'Stream processing for a website', needs: [] },
  { name: 'three-brokers', summary: 'Replication and a killed leader', needs: [] },
  { name: 'reviews', summary: 'A fraud filter, with Avro', needs: [] },
  { name: 'crypto', summary: 'Prices and transactional wallets', needs: [] },
  { name: 'vehicles', summary: 'Telemetry with OAuth and ACLs', needs: [] },
  scriptExample('commit-log', 'A store on a compacted topic'),
  scriptExample('metrics', 'One feed from several services'),
  scriptExample('taxi', "A tutorial's Python programs", 'kafka-python'),
  scriptExample('five-apis', "Each of Kafka's five APIs", 'Java and Maven for Connect'),
  scriptExample('wordcount-java', "Kafka Streams' WordCountDemo", 'Java', 'Maven'),
  scriptExample('flume', 'From a topic into HDFS', 'Java', 'Maven'),
  {
    ...scriptExample('testing', 'Test suites in four languages', 'Python', 'Java', 'Maven', 'Go'),
    script: 'play.sh',
  },
]

function scriptExample(name: string, summary: string, ...needs: string[]): Example {
  return { name, summary, needs: ['bash', ...needs], script: 'run.sh' }
}

/** Throws StartFailure if there is no such example. */
export function exampleNamed(name: string | undefined): Example {
  const found = EXAMPLES.find((one) => one.name === name)
  if (found) return found
  const listHint = "Run 'samsa example' for a list."
  if (name === undefined) throw usageFailure(`Missing the name of an example. ${listHint}`)
  const names = EXAMPLES.map((one) => one.name)
  const near = closestMatch(name, names)
  throw usageFailure(`Unknown example '${name}'. ${near ? `Did you mean ${near}?` : listHint}`)
}
