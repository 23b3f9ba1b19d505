// Builds a timeline from recorded events. It gives each client a lane, and links the writes,
// deliveries and transactions of each record.
import type { ShownEvent, ShownRecord, Timeline, TransactionOutcome } from './document.ts'
import type { RecordContent, TraceEvent } from './events.ts'
import { shownPayload } from './payload.ts'

export interface TimelineSource {
  readonly label?: string | undefined
  readonly isLive?: boolean | undefined
  /** The events of each cluster, in any order. */
  readonly clusters: readonly (readonly TraceEvent[])[]
  /** The number of events that were dropped because of the limits. */
  readonly omitted: number
}

type Draft<Type> = { -readonly [Field in keyof Type]: Type[Field] }

interface PartitionLog {
  readonly id: number
  readonly byOffset: Map<number, number>
  /** The offsets whose writes have been seen. */
  readonly written: Set<number>
  /** The content at each offset. A truncated or recreated log uses its offsets again. */
  readonly contents: Map<number, RecordContent>
  /** The records that were written with acks=0, whose offsets only a delivery can tell. */
  readonly unplaced: Map<string, number[]>
}

interface OpenTransaction {
  readonly records: Draft<ShownRecord>[]
  readonly commits: Draft<ShownEvent>[]
}

export function buildTimeline({ label, isLive, clusters }: TimelineSource): Timeline {
  const ordered = clusters
    .flatMap((events, cluster) => events.map((event) => ({ event, cluster })))
    .sort((a, b) => a.event.time - b.event.time)
  const startedAt = Math.floor(ordered[0]?.event.time ?? 0)
  const lanes = new Map([['', 0]])
  const names = [isLive ? 'Broker' : 'Test']
  const shared = { records: [], logCount: 0 }
  const linkers = clusters.map(() => new Linker(shared))
  const events = ordered.map(({ event, cluster }) => {
    const { time, content, client, ...fields } = event
    const key = client === undefined ? '' : `${cluster} ${client}`
    if (!lanes.has(key)) {
      const suffix = clusters.length > 1 ? ` (cluster ${cluster + 1})` : ''
      lanes.set(key, names.push((client || '(no client ID)') + suffix) - 1)
    }
    const shown = { ...fields, at: Math.floor(time) - startedAt, lane: lanes.get(key)! }
    linkers[cluster]!.link(shown, content)
    return shown
  })
  return { label, isLive, startedAt, lanes: names, events, records: shared.records }
}

/** Follows the partitions and transactions of one cluster through its events. */
class Linker {
  readonly #shared: { readonly records: Draft<ShownRecord>[]; logCount: number }
  readonly #logs = new Map<string, Map<number, PartitionLog>>()
  readonly #transactions = new Map<string, OpenTransaction>()
  readonly #repetitions = new Map<string, number>()

  constructor(shared: { readonly records: Draft<ShownRecord>[]; logCount: number }) {
    this.#shared = shared
  }

  link(event: Draft<ShownEvent>, content: RecordContent | undefined): void {
    const { kind, topic, partition, offset, transaction, outcome } = event
    if (kind === 'reset') this.#logs.clear()
    if (outcome === 'deleted') for (const name of event.topics ?? []) this.#logs.delete(name)
    if (kind === 'gap') this.#forgetTransactions()
    if (kind === 'transaction') this.#endTransaction(event)
    if (topic === undefined || partition === undefined) return
    const log = this.#logOf(topic, partition)
    if (content !== undefined) {
      if (offset !== undefined) forgetReplacedRecord(log, offset, content)
      event.record =
        kind === 'write'
          ? this.#linkWrite(event, log, content)
          : this.#linkReceive(event, log, content)
      event.topic = event.partition = event.offset = undefined
    } else if (kind === 'commit' || kind === 'acknowledge') {
      event.log = log.id
      if (transaction === undefined || event.error !== undefined) return
      event.outcome = 'open'
      this.#transactionOf(transaction).commits.push(event)
    } else if (offset !== undefined) event.record = log.byOffset.get(offset)
  }

  #linkWrite(event: Draft<ShownEvent>, log: PartitionLog, content: RecordContent): number {
    const { offset, error, transaction, lane } = event
    if (offset !== undefined && log.written.has(offset)) {
      event.kind = 'retry'
      return log.byOffset.get(offset)!
    }
    const index = this.#add(event, log, content)
    if (error !== undefined) return index
    if (offset === undefined) {
      const key = `${content.timestamp} ${identityOf(content)}`
      const waiting = log.unplaced.get(key) ?? []
      log.unplaced.set(key, waiting)
      waiting.push(index)
    } else log.written.add(offset)
    // Repeating a record of an aborted transaction is correct, so only plain writes are counted.
    if (transaction === undefined) {
      event.nth = this.#countRepetition(`write ${log.id} ${lane} ${identityOf(content)}`)
    } else {
      const record = this.#shared.records[index]!
      record.transaction = 'open'
      this.#transactionOf(transaction).records.push(record)
    }
    return index
  }

  #linkReceive(event: Draft<ShownEvent>, log: PartitionLog, content: RecordContent): number {
    const offset = event.offset!
    let index = log.byOffset.get(offset)
    if (index === undefined) {
      index = log.unplaced.get(`${content.timestamp} ${identityOf(content)}`)?.shift()
      index ??= this.#add(event, log, content)
      this.#shared.records[index]!.offset = offset
      log.byOffset.set(offset, index)
    }
    const reader = event.group === undefined ? `lane ${event.lane}` : `group ${event.group}`
    event.nth = this.#countRepetition(`${index} ${reader}`)
    return index
  }

  #add(event: ShownEvent, log: PartitionLog, content: RecordContent): number {
    const { topic = '', partition = 0, offset } = event
    const { timestamp, key, value, headers, headerCount } = content
    const { records } = this.#shared
    if (offset !== undefined) log.byOffset.set(offset, records.length)
    records.push({
      topic,
      partition,
      offset,
      log: log.id,
      timestamp,
      key: shownPayload(key),
      value: shownPayload(value),
      headers:
        headerCount === 0 ? undefined : headers.map(([name, one]) => [name, shownPayload(one)]),
      omittedHeaders: headerCount - headers.length || undefined,
    })
    return records.length - 1
  }

  #countRepetition(key: string): number | undefined {
    const count = (this.#repetitions.get(key) ?? 0) + 1
    this.#repetitions.set(key, count)
    return count > 1 ? count : undefined
  }

  /** A new producer with the same transactional ID aborts the open transaction. */
  #endTransaction(event: Draft<ShownEvent>): void {
    const { transaction = '', outcome } = event
    const result: TransactionOutcome = outcome === 'committed' ? outcome : 'aborted'
    const { records, commits } = this.#transactionOf(transaction)
    if (outcome === undefined && records.length + commits.length > 0) {
      event.outcome = 'aborted'
      event.cause = 'a producer initialized the same transactional ID'
      event.text = `${event.text}, which aborted its open transaction`
    }
    for (const record of records) record.transaction = result
    for (const commit of commits) commit.outcome = result
    this.#transactions.delete(transaction)
  }

  /** The open transactions may end during a pause, so their outcome stays unknown. */
  #forgetTransactions(): void {
    for (const { records, commits } of this.#transactions.values()) {
      for (const record of records) record.transaction = undefined
      for (const commit of commits) commit.outcome = 'outcome unknown'
    }
    this.#transactions.clear()
  }

  #transactionOf(id: string): OpenTransaction {
    const open = this.#transactions.get(id) ?? { records: [], commits: [] }
    this.#transactions.set(id, open)
    return open
  }

  #logOf(topic: string, partition: number): PartitionLog {
    const logs = this.#logs.get(topic) ?? new Map<number, PartitionLog>()
    this.#logs.set(topic, logs)
    if (!logs.has(partition)) {
      const id = this.#shared.logCount++
      const offsets = { byOffset: new Map(), written: new Set<number>(), contents: new Map() }
      logs.set(partition, { id, ...offsets, unplaced: new Map() })
    }
    return logs.get(partition)!
  }
}

/** Forgets the earlier record at this offset, if it was another one. */
function forgetReplacedRecord(log: PartitionLog, offset: number, content: RecordContent): void {
  const known = log.contents.get(offset)
  log.contents.set(offset, content)
  if (known === undefined || identityOf(known) === identityOf(content)) return
  log.byOffset.delete(offset)
  log.written.delete(offset)
}

function identityOf({ key, value }: RecordContent): string {
  return `${key?.size} ${value?.size} ${key?.bytes}${value?.bytes}`
}
