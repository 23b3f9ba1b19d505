// Finds out which records of `samsa produce` the topic would reject.
import { errors } from '../../../protocol/errors.ts'
import type { CompressionType } from '../../../protocol/records/index.ts'
import { innerArrayAdvice } from '../../addons/record-files/inner-array.ts'
import { type TopicLimits, violationOf } from '../../addons/seed/topic-limits.ts'
import { brokerConfigOf } from '../../addons/seed/broker-config.ts'
import { type Client, ClientError, KafkaError, type ProducerRecord } from '../../client/index.ts'
import { describeTopicConfigs } from '../../client/admin/configs.ts'
import { PeerError } from '../../net/peer.ts'

export const KEY_ADVICE =
  'A compacted topic needs keys. Set them with --key, --key-field or --key-separator.'
export const TIMESTAMP_ADVICE =
  "Correct the timestamp, or raise the topic's message.timestamp.after.max.ms or " +
  'message.timestamp.before.max.ms.'

/** The topic's keys, with the broker's keys that give their defaults. */
const KEYS = {
  'max.message.bytes': 'message.max.bytes',
  'cleanup.policy': 'log.cleanup.policy',
  'message.timestamp.type': 'log.message.timestamp.type',
  'message.timestamp.after.max.ms': 'log.message.timestamp.after.max.ms',
  'message.timestamp.before.max.ms': 'log.message.timestamp.before.max.ms',
} as const

type Key = keyof typeof KEYS | 'partitions'
type Setting = (key: Key) => string | number | null | undefined

export function sizeAdvice(value: Uint8Array | null): string {
  return `The record exceeds the topic's max.message.bytes${innerArrayAdvice(value)}.`
}

/** Returns the limits that the topic has or would get. */
export async function topicLimitsOf(
  client: Client,
  topic: string,
  compression: CompressionType,
): Promise<TopicLimits> {
  const setting = await settingsOf(client, topic)
  const limit = (key: Key, applies: boolean): number =>
    applies ? Number(setting(key) ?? Infinity) : Infinity
  const keepsTimes = setting('message.timestamp.type') !== 'LogAppendTime'
  return {
    // The limit applies after compression.
    maxBatchBytes: limit('max.message.bytes', compression === 'none'),
    partitions: limit('partitions', true),
    isCompacted: String(setting('cleanup.policy')).includes('compact'),
    maxFutureMs: limit('message.timestamp.after.max.ms', keepsTimes),
    maxPastMs: limit('message.timestamp.before.max.ms', keepsTimes),
  }
}

/** Returns the reason if the topic would reject the record. */
export function refusalOf(
  record: ProducerRecord,
  limits: TopicLimits,
  nowMs: number,
): string | undefined {
  const { timestamp } = record
  const violation = violationOf(record, limits, nowMs - timestamp)
  if (violation === undefined) return undefined
  if (violation === 'key') return `The record has no key. ${KEY_ADVICE}`
  if (violation === 'size') return sizeAdvice(record.value)
  if (violation === 'partition') {
    return (
      `The topic has no partition ${record.partition}. Add partitions to it, ` +
      'or pass --partition auto to partition by key.'
    )
  }
  return `The timestamp ${timestamp} is too far in the ${violation}. ${TIMESTAMP_ADVICE}`
}

async function settingsOf(client: Client, topic: string): Promise<Setting> {
  try {
    const [found] = await describeTopicConfigs(client, [topic], Object.keys(KEYS))
    if (found!.errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION) {
      const defaults = await brokerConfigOf(client, [...Object.values(KEYS), 'num.partitions'])
      return (key) => defaults.get(key === 'partitions' ? 'num.partitions' : KEYS[key])
    }
    const partitions = (await client.metadata([topic])).topics[0]?.partitions.length || undefined
    return (key) =>
      key === 'partitions' ? partitions : found!.configs.find(({ name }) => name === key)?.value
  } catch (error) {
    // The producer waits for an unavailable broker and reports it, and needs no right to describe.
    if ([PeerError, ClientError, KafkaError].some((kind) => error instanceof kind))
      return () => undefined
    throw error
  }
}
