// The hazard 'malformed' inserts a copy of a topic's first JSON record with half of its value, and
// watches whether each group commits past it. Other formats are skipped, because half of a text or
// of a binary value may still be valid.
import type { DecodedRecord } from '../../../protocol/records/index.ts'
import type { ArrivedRequest } from '../../broker/handlers/dispatch/interceptor.ts'
import type { Behavior, HazardContext, ResponseChange } from './behavior.ts'
import { type Commit, Commits } from './commits.ts'
import type { OpenEvent } from './hazard-log.ts'
import { canInsertBefore, hideFromExempt, insertBefore, PRODUCER_IDS } from './insertions.ts'
import type { PartitionRead } from './partition-read.ts'
import type { PartitionWrite } from './partition-write.ts'

interface Insertion {
  /** The position of the latest malformed record. */
  readonly partition: number
  readonly offset: number
  /** Whether a consumer has started after that record. */
  isMissed: boolean
  /** The offset of the first malformed record in each partition. */
  readonly firstOffsets: Map<number, number>
  /** By group. The key is undefined for consumers without a group. */
  readonly events: Map<string | undefined, OpenEvent>
}

export class Malformed implements Behavior {
  readonly #context: HazardContext
  /** By topic. */
  readonly #insertions = new Map<string, Insertion>()
  readonly #commits = new Commits((commit) => this.#onCommit(commit))

  constructor(context: HazardContext) {
    this.#context = context
  }

  write(write: PartitionWrite): void {
    const context = this.#context
    const { topic, partition } = write
    const earlier = this.#insertions.get(topic)
    if (earlier !== undefined && (!earlier.isMissed || earlier.events.size > 0)) return
    if (!canInsertBefore(write, context, 'malformed')) return
    const record = write.records().find(hasJsonValue)
    if (record === undefined) {
      const message = `A batch for ${topic} had no JSON object or array that Samsa could truncate.`
      return void context.skip({ reason: 'not-json', topic, message })
    }
    if (!context.hasRoom(this.#insertions)) return
    const offset = write.source.target.log.logEndOffset
    const whole = Buffer.from(Buffer.from(record.value!).toString().trim())
    insertBefore(write, { ...record, value: whole.subarray(0, whole.length >> 1) }, 'malformed')
    const firstOffsets = earlier?.firstOffsets ?? new Map<number, number>()
    if (!firstOffsets.has(partition)) firstOffsets.set(partition, offset)
    this.#insertions.set(topic, {
      partition,
      offset,
      isMissed: false,
      firstOffsets,
      events: new Map(),
    })
  }

  filter(read: PartitionRead): void {
    hideFromExempt(read, this.#context, 'malformed')
    // The Java consumer auto-commits its whole last poll when it closes, even after a crash. The
    // next record therefore proves progress only if it arrives in a later response.
    const offset = read.source.shareGroup === undefined ? this.#offsetIn(read) : undefined
    if (offset !== undefined) read.truncate(offset + 1)
  }

  served(read: PartitionRead): void {
    const context = this.#context
    const { topic, partition, clientId, source } = read
    const insertion = this.#insertions.get(topic)
    if (insertion?.firstOffsets.has(partition) !== true || !context.selectsReader(read)) return
    if (source.shareGroup !== undefined) {
      return context.skipShareGroup(source.shareGroup, 'which has no commits')
    }
    const { events } = insertion
    // A consumer that starts at the end has missed the record, so the next write gets another.
    insertion.isMissed ||=
      partition === insertion.partition && source.fetchOffset > insertion.offset
    const offset = this.#offsetIn(read)
    if (offset === undefined) return
    const groups = context.cluster.members.groupsOf(read)
    for (const group of groups.length > 0 ? groups : [undefined]) {
      if (events.has(group) || !context.hasRoom(events)) continue
      const about = { topic, partition, offset, clientId }
      if (group === undefined) events.set(group, context.fire({ ...about, outcome: 'undecided' }))
      else if (context.selectsGroup(group)) {
        events.set(group, context.fire({ ...about, group, outcome: 'not-committed' }))
      }
    }
  }

  request(arrived: ArrivedRequest): ResponseChange | undefined {
    return this.#commits.observe(arrived)
  }

  /** Returns the offset of the response's first record that this hazard has inserted. */
  #offsetIn(read: PartitionRead): number | undefined {
    const first = this.#insertions.get(read.topic)?.firstOffsets.get(read.partition)
    if (first === undefined) return undefined
    const inserted = read
      .batches()
      .filter(({ producerId }) => producerId === PRODUCER_IDS.malformed)
    return inserted.find(({ baseOffset }) => baseOffset >= first)?.baseOffset
  }

  #onCommit({ group, topic, partition, offset }: Commit): void {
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
