// Implements --may-repeat: recognizes the copies that a hazard has made the application write, and
// hides them from the tests' own consumers. The log keeps them, and other consumers receive them.
//
// Each repeated input opens a window, in which every output since the input's first delivery may be
// repeated once. The window closes when the group commits the input, because a later test may
// write an identical record.
//
// A copy stays visible if it differs in more than IDs and dates, and may stay visible if it is
// written after its input's commit. If a hidden copy is the last record, the reader can be left
// with lag.
import type { ArrivedRequest } from '../../../broker/handlers/dispatch/interceptor.ts'
import { type Behavior, type ClusterView, MAX_TRACKED, type ResponseChange } from '../behavior.ts'
import { type Commit, Commits, onTransactionEnd } from '../commits.ts'
import type { OpenEvent } from '../hazard-log.ts'
import { type HeldRange, HeldRecords, uncommitted } from '../held-records.ts'
import type { PartitionRead } from '../partition-read.ts'
import type { PartitionWrite } from '../partition-write.ts'
import { matcher, SparedReaders } from '../spared-readers.ts'
import { exactFingerprint, latin1, maskedFingerprint } from '../../records/fingerprint.ts'
import { hideRecords } from './hide-records.ts'
import { varyingParts } from '../../records/masking.ts'
import type { OutputFilter } from './output-log.ts'

/**
 * An asynchronous producer may write its copy just after the commit. The copy still counts for this
 * long, if it uses the original's connection and the group has received nothing new.
 */
const LINGER_MS = 2000
const MAX_WINDOWS = 100

interface Output {
  readonly topic: string
  readonly partition: number
  offset: number
  readonly exact: string
  readonly masked: string
  readonly moment: number
  readonly connection: object
  readonly sequenceId: string | undefined
  readonly transactionalId: string | null
  state: 'written' | 'in-transaction' | 'aborted'
  /** Whether 'lost-ack' has dropped the response, and the producer has not written it again. */
  isUnconfirmed?: boolean
}

interface Window {
  readonly group: string
  /** The moment at which the input was first delivered. */
  readonly since: number
  /** The moment at which the input was delivered again, if it has been. */
  repeatedAt?: number
  readonly input: readonly HeldRange[]
  /** The part of the input that the group has not committed. */
  held: readonly HeldRange[]
  /** The monotonic time at which the group had committed all of the input. */
  committedAt?: number
  /** The copy of each original. */
  readonly copies: Map<Output, Output>
}

export class RepeatedOutput implements Behavior {
  readonly #cluster: ClusterView
  readonly #mayRepeat: (topic: string) => boolean
  readonly #sparesClient: (clientId: string) => boolean
  readonly #sparedReaders: SparedReaders
  readonly #heldRecords: HeldRecords
  readonly #commits = new Commits((commit) => this.#onCommit(commit))
  /** The latest MAX_TRACKED originals. */
  readonly #originals: Output[] = []
  /** The first MAX_TRACKED copies, each with its original. Later copies stay visible. */
  readonly #copies = new Map<Output, Output>()
  /** The IDs and times in the latest inputs. They tell the outputs of similar inputs apart. */
  readonly #inputIds = new Set<string>()
  /** For each connection, the moment of the request whose response 'lost-ack' has dropped. */
  readonly #lostAt = new WeakMap<object, number>()
  #windows: Window[] = []

  constructor(filter: OutputFilter, cluster: ClusterView) {
    this.#cluster = cluster
    this.#mayRepeat = matcher(filter.mayRepeat)
    this.#sparesClient = matcher(filter.spare)
    this.#sparedReaders = new SparedReaders(filter)
    this.#heldRecords = new HeldRecords(cluster)
  }

  hazardFired({ kind, group, topic, partition, offset, time }: OpenEvent): void {
    if (group === undefined) return
    const { moment } = this.#cluster.readers
    if (kind === 'duplicates') {
      const held = [{ group, topic, partition, offset, end: offset + 2, moment, time }]
      this.#open({ group, since: moment, repeatedAt: moment, held })
    } else if (kind === 'redeliver') {
      // The group goes back to its commits, so it also repeats the records before the tried one.
      const held = this.#rangesHeldBy(group)
      const since = held.reduce((first, range) => Math.min(first, range.moment), moment)
      this.#windows = this.#windows.filter(
        (it) => it.group !== group || it.repeatedAt !== undefined,
      )
      this.#open({ group, since, held })
    }
  }

  request(arrived: ArrivedRequest): ResponseChange | undefined {
    const commit = this.#commits.observe(arrived)
    const end = onTransactionEnd(arrived, (id, isCommitted) => {
      for (const output of [...this.#originals, ...this.#copies.keys()]) {
        if (output.state !== 'in-transaction' || output.transactionalId !== id) continue
        output.state = isCommitted ? 'written' : 'aborted'
      }
    })
    return end && commit ? (response) => end(commit(response)) : commit
  }

  write(write: PartitionWrite): void {
    if (write.isInside || write.rejection !== undefined || this.#sparesClient(write.clientId))
      return
    const { connection } = write.source.arrived
    const { moment } = this.#cluster.readers
    const outputs = this.#mayRepeat(write.topic) ? this.#outputsIn(write) : []
    for (const [index, output] of outputs.entries()) {
      const original = this.#copies.size < MAX_TRACKED ? this.#claimOriginal(output) : undefined
      if (original !== undefined) {
        this.#copies.set(output, original)
        write.allowedCopies.add(index)
      } else if (this.#originals.push(output) > MAX_TRACKED) this.#originals.shift()
    }
    const isIdempotent = write.batch()?.hasProducerId === true
    write.onAcknowledged((baseOffset) => {
      for (const [index, output] of outputs.entries()) output.offset = baseOffset + index
      if (write.losesResponse) this.#lostAt.set(connection, moment)
      const lostAt = this.#lostAt.get(connection)
      if (lostAt === undefined || isIdempotent) return
      for (const original of this.#originals) {
        if (original.connection === connection && original.moment >= lostAt)
          original.isUnconfirmed ??= true
      }
    })
  }

  filter(read: PartitionRead): void {
    if (read.isEmpty || read.source.shareGroup !== undefined || !this.#isSpared(read)) return
    hideRecords(read, new Set(this.#copiesIn(read).map(({ offset }) => offset)))
  }

  served(read: PartitionRead): void {
    if (read.isEmpty || this.#isSpared(read)) return
    this.#recordInputIds(read)
    const { moment } = this.#cluster.readers
    for (const group of this.#cluster.members.groupsOf(read)) {
      const { fresh, again } = this.#heldRecords.deliver(group, read)
      this.#reopenIfRepeated(group, read)
      if (fresh > 0) {
        this.#windows = this.#windows.filter(
          (it) => it.group !== group || it.held.length > 0 || it.repeatedAt === undefined,
        )
      }
      for (const window of this.#windows) {
        if (window.group === group && again > 0) window.repeatedAt ??= moment
      }
      // A copy is a repeated input for the next stage of a pipeline.
      for (const copy of this.#copiesIn(read)) {
        const since = this.#copies.get(copy)!.moment
        this.#open({ group, since, repeatedAt: moment, held: this.#rangesHeldBy(group) })
      }
    }
  }

  /** kafka-go retries its commit after it rejoins, and then fetches the committed record again. */
  #reopenIfRepeated(group: string, read: PartitionRead): void {
    for (const window of this.#windows) {
      if (window.group !== group || window.repeatedAt !== undefined || window.held.length > 0)
        continue
      window.held = window.input.filter(
        ({ topic, partition, end }) =>
          topic === read.topic && partition === read.partition && read.source.fetchOffset < end,
      )
      if (window.held.length === 0) continue
      window.repeatedAt = this.#cluster.readers.moment
      delete window.committedAt
    }
  }

  #outputsIn(write: PartitionWrite): Output[] {
    const { topic, partition, source } = write
    const isTransactional = write.batch()?.isTransactional === true
    if (!isTransactional && !write.willBeAppended()) return []
    const { connection, request } = source.arrived
    const sequenceId = write.sequenceId()
    // A retry, as after CONCURRENT_TRANSACTIONS, takes the place of its earlier attempt.
    for (const earlier of isTransactional ? [...this.#originals, ...this.#copies.keys()] : []) {
      if (earlier.sequenceId === sequenceId) earlier.state = 'aborted'
    }
    return write.records().map((record, index) => ({
      topic,
      partition,
      // A waiting Fetch can be answered before the producer, so the offset is predicted.
      offset: source.target.log.logEndOffset + index,
      exact: exactFingerprint(record),
      masked: maskedFingerprint(record, this.#inputIds),
      moment: this.#cluster.readers.moment,
      connection,
      sequenceId,
      transactionalId: request.transactionalId,
      state: isTransactional ? 'in-transaction' : 'written',
    }))
  }

  /** Returns the record of which `output` is an allowed copy, and uses up that allowance. */
  #claimOriginal(output: Output): Output | undefined {
    const { topic, exact, masked, connection } = output
    const equal = this.#originals.filter(
      (original) =>
        (original.exact === exact || original.masked === masked) &&
        original.topic === topic &&
        original.state === 'written',
    )
    const retried = equal.find(
      (one) => one.isUnconfirmed === true && one.exact === exact && one.connection !== connection,
    )
    if (retried !== undefined) {
      retried.isUnconfirmed = false
      return retried
    }
    for (const window of this.#windows) {
      const original = equal.find((one) => this.#allowsCopy(window, one, output))
      if (original === undefined) continue
      window.copies.set(original, output)
      return original
    }
    return undefined
  }

  #allowsCopy(
    { since, repeatedAt, committedAt, copies }: Window,
    original: Output,
    copy: Output,
  ): boolean {
    if (repeatedAt === undefined || original.moment <= since) return false
    if ((copies.get(original)?.state ?? 'aborted') !== 'aborted') return false
    if (committedAt !== undefined) {
      const isLate = this.#cluster.now() - committedAt > LINGER_MS
      if (isLate || original.connection !== copy.connection) return false
    }
    if (original.moment <= repeatedAt) return true
    // The input may have arrived twice before the application wrote its first output.
    return original === this.#originals.find((it) => it.topic === copy.topic && it.moment > since)
  }

  #onCommit(commit: Commit): void {
    this.#heldRecords.commit(commit)
    for (const window of this.#windows) {
      window.held = uncommitted(window.held, commit)
      if (window.held.length === 0) window.committedAt ??= this.#cluster.now()
    }
  }

  #open(window: Omit<Window, 'copies' | 'input'>): void {
    if (this.#windows.push({ ...window, input: window.held, copies: new Map() }) > MAX_WINDOWS)
      this.#windows.shift()
  }

  #rangesHeldBy(group: string): HeldRange[] {
    return this.#heldRecords.all().filter((range) => range.group === group)
  }

  #copiesIn(read: PartitionRead): Output[] {
    const copies = [...this.#copies.keys()].filter(
      ({ topic, partition }) => topic === read.topic && partition === read.partition,
    )
    if (copies.length === 0) return []
    const records = new Map(read.visibleRecords().map((record) => [record.offset, record]))
    return copies.filter(
      ({ offset, exact }) =>
        records.has(offset) && exactFingerprint(records.get(offset)!) === exact,
    )
  }

  #recordInputIds(read: PartitionRead): void {
    for (const bytes of read.visibleRecords().flatMap(({ key, value }) => [key, value])) {
      for (const id of bytes === null ? [] : varyingParts(latin1(bytes))) {
        if (this.#inputIds.add(id).size <= MAX_TRACKED) continue
        this.#inputIds.delete(this.#inputIds.values().next().value!)
      }
    }
  }

  /** Returns false if the Fetch may also come from a group of the application. */
  #isSpared(read: PartitionRead): boolean {
    if (
      read.isInside ||
      this.#sparesClient(read.clientId) ||
      this.#sparedReaders.hasTopic(read.topic)
    ) {
      return true
    }
    const { members } = this.#cluster
    const groups = members.groupsOf(read)
    return (
      groups.length > 0 &&
      groups.every((it) => this.#sparedReaders.hasGroup(it, members.topicsOf(it)))
    )
  }
}
