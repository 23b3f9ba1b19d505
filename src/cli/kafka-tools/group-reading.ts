// Consumes records for the console consumer and the consumer performance test, configured by the
// Java consumer's properties.
//
// In a group, the console consumer and kafka-consumer-perf-test.sh commit all assigned partitions
// at startup, every three seconds and on exit, and reconnect after a broker's restart.
import { randomUuid } from '../../../base/uuid.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import type { GroupMemberOptions } from '../../client/consumer/group-member.ts'
import {
  type Client,
  type ConsumedRecord,
  Consumer,
  type ConsumerOptions,
  LATEST,
  listOffsets,
  NoOffset,
  type PolledPartition,
  type StartingPoint,
  type TopicPartition,
  type Topics,
} from '../../client/index.ts'
import { durationMs } from '../../../base/duration.ts'
import type { CommandContext } from '../shared/context.ts'
import { ToolFailure, ToolError } from './options.ts'

const AUTO_COMMIT_INTERVAL_MS = 3000
/** The interval at which metadata is refreshed to find new topics and partitions. */
const METADATA_MAX_AGE_MS = 15_000

/** The client properties that both consumer tools read. */
export const CONSUMER_PROPERTIES = [
  'client.id',
  'group.protocol',
  'group.remote.assignor',
  'enable.auto.commit',
  'isolation.level',
] as const

export interface ConsumerSettings {
  /** Returns the starting point from auto.offset.reset, or undefined for `none`. */
  readonly reset: () => StartingPoint | undefined
  /** The value of enable.auto.commit. */
  readonly commits: boolean
  readonly onlyCommitted: boolean
  readonly protocol: 'classic' | 'consumer'
  /** The server-side assignor for the consumer protocol: `uniform` or `range`. */
  readonly assignor: string | undefined
  readonly consumer?: Partial<ConsumerOptions>
  readonly member?: GroupMemberOptions
}

/**
 * Parses consumer properties, with the same defaults as the Java client. Throws ToolFailure for an
 * invalid value.
 */
export function consumerSettings(
  { clock }: CommandContext,
  properties: ReadonlyMap<string, string>,
): ConsumerSettings {
  const get = (name: string, fallback: string): string => properties.get(name)?.trim() ?? fallback
  const oneOf = (name: string, allowed: readonly string[], rule: string): string => {
    const text = get(name, allowed[0]!)
    if (allowed.includes(text.toLowerCase())) return text.toLowerCase()
    throw invalid(name, text, rule)
  }
  const levels = ['read_uncommitted', 'read_committed']
  const level = oneOf('isolation.level', levels, `String must be one of: ${levels.join(', ')}`)
  const protocols = 'String must be one of (case insensitive): CONSUMER, CLASSIC'
  const isClassic = oneOf('group.protocol', ['classic', 'consumer'], protocols) === 'classic'
  const truth = 'Expected value to be either true or false'
  return {
    reset: resetOf(get('auto.offset.reset', 'latest'), () => clock.now()),
    commits: oneOf('enable.auto.commit', ['true', 'false'], truth) === 'true',
    onlyCommitted: level === 'read_committed',
    protocol: isClassic ? 'classic' : 'consumer',
    assignor: properties.get('group.remote.assignor'),
  }
}

function resetOf(text: string, now: () => number): ConsumerSettings['reset'] {
  if (text === 'earliest' || text === 'latest') return () => text
  if (text === 'none') return () => undefined
  const ms = durationMs(/^by_duration:(.*)$/.exec(text)?.[1] ?? '')
  if (ms !== undefined) return () => ({ timestamp: Math.max(0, Math.round(now() - ms)) })
  const allowed = 'expected earliest, latest, none or by_duration:PnDTnHnMn.nS'
  throw invalid('auto.offset.reset', text, allowed)
}

function invalid(name: string, text: string, rule: string): ToolFailure {
  return new ToolFailure(`Invalid value ${text} for configuration ${name}: ${rule}`)
}

export interface ReadOptions {
  /** Stops the reading when it is aborted. */
  readonly signal: AbortSignal
  /**
   * Processes records and resolves with the number processed. That number may be less than all of
   * them only if `signal` is aborted.
   */
  readonly take: (records: readonly ConsumedRecord[]) => Promise<number>
}

/**
 * Reads as a group member until the signal is aborted. `topics` is either one topic, which is
 * created automatically if the brokers allow that, or a predicate that selects topics.
 */
export async function readInGroup(
  context: CommandContext,
  client: Client,
  settings: ConsumerSettings,
  reading: ReadOptions & { readonly groupId: string; readonly topics: string | Topics },
): Promise<void> {
  const { groupId, topics } = reading
  const { protocol, assignor, commits, member } = settings
  const options = optionsOf(context, client, settings)
  const unreachable = new AbortController()
  const consumer = new Consumer({
    createsTopics: true,
    ...options,
    onRetriableError: (error) => {
      // An unreachable broker before the first assignment indicates a wrong advertised.listeners
      // rather than an outage, so stop instead of retrying.
      if (client.isMisadvertised(error) && consumer.committer().generationId <= 0)
        unreachable.abort(error)
      else options.onRetriableError?.(error)
    },
    groupId,
    protocol:
      protocol === 'classic'
        ? { ...member, name: protocol }
        : { ...member, name: protocol, memberId: randomUuid(context.random), assignor },
    autoCommitIntervalMs: commits ? AUTO_COMMIT_INTERVAL_MS : undefined,
    uncommitted: ({ message }) =>
      context.error(`WARN The offsets of group ${groupId} were not committed: ${message}.\n`),
  })
  consumer.subscribe(typeof topics === 'string' ? [topics] : topics)
  await read(consumer, {
    ...reading,
    signal: AbortSignal.any([reading.signal, unreachable.signal]),
  })
  unreachable.signal.throwIfAborted()
}

/** Reads one partition without a group, until the signal is aborted. */
export async function readPartition(
  context: CommandContext,
  client: Client,
  settings: ConsumerSettings,
  reading: ReadOptions & TopicPartition & { readonly from: number | StartingPoint },
): Promise<void> {
  const { topic, partition, from } = reading
  // Fail early if the partition does not exist, because a consumer would wait for it.
  await listOffsets(client, topic, [partition], LATEST)
  const consumer = new Consumer(optionsOf(context, client, settings))
  consumer.assign([{ topic, partition }])
  consumer.seek({ topic, partition }, from)
  await read(consumer, reading)
}

function optionsOf(
  { error }: CommandContext,
  client: Client,
  { consumer, reset, onlyCommitted }: ConsumerSettings,
): ConsumerOptions {
  return {
    ...consumer,
    client,
    codecs: new Codecs(),
    reset,
    onlyCommitted,
    metadataMaxAgeMs: METADATA_MAX_AGE_MS,
    onRetriableError: ({ message }) => error(`WARN ${message}. Trying again.\n`),
  }
}

async function read(consumer: Consumer, { signal, take }: ReadOptions): Promise<void> {
  try {
    while (!signal.aborted) {
      const left = await consumer.poll({ timeoutMs: Infinity, signal })
      try {
        await processPolled(left, take)
      } finally {
        // Rewind to the first unprocessed record, so that unprocessed records are not committed.
        for (const one of left) consumer.seek(one, one.fromOffset)
      }
    }
  } catch (failure) {
    if (!(failure instanceof NoOffset)) throw failure
    throw new ToolError(
      'org.apache.kafka.clients.consumer.NoOffsetForPartitionException: Undefined offset with no ' +
        `reset policy for partitions: [${failure.partitions.join(', ')}]`,
    )
  } finally {
    await consumer.close()
  }
}

/**
 * Passes the polled records to `take`, and removes each fully processed entry from `left`. If
 * `take` stops early, the first remaining entry's `fromOffset` is set to its first unprocessed
 * record.
 */
async function processPolled(left: PolledPartition[], take: ReadOptions['take']): Promise<void> {
  for (let first = left[0]; first !== undefined; first = left[0]) {
    const { records } = first
    const count = records.length === 0 ? 0 : await take(records)
    if (count < records.length) {
      left[0] = { ...first, fromOffset: records[count]!.offset }
      return
    }
    left.shift()
  }
}
