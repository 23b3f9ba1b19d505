// The modes of `samsa consume` that poll a consumer: reading as a group member, and following a set
// of partitions that may grow.
import { errors } from '../../../protocol/errors.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { startingOffsets } from '../../client/readers/consume.ts'
import {
  Consumer,
  type ConsumerOptions,
  groupTypeOf,
  hasCode,
  isRetriableError,
  type StartingPoint,
  type TopicPartition,
} from '../../client/index.ts'
import { byLeader } from '../../client/connection/leaders.ts'
import { printedCommand } from '../../client/printed-command.ts'
import {
  eachPartition,
  formatTopicPartition,
  numbersByTopic,
} from '../../client/topic-partition.ts'
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { withProgramName } from '../shared/hints.ts'
import { findGroup } from '../../client/admin/groups.ts'
import { currentTopics, METADATA_MAX_AGE_MS, type ConsumeRun } from './selection.ts'
import type { SelectedTopic } from './selection.ts'
import { findStartOffsets, isStartingPoint } from './start.ts'

const POLL_MS = 250
const AUTO_COMMIT_INTERVAL_MS = 1000
/**
 * A message is printed if joining the group takes longer than this. A new group normally waits for
 * group.initial.rebalance.delay.ms, which is 3 seconds by default in Apache Kafka.
 */
const SLOW_JOIN_MS = 5000

/** Follows the topics without a group. New topics and partitions are read from the beginning. */
export async function followTopics(
  reading: ConsumeRun,
  topics: readonly SelectedTopic[],
): Promise<void> {
  const { context, client, printer, selection, committed, signal } = reading
  const consumer = new Consumer({ ...consumerOptions(reading), reset: () => 'earliest' })
  try {
    consumer.assign(eachPartition(topics))
    for (const selected of topics) {
      const { topic, start } = selected
      let { partitions } = selected
      if (isStartingPoint(start)) {
        // The consumer looks up the start of an offline partition when that has a leader again.
        const offline = byLeader(await client.topic(topic), partitions).get(-1) ?? []
        for (const partition of offline) consumer.seek({ topic, partition }, start)
        partitions = partitions.filter((partition) => !offline.includes(partition))
      }
      const query = { topic, partitions, start, committed, signal }
      const offsets = selected.offsets ?? (await findStartOffsets(context, client, query))
      for (const [partition, offset] of offsets) consumer.seek({ topic, partition }, offset)
    }
    let refreshAt = client.clock.monotonic() + METADATA_MAX_AGE_MS
    while (printer.left > 0 && !signal.aborted) {
      await printNext(reading, consumer)
      if (client.clock.monotonic() < refreshAt) continue
      const current = await currentTopics(client, selection).catch((error: unknown) => {
        // Ignore a retriable error here, because the consumer already reports outages.
        if (isRetriableError(error)) return []
        throw error
      })
      // Nothing is unassigned, because a broker with outdated metadata may omit a topic.
      const all = [...consumer.assignment(), ...eachPartition(current)]
      consumer.assign([...new Map(all.map((one) => [formatTopicPartition(one), one])).values()])
      refreshAt = client.clock.monotonic() + METADATA_MAX_AGE_MS
    }
  } finally {
    await consumer.close()
  }
}

/** Reads as a member of the group, and commits the offsets of the records that were printed. */
export async function readInGroup(
  reading: ConsumeRun,
  topics: readonly SelectedTopic[],
  groupId: string,
): Promise<void> {
  const { context, client, printer, selection } = reading
  await checkGroupType(reading, groupId)
  const starts = new Map<string, StartingPoint>()
  for (const selected of topics) {
    if (!isStartingPoint(selected.start)) continue
    for (const partition of eachPartition([selected]))
      starts.set(formatTopicPartition(partition), selected.start)
  }
  const options = consumerOptions(reading)
  const progress: Progress = { outage: undefined, ends: undefined }
  const consumer = new Consumer({
    ...options,
    groupId,
    reset: (partition) => starts.get(formatTopicPartition(partition)) ?? 'earliest',
    autoCommitIntervalMs: AUTO_COMMIT_INTERVAL_MS,
    onRetriableError: (error) => {
      progress.outage ??= { error, since: client.clock.monotonic() }
      options.onRetriableError?.(error)
    },
  })
  const slowJoin = client.clock.at(client.clock.monotonic() + SLOW_JOIN_MS, () =>
    context.error(`Waiting for group ${groupId} to rebalance.\n`),
  )
  consumer.subscribe(selection.matches ?? selection.names, {
    async assigned(added) {
      slowJoin.cancel()
      progress.outage = undefined
      if (consumer.assignment().length === 0) {
        context.error(
          `Group ${groupId} has assigned no partitions to this consumer, so it will receive no ` +
            'records until a rebalance assigns some.\n',
        )
      } else if (reading.start === 'latest') {
        const topics = selection.names.flatMap((name) => ['--topic', name])
        const reset = printedCommand(
          client.target,
          'groups',
          'reset',
          groupId,
          ...topics,
          '--to-earliest',
        )
        printer.explainSilence(
          `Waiting for new records in ${selection.names.join(', ')}. To read existing records, ` +
            `stop this command and run '${withProgramName(reset, context.program)}'.`,
        )
      }
      if (!reading.follow) await addEndOffsets(reading, added, (progress.ends ??= new Map()))
    },
  })
  try {
    await printAssigned(reading, consumer, progress)
    await commit(consumer, groupId)
  } catch (error) {
    if (!hasCode(error, errors.INCONSISTENT_GROUP_PROTOCOL)) throw error
    throw new StartFailure(
      `Cannot join group ${groupId}: its members use a different protocol or do not support ` +
        'the range assignor. Stop them first, or use another group.',
    )
  } finally {
    slowJoin.cancel()
    await consumer.close()
  }
}

interface Progress {
  /** The first error since the consumer last made progress or received an assignment. */
  outage: { readonly error: Error; readonly since: number } | undefined
  /**
   * The offsets at which to stop, by partition name. Undefined until the first assignment, and
   * always undefined if `follow` is set.
   */
  ends: Map<string, number> | undefined
}

async function checkGroupType({ client }: ConsumeRun, groupId: string): Promise<void> {
  const listing = await findGroup(client, groupId).catch((error: unknown) => {
    // Old brokers list groups only with a cluster permission, which joining does not require.
    if (hasCode(error, errors.CLUSTER_AUTHORIZATION_FAILED)) return undefined
    throw error
  })
  const type = groupTypeOf(listing?.groupType ?? '')
  if (type !== 'share' && type !== 'streams') return
  throw new StartFailure(
    `Cannot join ${groupId}: it is a ${type} group, and --group requires a consumer group.`,
  )
}

async function addEndOffsets(
  { client, committed }: ConsumeRun,
  added: readonly TopicPartition[],
  ends: Map<string, number>,
): Promise<void> {
  for (const [topic, partitions] of numbersByTopic(added)) {
    const offsets = await startingOffsets(client, topic, partitions, { from: 'latest', committed })
    for (const [partition, end] of offsets)
      ends.set(formatTopicPartition({ topic, partition }), end)
  }
}

async function printAssigned(
  reading: ConsumeRun,
  consumer: Consumer,
  progress: Progress,
): Promise<void> {
  const { client, printer, follow, signal } = reading
  while (printer.left > 0 && !signal.aborted) {
    if (await printNext(reading, consumer)) progress.outage = undefined
    if (follow) continue
    const { outage, ends } = progress
    if (ends !== undefined && (await isAtEnd(consumer, ends))) return
    if (outage && client.clock.monotonic() - outage.since > client.requestTimeoutMs) {
      throw outage.error
    }
  }
}

async function isAtEnd(consumer: Consumer, ends: ReadonlyMap<string, number>): Promise<boolean> {
  for (const partition of consumer.assignment()) {
    if ((await consumer.position(partition)) < ends.get(formatTopicPartition(partition))!)
      return false
  }
  return consumer.isSettled()
}

/** Commits explicitly, because a failed automatic commit would go unnoticed. */
async function commit(consumer: Consumer, groupId: string): Promise<void> {
  try {
    await consumer.commit()
  } catch (error) {
    throw new StartFailure(
      `Cannot commit the offsets of group ${groupId}: ${(error as Error).message}. The ` +
        'group may receive the most recently printed records again.',
      EXIT_FAILURE,
      error,
    )
  }
}

/** Polls once and prints the records. Returns whether any position has moved. */
async function printNext(reading: ConsumeRun, consumer: Consumer): Promise<boolean> {
  const { context, printer, signal } = reading
  const polled = await consumer.poll({
    timeoutMs: POLL_MS,
    maxRecords: printer.maxPollRecords,
    asViews: true,
    signal,
  })
  let printed = 0
  try {
    for (const { topic, records } of polled) {
      await printer.print(topic, records)
      printed++
    }
  } finally {
    // Rewind, so that records that were not printed are not committed.
    for (const one of polled.slice(printed)) consumer.seek(one, one.fromOffset)
  }
  await context.flushed()
  return polled.length > 0
}

function consumerOptions({ context, client, committed }: ConsumeRun): ConsumerOptions {
  return {
    client,
    codecs: new Codecs(),
    onlyCommitted: committed,
    metadataMaxAgeMs: METADATA_MAX_AGE_MS,
    onRetriableError: ({ message }) => context.error(`Cannot read: ${message}. Retrying.\n`),
  }
}
