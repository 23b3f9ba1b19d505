// Lists the records, topics and schemas that a test or a set-up has added to a cluster.
import type { TopicLayout } from '../../broker/controller/restore.ts'
import { isInternalTopic } from '../../broker/handlers/metadata/internal-topics.ts'
import { formatTopicPartition } from '../../client/topic-partition.ts'
import { FIXTURE_CLIENT_ID, isInternalClient } from '../../telemetry/own-clients.ts'
import { imageOf, runningInternals, type StartedCluster } from '../brokers/started.ts'
import type { Journal, Write } from '../clients/journal.ts'
import { layoutsOf } from './declared-topics.ts'

/** The records that were added to one topic. */
export interface AddedRecords {
  readonly count: number
  /** Whether neither a consumer nor the fixture has received the last of them. */
  readonly isUnread: boolean
  /** Whether the last of them may be the application's response to other added records. */
  readonly isOutput: boolean
  /** Whether the fixture, and so the author of the test, has written the last of them. */
  readonly isOwn: boolean
}

export interface Additions {
  /** By topic. */
  readonly records: ReadonlyMap<string, AddedRecords>
  readonly topics: ReadonlyMap<string, TopicLayout>
  readonly subjects: readonly string[]
}

export const NO_ADDITIONS: Additions = { records: new Map(), topics: new Map(), subjects: [] }

/** The contents of a cluster at one moment. It holds no metadata image, which would retain more. */
export class Baseline {
  readonly #started: StartedCluster
  readonly #lastWrite: Write | undefined
  readonly #topicIds: ReadonlySet<string>
  readonly #subjects: ReadonlySet<string>

  constructor(started: StartedCluster) {
    this.#started = started
    this.#lastWrite = started.instruments.traffic.journal.writes.at(-1)
    this.#topicIds = new Set(topicIdsOf(started).values())
    this.#subjects = new Set(started.registry?.subjects())
  }

  /** Returns the successful writes of the fixture and the application since that moment. */
  writes(): Write[] {
    const { writes } = this.#started.instruments.traffic.journal
    const first = this.#lastWrite === undefined ? 0 : writes.lastIndexOf(this.#lastWrite) + 1
    return writes.slice(first).filter(isStoredByUser)
  }

  /** `reads` has the time at which the fixture last read each topic. */
  additions(reads: ReadonlyMap<string, number>): Additions {
    const started = this.#started
    const created = [...topicIdsOf(started)].flatMap(([name, id]) =>
      this.#topicIds.has(id) || isInternalTopic(name) ? [] : name,
    )
    return {
      records: recordsIn(this.writes(), started.instruments.traffic.journal, reads),
      topics: created.length === 0 ? new Map() : layoutsOf(imageOf(started), created),
      subjects: started.registry?.subjects().filter((name) => !this.#subjects.has(name)) ?? [],
    }
  }
}

export function mergedAdditions(earlier: Additions, later: Additions): Additions {
  return {
    records: new Map([...earlier.records, ...later.records]),
    topics: new Map([...earlier.topics, ...later.topics]),
    subjects: [...new Set([...earlier.subjects, ...later.subjects])],
  }
}

export function isStoredByUser({ error, clientId }: Write): boolean {
  return error === undefined && !isInternalClient(clientId)
}

function topicIdsOf(started: StartedCluster): Map<string, string> {
  const topics = runningInternals(started)[0]?.metadata.image().topicsByName ?? []
  return new Map(Array.from(topics, ([name, { id }]) => [name, id]))
}

function recordsIn(
  writes: readonly Write[],
  journal: Journal,
  reads: ReadonlyMap<string, number>,
): Map<string, AddedRecords> {
  if (writes.length === 0) return new Map()
  const found = new Map<string, { count: number; last: Write }>()
  for (const write of writes)
    found.set(write.topic, {
      count: write.count + (found.get(write.topic)?.count ?? 0),
      last: write,
    })
  const reached = new Map<string, number>()
  for (const { reader, to } of journal.deliveries) {
    const { topic, index: partition } = reader.partition
    const key = formatTopicPartition({ topic, partition })
    reached.set(key, Math.max(to, reached.get(key) ?? 0))
  }
  const isRead = (write: Write): boolean =>
    (reads.get(write.topic) ?? -Infinity) >= write.at ||
    (reached.get(formatTopicPartition(write)) ?? 0) > write.offset ||
    journal.mqttTopics.has(write.topic)
  const firstDeliveryAt = journal.deliveries.find(({ at }) => at >= writes[0]!.at)?.at ?? Infinity
  return new Map(
    Array.from(found, ([topic, { count, last }]) => {
      const isOwn = last.clientId === FIXTURE_CLIENT_ID
      const isOutput = !isOwn && last.at > firstDeliveryAt
      return [topic, { count, isUnread: !isRead(last), isOwn, isOutput }]
    }),
  )
}
