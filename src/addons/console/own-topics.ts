// The topics in which a broker, an add-on or a streams application stores its state, and what is
// lost with their records. The broker marks only Kafka's own three as internal.
import { isChangelogTopic, isRepartitionTopic } from '../../../protocol/streams-topics.ts'

const LOSSES: ReadonlyMap<string, string> = new Map([
  ['__consumer_offsets', 'the committed offsets of all consumer groups'],
  ['__transaction_state', 'the state of all transactions'],
  ['__share_group_state', 'the progress of all share groups'],
  ['_schemas', 'all schemas of the schema registry, without which records cannot be decoded'],
  ['__mqtt_sessions', 'the persistent sessions of MQTT clients, with their subscriptions'],
  ['__mqtt_bridges', 'the routes that each MQTT bridge has applied'],
  ['mqtt-retained', 'all retained MQTT messages'],
])

/** Only their names suggest that these topics belong to an application, so they are not hidden. */
const STREAMS_LOSSES: readonly (readonly [matches: (topic: string) => boolean, loss: string])[] = [
  [isChangelogTopic, 'the contents of a state store, such as its counts and tables'],
  [isRepartitionTopic, 'records that the application has not processed yet'],
]

/** Returns whether the console lists a topic as internal, and omits it from searches and totals. */
export function isInternalTopic(topic: {
  readonly name: string | null
  readonly isInternal: boolean
}): boolean {
  return topic.isInternal || LOSSES.has(topic.name ?? '')
}

/** Says what is lost with the records of a topic. Returns undefined for an ordinary topic. */
export function lossWarning(topic: string): string | undefined {
  const own = LOSSES.get(topic)
  if (own !== undefined) return `${topic} is an internal topic. You will lose ${own}.`
  const loss = STREAMS_LOSSES.find(([matches]) => matches(topic))?.[1]
  return loss && `If a streams application owns ${topic}, you will lose ${loss}.`
}
