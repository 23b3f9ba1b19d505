// The hazard 'malformed' inserts a copy of a topic's first JSON record with half of its value, and
// watches whether each group commits past it. Other formats are skipped, because half of a text or
// of a binary value may still be valid.
import type { DecodedRecord } from '../../../protocol/records/index.ts'
import type { ArrivedRequest } from '../../broker/handlers/interceptor.ts'
import type { Behavior, HazardContext, ReplyChange } from './behavior.ts'
import { type Commit, Commits } from './commits.ts'
import type { OpenEvent } from './hazard-log.ts'
import { canInsertBefore, hideFromExempt, insertBefore, PRODUCER_IDS } from './insertions.ts'
import type { PartitionRead } from './partition-read.ts'
import type { PartitionWrite } from './partition-write.ts'

interface Insertion {
  readonly partition: number
  readonly offset: number
  /** By group. The key is undefined for consumers without a group. */
  readonly events: Map<string | undefined, OpenEvent>
}

export class Malformed implements Behavior {
  readonly #context: HazardContext
  /** By topic. */
  readonly #insertions = new Map<string, Insertion>()
  readonly #commits = new Commits((commit) => this.#committed(commit))

  constructor(context: HazardContext) {
    this.#context = context
  }

  write(write: PartitionWrite): void {
    const context = this.#context
    const { topic, partition } = write
    if (this.#insertions.has(topic) || !canInsertBefore(write, context, 'malformed')) return
    const record = write.records().find(hasJsonValue)
    if (record === undefined) {
      const message = `A batch for ${topic} had no JSON object or array that Samsa could truncate.`
      return void context.skip({ reason: 'not-json', topic, message })
    }
    if (!context.hasRoom(this.#insertions)) return
    const offset = write.source.target.log.logEndOffset
    const whole = Buffer.from(Buffer.from(record.value!).toString().trim())
    insertBefore(write, { ...record, value: whole.subarray(0, whole.length >> 1) }, 'malformed')
    this.#insertions.set(topic, { partition, offset, events: new Map() })
  }

  filter(read: PartitionRead): void {
    hideFromExempt(read, this.#context, 'malformed')
  }

  served(read: PartitionRead): void {
    const context = this.#context
    const { topic, partition, clientId, source } = read
    const insertion = this.#insertions.get(topic)
    if (insertion?.partition !== partition || !context.selectsReader(read)) return
    if (source.shareGroup !== undefined) {
      return context.skipShareGroup(source.shareGroup, 'which has no commits')
    }
    const { offset, events } = insertion
    // A consumer that starts at the end has missed the record, so the next write gets another.
    if (source.fetchOffset > offset && events.size === 0) this.#insertions.delete(topic)
    const isDelivered = read
      .batches()
      .some((batch) => batch.producerId === PRODUCER_IDS.malformed && batch.baseOffset === offset)
    if (!isDelivered) return
    const groups = context.cluster.readerGroups.groupsOf(read)
    for (const group of groups.length > 0 ? groups : [undefined]) {
      if (events.has(group) || !context.hasRoom(events)) continue
      const about = { topic, partition, offset, clientId }
      if (group === undefined) events.set(group, context.fire({ ...about, outcome: 'undecided' }))
      else if (context.selectsGroup(group)) {
        events.set(group, context.fire({ ...about, group, outcome: 'not-committed' }))
      }
    }
  }

  request(arrived: ArrivedRequest): ReplyChange | undefined {
    return this.#commits.observe(arrived)
  }

  #committed({ group, topic, partition, offset }: Commit): void {
    const event = this.#insertions.get(topic)?.events.get(group)
    if (event?.partition !== partition || event.outcome === 'got-past') return
    // A consumer that crashes on the record may still auto-commit it while it closes.
    if (offset > event.offset) event.outcome = offset > event.offset + 1 ? 'got-past' : 'undecided'
  }
}

function hasJsonValue({ value }: DecodedRecord): boolean {
  try {
    const parsed: unknown = value && JSON.parse(Buffer.from(value).toString())
    return typeof parsed === 'object' && parsed !== null
  } catch {
    return false
  }
}
