// Runs a seeded random workload on a log and its model, with file system faults, restarts, kills
// and power losses. It also simulates the checkpoint files that the partition layer keeps. The
// expected results are defined in log-model.ts and log-checks.ts.
import { type Random, randomBelow, seededRandom } from '../../../base/random.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { BatchView } from '../../../protocol/records/batch.ts'
import { cleanablePart } from '../../../storage/cleaner/cleanable.ts'
import { Cleaner } from '../../../storage/cleaner/cleaner.ts'
import { LogCleaningError } from '../../../storage/cleaner/batch-reader.ts'
import { type Decide, type Fault, FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import type { Survival } from '../../../storage/fs/memory-fs.ts'
import { syncFile } from '../../../storage/fs/whole-file.ts'
import {
  readPartitionMetadata,
  writePartitionMetadata,
} from '../../../storage/directory/identity.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import { type LogShared, logShared } from '../../../storage/segment/log-context.ts'
import { shortageOf } from '../../../storage/fs/shortage.ts'
import { TailCache } from '../../../storage/segment/tail-cache.ts'
import { type MarkerChoice, dataBatch, markerBatch } from './log-batches.ts'
import { LifeClock } from './life-clock.ts'
import * as checks from './log-checks.ts'
import { checkCompacted } from './log-compaction-checks.ts'
import { type Compaction, endOfKeys } from './log-compaction-model.ts'
import {
  QUIET,
  drawn,
  drawnBatch,
  drawnLimits,
  drawnOffset,
  drawnProducer,
  drawnStep,
  type Step,
} from './log-draws.ts'
import { LogKit, NOW, TOPIC_ID, truncateInSteps } from './log-kit.ts'
import { LogModel, type ModelBatch } from './log-model.ts'
import { checkProducers, recallProducers, tellLost } from './log-producer-checks.ts'
import { startAfterRetention } from './log-retention-model.ts'
import { expireSegments } from '../../../storage/log/retention.ts'

const EXPIRATION_MS = 3_600_000
const DIRECTORY = '/logs/t-0'
const CODECS = new Codecs()
const HASH_SECRET = Uint8Array.from({ length: 16 }, (_, i) => i * 7)
/** The size of an entry in the cleaner's offset map, as in Apache Kafka. */
const ENTRY_BYTES = 24
/** Offset map sizes and how many keys each holds: all twelve keys, or only a few. */
const TABLES = [
  { mapBytes: 1000 * ENTRY_BYTES, mostKeys: Infinity },
  { mapBytes: 3 * ENTRY_BYTES, mostKeys: 2 },
  { mapBytes: 7 * ENTRY_BYTES, mostKeys: 6 },
] as const
/** On average, a file operation fault is armed once in this many steps. */
const FAULT_EVERY = 60

const NO_FAULT: Decide = () => undefined

export class LogRun {
  readonly random: Random
  readonly kit: LogKit
  readonly model = new LogModel()
  #files: FaultyFileSystem
  #openFiles = Infinity
  #clock: LifeClock
  /** The recovery point and log start offset in the log directory's checkpoint files. */
  #checkpoint = 0
  #startCheckpoint = 0
  #epoch = 0
  #held: checks.HeldRead[] = []
  #fault: Decide = NO_FAULT
  #faultMet = false
  /** True if batches other than the last few may have changed. */
  #isChanged = true
  #shared: LogShared
  /** The cleaning that is running or was interrupted. Each batch is either unchanged or cleaned. */
  #compaction: Compaction | undefined
  /**
   * The models from before truncations that failed partway. Until the next sync, a power loss may
   * restore one of these states.
   */
  #uncut: LogModel[] = []
  /** The states from `#uncut` that the last power loss may have restored. */
  #returned: LogModel[] = []
  readonly #isCompacted: boolean
  readonly #deleteRetentionMs: number

  constructor(seed: number) {
    this.random = seededRandom(seed)
    this.#isCompacted = randomBelow(this.random, 2) === 0
    this.#deleteRetentionMs = [0, 5000, EXPIRATION_MS][randomBelow(this.random, 3)]!
    this.kit = new LogKit(this.#drawnLimits(), 96 * 1024)
    this.kit.log.abandon()
    this.#files = new FaultyFileSystem(this.kit.memory)
    this.kit.fs = this.#files
    this.#shared = this.#drawnShared()
    this.#clock = new LifeClock(this.kit.clock)
    this.#open({ cleanShutdown: false, logStartOffset: 0, recoveryPoint: 0 })
  }

  step(): Step {
    const name = drawnStep(this.random)
    this.#files.operations.length = 0
    if (randomBelow(this.random, FAULT_EVERY) === 0) this.#armFault()
    this[name]()
    this.#calmDown()
    this.#faultMet = false
    const { log } = this.kit
    checks.checkEnds(log, this.model)
    checkProducers(log, this.model)
    const isQuiet = QUIET.has(name) && !this.#isChanged && randomBelow(this.random, 10) > 0
    const recent = this.model.batches.at(-8)?.base ?? 0
    checks.checkBatches(log, this.model, Math.max(this.model.start, isQuiet ? recent : 0))
    this.#isChanged = false
    return name
  }

  /** Closes the log and checks that it leaves no open files or cached bytes. */
  end(): void {
    for (const held of this.#held.splice(0)) checks.checkHeld(held)
    const { log, tail, clock } = this.kit
    const failure = log.close()
    checks.same('failure of the last close', isLate(failure) ? undefined : failure, undefined)
    clock.settle()
    checks.same('open files after the close', String(this.#files.openPaths()), '')
    checks.same('bytes in the tail cache after the close', tail.residentBytes, 0)
  }

  append(): void {
    const { random, model, kit } = this
    const place = { epoch: this.#epoch, now: kit.clock.now(), isCompacted: this.#isCompacted }
    this.#append(drawnBatch(random, model, place))
    if (randomBelow(this.random, 2) === 0) this.flush()
  }

  /** Writes a new or repeated transaction marker, as the transaction coordinator does. */
  mark(): void {
    const { random, model } = this
    const producerId = drawnProducer(random)
    const known = model.producers.get(producerId)
    const transactionVersion = 1 + randomBelow(random, 2)
    const raises = transactionVersion === 2 && randomBelow(random, 4) > 0
    const epochStep = raises ? 1 : randomBelow(random, 8) === 0 ? -1 : 0
    const choice: MarkerChoice = {
      base: model.end,
      epoch: this.#epoch,
      timestamp: this.kit.clock.now(),
      producerId,
      producerEpoch: Math.max(0, (known?.epoch ?? 0) + epochStep),
      marker: randomBelow(random, 2) === 0 ? 'commit' : 'abort',
      coordinatorEpoch: Math.max(0, (known?.coordinatorEpoch ?? 0) + randomBelow(random, 4) - 1),
    }
    const batch = markerBatch(choice)
    const { producerEpoch, coordinatorEpoch } = choice
    const versions = { coordinatorEpoch, transactionVersion }
    const verdict = this.kit.log.producers.validateMarker(producerId, producerEpoch, versions)
    const expected = model.judgeMarker(batch, transactionVersion)
    checks.checkVerdict(verdict, expected)
    if (expected === 'accepted') this.#write(batch)
  }

  flush(): void {
    const { log } = this.kit
    const isDirty = log.dirty
    if (!this.#attempt(() => log.flushWrites())) return
    this.#written()
    const unsynced = log.writtenEndOffset - log.recoveryPoint
    const isKept = !isDirty || unsynced < this.kit.limits.flushMessages
    checks.claim(isKept, () => `${unsynced} records are not synced`)
  }

  sync(): void {
    const { log, clock } = this.kit
    const isLater = randomBelow(this.random, 2) === 0
    let failure: LogFailure | undefined
    const wasSynced = this.#attempt(() => {
      if (!isLater) return log.sync()
      log.syncLater((found) => (failure = found))
      clock.settle()
      return failure
    })
    if (!wasSynced) return
    this.#written()
    checks.same('recovery point of a synced log', log.recoveryPoint, this.model.end)
    this.#uncut = []
    this.#noteSynced()
  }

  read(): void {
    const { random, model, kit } = this
    const request = {
      offset: drawnOffset(this.random, this.model),
      maxBytes: randomBelow(random, [300, 8000][randomBelow(random, 2)]!),
      upTo: randomBelow(random, 3) === 0 ? drawnOffset(this.random, this.model) : Infinity,
      minOneMessage: randomBelow(random, 2) === 0,
    }
    this.#look(() => checks.checkRead(kit.log, model, request))
  }

  readCommitted(): void {
    const { model, kit } = this
    const offset = Math.min(Math.max(drawnOffset(this.random, this.model), model.start), model.end)
    this.#look(() => checks.checkCommitted(kit.log, model, offset))
  }

  byTime(): void {
    const { random, model, kit } = this
    const near = model.batches[randomBelow(random, model.batches.length)]?.maxTimestamp ?? NOW
    const target = Math.max(0, near + randomBelow(random, 60) - 30)
    this.#look(() => checks.checkTimes(kit.log, model, target))
  }

  byEpoch(): void {
    checks.checkEpochs(this.kit.log, this.model, this.random)
  }

  holdRead(): void {
    if (this.#held.length >= 3) return
    const offset = Math.max(this.model.start, drawnOffset(this.random, this.model))
    this.#look(() => {
      const held = checks.hold(this.kit.log, offset, this.#openFiles < Infinity)
      if (held !== undefined) this.#held.push(held)
    })
  }

  releaseRead(): void {
    const held = this.#held.shift()
    if (held !== undefined) this.#look(() => checks.checkHeld(held))
  }

  /**
   * Bumps the leader epoch. A new leader records its epoch before its first batch, and a follower
   * records it only with the batch.
   */
  raiseEpoch(): void {
    const { model, random, kit } = this
    this.#epoch += 1 + randomBelow(random, 2)
    if (randomBelow(random, 2) === 0) return
    kit.log.leaderEpochs.assign(this.#epoch, kit.log.logEndOffset)
    model.noteEpoch(this.#epoch, model.end)
  }

  truncate(): void {
    const { model, random, kit } = this
    const first = model.indexOf(model.start)
    const chosen = first + randomBelow(random, model.batches.length - first + 1)
    // Never truncate to the end of an offset gap. After a restart, only a batch could show that the
    // log extended that far.
    const before = model.batches[chosen - 1]
    const offset = before === undefined ? model.start : before.last + 1
    // Keep a batch that spans the log start offset.
    if (offset < model.start) return
    this.#dropHeld()
    const may = { left: offset, isCut: true }
    const truncate = () =>
      offset % 2 === 0 ? kit.log.truncateTo(offset) : truncateInSteps(kit, offset)
    if (!this.#attempt(truncate, may)) return
    model.truncateTo(offset)
    this.#afterCut()
  }

  startOver(): void {
    const { model, random, kit } = this
    const offset = Math.max(0, model.end + randomBelow(random, 200) - 100)
    this.#dropHeld()
    const may = { left: 0, start: offset, isCut: true }
    const restart = () =>
      offset % 2 === 0
        ? kit.log.truncateFullyAndStartAt(offset)
        : truncateInSteps(kit, offset, 'all')
    if (!this.#attempt(restart, may)) return
    model.startOver(offset)
    this.#afterCut()
  }

  deleteRecords(): void {
    const { model, kit } = this
    const offset = Math.min(
      Math.max(drawnOffset(this.random, this.model), model.start),
      model.written,
    )
    kit.log.moveStartTo(offset)
    this.#drop(offset)
  }

  roll(): void {
    const { log } = this.kit
    const isEmpty = log.segments().active().size === 0
    if (!this.#attempt(() => log.roll())) return
    this.#written()
    if (isEmpty) return
    checks.same('base of a new segment', log.segments().active().baseOffset, log.logEndOffset)
  }

  retain(): void {
    const { kit, model, random } = this
    const { log } = kit
    const most = randomBelow(random, 2) === 0 ? 2 : Infinity
    const expected = this.#calmly(() =>
      startAfterRetention(log, model, {
        most,
        limits: kit.limits,
        now: kit.clock.now(),
        fileTimeOf: ({ path }) => kit.memory.stat(path)?.mtimeMs ?? kit.clock.now(),
      }),
    )
    const retain = () => {
      const expired = expireSegments(log, model.written, most)
      return expired instanceof LogFailure ? expired : undefined
    }
    const isDone = this.#attempt(retain, { start: expected })
    if (!isDone) return
    this.#noteBackground()
    checks.same('start after retention', log.logStartOffset, expected)
    this.#drop(expected)
  }

  /** Cleans the cleanable range step by step, with appends and reads in between. */
  compact(): void {
    if (!this.#isCompacted) return
    const { kit, model } = this
    const { log } = kit
    const lastStableOffset = checks.lastStableOffset(log)
    const lag = { minCompactionLagMs: 0, maxCompactionLagMs: Infinity }
    const now = kit.clock.now()
    const { firstDirtyOffset, upTo } = cleanablePart(log, lag, { now, lastStableOffset })
    if (upTo <= firstDirtyOffset) return
    const bases = [...log.segments()].map(({ baseOffset }) => baseOffset)
    const most = Math.max(...bases.filter((base) => base <= lastStableOffset))
    checks.same('end of what may be cleaned', upTo, most)
    const { mapBytes, mostKeys } = drawn(this.random, ...TABLES)
    const keysEnd = endOfKeys(model, { from: firstDirtyOffset, upTo, mostKeys }, bases)
    const deleteRetentionMs = this.#deleteRetentionMs
    const end = Math.min(...bases.filter((base) => base >= keysEnd))
    this.#compaction = { upTo: end, keysEnd, now, deleteRetentionMs }
    const cleaning = new Cleaner({
      log,
      firstDirtyOffset,
      upTo,
      deleteRetentionMs,
      highWatermark: () => model.written,
      codecs: CODECS,
      limits: { mapBytes, mapLoadFactor: 0.9, bufferBytes: 512, maxDecompressedBytes: 1e6 },
      hashSecret: HASH_SECRET,
      resume: () => undefined,
    })
    const ended = this.#clean(cleaning)
    if (this.#compaction === undefined || !this.#attempt(() => log.failure)) return
    const isWhole = ended === 'done'
    checks.claim(isWhole || this.#faultMet, () => `the cleaning was ${ended}`)
    if (isWhole) checks.same('end of what is clean', cleaning.endOffset, keysEnd)
    checkCompacted(log, model, { ...this.#compaction, isWhole, left: Infinity })
    this.#compaction = undefined
    this.#noteBackground()
  }

  #clean(cleaning: Cleaner): string {
    const { log, clock } = this.kit
    for (;;) {
      let step: string
      try {
        step = cleaning.step(1 + randomBelow(this.random, 2000))
      } catch (error) {
        if (!(error instanceof LogCleaningError)) throw error
        if (!this.#faultMet) throw error
        step = 'failed'
      }
      if (step === 'waiting') clock.settle()
      else if (step !== 'more') return step
      const dice = randomBelow(this.random, 60)
      if (dice === 0) this.crash()
      else if (dice < 4) this.append()
      else if (dice === 5) this.holdRead()
      else if (dice === 6) this.releaseRead()
      // The log failed or the process crashed. The restart has already checked the remaining data.
      if (this.kit.log !== log) return 'gone'
    }
  }

  /** Checkpoints a new log start offset, and then deletes the segments below it. */
  #drop(start: number): void {
    const { model, kit, random } = this
    model.deleteBefore(start)
    if (randomBelow(random, 12) === 0) return this.crash()
    this.#startCheckpoint = model.start
    const most = randomBelow(random, 2) === 0 ? 1 : Infinity
    const isDone = this.#attempt(() => {
      const dropped = kit.log.dropBelowStart(most)
      return dropped instanceof LogFailure ? dropped : undefined
    })
    if (isDone && randomBelow(random, 2) === 0) this.#wait(120_000)
  }

  configure(): void {
    this.kit.limits = this.#drawnLimits()
    this.kit.log.configure(this.kit.limits)
  }

  pass(): void {
    const ms =
      randomBelow(this.random, 20) === 0 ? EXPIRATION_MS / 2 : randomBelow(this.random, 2000)
    this.#wait(ms)
  }

  expire(): void {
    const { log } = this.kit
    log.expireProducers()
    for (const [id, producer] of this.model.producers) {
      if (producer.open !== undefined || !this.#isLongAgo(producer.timestamp)) continue
      checks.same(`expired producer ${id}`, log.producers.get(id), undefined)
      this.model.producers.delete(id)
    }
  }

  cleanRestart(): void {
    const { kit, model, random } = this
    if (!this.#attempt(() => kit.log.close())) return
    this.#uncut = []
    model.written = model.synced = model.end
    this.#checkpoint = kit.log.checkpointableRecoveryPoint()
    this.#startCheckpoint = model.start
    checks.same('recovery point of a closed log', kit.log.recoveryPoint, model.end)
    const losesPower = randomBelow(random, 3) === 0
    const { epochs } = model
    if (losesPower) this.#losePower()
    // Data that was rebuilt in memory is not written unless something else was, so an earlier
    // report may be repeated.
    const wasWhole = kit.reports.length === 0
    kit.reports.length = 0
    this.#restart({ cleanShutdown: true, left: model.end })
    if (losesPower || this.#faultMet || !wasWhole) return
    checks.same('reports after a clean stop', JSON.stringify(kit.reports), '[]')
    // An empty log has no batch to confirm that its last epoch is still the latest.
    if (model.start === model.end) return
    const kept = epochs.filter(({ start }) => start < model.end)
    checks.same('epochs after it', JSON.stringify(model.epochs), JSON.stringify(kept))
  }

  /**
   * Simulates a kill or a power loss. After a kill, written data survives but is still unsynced, so
   * a later power loss can lose it.
   */
  crash(): void {
    const { model, random, kit } = this
    this.#noteBackground()
    const isKilled = randomBelow(random, 2) === 0
    const left = isKilled ? model.written : model.synced
    const written = Math.max(model.written, ...this.#uncut.map((before) => before.end))
    const most = isKilled ? model.written : written
    if (isKilled) this.#kill()
    else this.#losePower()
    this.#restart({ cleanShutdown: false, left })
    const { logEndOffset } = kit.log
    checks.claim(logEndOffset <= most, () => `ends at ${logEndOffset}, was written up to ${most}`)
    if (!isKilled || randomBelow(random, 3) > 0) return
    const [once, twice] = [randomBelow(random, 2) === 0, randomBelow(random, 3) === 0]
    if (once) this.append()
    if (twice) this.sync()
    this.crash()
  }

  /** Validates a batch as a leader does, and appends it if it is accepted. */
  #append(batch: ModelBatch): void {
    const verdict = this.kit.log.producers.validate(new BatchView(batch.bytes), 'client')
    checks.checkVerdict(verdict, this.model.judge(batch))
    if (verdict.kind === 'accepted') this.#write(batch)
  }

  #write(batch: ModelBatch): void {
    const { bytes } = batch
    const append = () => {
      const { log } = this.kit
      if (log.logEndOffset % 3 > 0) return log.append(bytes, 0, bytes.length, this.#epoch)
      const received = Buffer.from(bytes)
      // Overwrite the buffer on release, so that any later use of it is detected.
      const release = () => void received.fill(0xdd)
      log.appendKept(received, this.#epoch, { byteLength: bytes.length, release })
    }
    if (this.#attempt(append)) this.model.append(batch)
  }

  #drawnLimits() {
    return drawnLimits(this.random, { isCompacted: this.#isCompacted, hourMs: EXPIRATION_MS })
  }

  /** Sometimes sets low limits for open files and index memory, which the log must cope with. */
  #drawnShared(): LogShared {
    const openFiles = (this.#openFiles = drawn(this.random, Infinity, Infinity, 2))
    const indexBytes = drawn(this.random, Infinity, Infinity, 300)
    return logShared(this.#files, { openFiles, indexBytes })
  }

  /** Makes one of the first file operations of this step fail. */
  #armFault(): void {
    const { random } = this
    const at = randomBelow(random, 14)
    const code = drawn(random, 'EIO', 'ENOSPC', 'ENOSPC')
    const isTorn = randomBelow(random, 3) === 0
    this.#fault = ({ index, kind, length }): Fault | undefined => {
      if (index !== at) return undefined
      this.#faultMet = true
      if (kind !== 'write' || !isTorn) return { kind: 'fail', code }
      return { kind: 'tear', bytes: randomBelow(random, length), code }
    }
    this.#files.decide(this.#fault)
  }

  #calmDown(): void {
    this.#fault = NO_FAULT
    this.#files.decide(NO_FAULT)
  }

  /** Runs `look` with fault injection disabled, for reads that only the model needs. */
  #calmly<T>(look: () => T): T {
    this.#files.decide(NO_FAULT)
    const found = look()
    this.#files.decide(this.#fault)
    return found
  }

  /** Runs a read check. An injected fault may fail the read, but must have no other effect. */
  #look(look: () => void): void {
    try {
      look()
    } catch (error) {
      if (!this.#faultMet) throw error
      this.#calmDown()
    }
  }

  /**
   * Runs `work` and returns true if it succeeded. If a fault stopped the log, reopens or resumes it
   * and returns false.
   */
  #attempt(work: () => LogFailure | undefined | void, may: May = {}): boolean {
    const { log, clock } = this.kit
    let failure: LogFailure | undefined | void
    try {
      failure = work()
    } catch (error) {
      if (!(error instanceof LogFailure)) throw error
      failure = error
    }
    clock.settle()
    failure ??= log.failure
    if (failure === undefined) return true
    if (!this.#faultMet && !isLate(failure)) throw failure
    this.#calmDown()
    this.#afterFailure(may)
    return false
  }

  #afterFailure(may: May): void {
    const { model, random, kit } = this
    const { log } = kit
    let left = Math.min(model.written, may.left ?? Infinity)
    if (log.state === 'failed') {
      checks.same('end of a failed log', log.logEndOffset, log.writtenEndOffset)
      checks.claim(log.writtenEndOffset >= left, () => `only ${log.writtenEndOffset} is written`)
      this.#expectRejection()
      if (randomBelow(random, 2) === 0 && this.#goesOn(left, may)) return
    }
    const next = randomBelow(random, 3)
    // The truncation may have reached only the page cache, so the disk may still have the old data.
    if (next < 2 && may.isCut === true) this.#uncut.push(model.copy())
    if (next === 0) log.abandon()
    else if (next === 1) this.#kill()
    else {
      this.#losePower()
      left = Math.min(left, model.synced)
    }
    this.#restart({ cleanShutdown: false, left, start: may.start })
  }

  #expectRejection(): void {
    const choice = { base: this.model.end, epoch: 0, timestamp: 0, isKeyed: false }
    const { bytes } = dataBatch(this.random, choice)
    let isRejected = false
    try {
      this.kit.log.append(bytes, 0, bytes.length, 0)
    } catch (error) {
      isRejected = error instanceof LogFailure
    }
    checks.same('a failed log refuses', isRejected, true)
  }

  /**
   * Tries to resume the failed log from its files, as when disk space is freed. Returns true if it
   * resumed.
   */
  #goesOn(left: number, { start }: May): boolean {
    const { model, kit } = this
    const { log } = kit
    const { failure } = log
    if (log.resume() !== undefined) {
      const isWhole = ['append', 'write', 'roll'].includes(failure!.operation)
      const mustGoOn = isWhole && shortageOf(failure) !== undefined
      checks.claim(!mustGoOn, () => `the log does not go on after ${String(failure)}`)
      return false
    }
    const { logStartOffset } = log
    const isPossible = logStartOffset === model.start || logStartOffset === start
    checks.claim(isPossible, () => `goes on from ${logStartOffset} instead of ${model.start}`)
    model.deleteBefore(logStartOffset)
    this.#adopt(left)
    // The resumed log may immediately run a sync that was due.
    kit.clock.settle()
    this.#noteBackground()
    return true
  }

  #losePower(): void {
    const outcomes: Survival[] = ['synced', 'written', 'torn']
    this.kit.memory.crash(() => outcomes[randomBelow(this.random, 3)]!)
    this.#returned = this.#uncut.splice(0)
    this.#forgetProcess()
  }

  #kill(): void {
    this.kit.memory.kill()
    this.#forgetProcess()
  }

  /** Discards the in-memory state of the process that died. */
  #forgetProcess(): void {
    this.#held = []
    this.#clock.isOver = true
    this.#clock = new LifeClock(this.kit.clock)
    this.kit.fs = this.#files = new FaultyFileSystem(this.kit.memory)
    this.#shared = this.#drawnShared()
    this.kit.tail = new TailCache([32, 96, 1024][randomBelow(this.random, 3)]! * 1024)
  }

  #open(stop: { cleanShutdown: boolean; logStartOffset: number; recoveryPoint: number }): void {
    const ofProcess = { clock: this.#clock, shared: this.#shared }
    this.kit.open({ ...stop, ...ofProcess, producerIdExpirationMs: EXPIRATION_MS })
  }

  #restart(after: Restart): void {
    const { model, kit } = this
    this.#claimDirectory()
    const stop = {
      cleanShutdown: after.cleanShutdown,
      logStartOffset: this.#startCheckpoint,
      recoveryPoint: this.#checkpoint,
    }
    try {
      this.#open(stop)
    } catch (error) {
      if (!(error instanceof LogFailure && this.#faultMet)) throw error
      // The failed start has already removed the clean shutdown marker.
      this.#calmDown()
      this.#open({ ...stop, cleanShutdown: false })
    }
    const { log } = kit
    const returned = checks.modelOf(log, [model, ...this.#returned.splice(0)])
    // Undoing a truncation does not restore records that were since deleted from the log's start.
    const lastStart = Math.max(model.start, returned.start)
    if (returned !== model) model.become(returned)
    const start = log.logStartOffset
    const isOf = start === after.start
    const isBetween = start >= this.#startCheckpoint && start <= lastStart
    checks.claim(isBetween || isOf, () => `starts at ${start} after ${lastStart}`)
    this.#adopt(after.left)
    this.#compaction = undefined
  }

  /**
   * Rewrites partition.metadata if a power loss removed it before the first sync, as the broker
   * does.
   */
  #claimDirectory(): void {
    const { memory } = this.kit
    if (memory.stat(DIRECTORY) === undefined) return
    if (typeof readPartitionMetadata(memory, DIRECTORY) === 'string') return
    const { synced, start } = this.model
    checks.claim(synced <= start, () => `synced up to ${synced} without partition.metadata`)
    syncFile(memory, writePartitionMetadata(memory, DIRECTORY, TOPIC_ID))
  }

  /**
   * After the log has reloaded its files, checks that no batch below `safeTo` was lost. Then makes
   * the model adopt the remaining batches.
   */
  #adopt(safeTo: number): void {
    const { model, kit } = this
    const { log } = kit
    const start = log.logStartOffset
    const compaction = this.#compaction
    const missing =
      compaction === undefined
        ? []
        : checkCompacted(log, model, { ...compaction, isWhole: false, left: safeTo })
    const left = checks.basesLeft(log, model)
    for (let i = model.indexOf(start); i < model.batches.length; i++) {
      const { base, last } = model.batches[i]!
      const isSafe = last < safeTo && last >= model.start
      checks.claim(!isSafe || left.has(base), () => `the batch at ${base} is lost`)
    }
    model.keep(left, start, log.logEndOffset)
    this.#adoptEpochs()
    log.producers.onHighWatermark(model.written)
    const isLongAgo = (timestamp: number) => this.#isLongAgo(timestamp)
    if (missing.length > 0) tellLost(log, model, { missing, isLongAgo })
    this.#adoptProducers()
    this.#checkpoint = Math.min(this.#checkpoint, log.recoveryPoint)
    this.#isChanged = true
  }

  #adoptProducers(): void {
    const { log } = this.kit
    log.producers.onHighWatermark(this.model.written)
    recallProducers(log, this.model, (timestamp) => this.#isLongAgo(timestamp))
  }

  /**
   * Adopts the log's leader epochs. For an epoch with no batches left, a restart trusts the
   * checkpoint file, because no batch can contradict it.
   */
  #adoptEpochs(): void {
    const { log } = this.kit
    this.model.epochs = log.leaderEpochs.entries().map(({ epoch, startOffset: start }) => ({
      epoch,
      start,
    }))
  }

  #afterCut(): void {
    const { log } = this.kit
    this.#checkpoint = Math.min(this.#checkpoint, log.checkpointableRecoveryPoint())
    this.#startCheckpoint = log.logStartOffset
    this.#adoptProducers()
    this.#noteSynced()
  }

  #wait(ms: number): void {
    if (this.#attempt(() => this.kit.clock.advance(ms))) this.#noteBackground()
  }

  #written(): void {
    this.model.written = this.model.end
    this.kit.log.producers.onHighWatermark(this.model.end)
    this.#noteSynced()
  }

  /** Updates the model with the writes and syncs that the log did in the background. */
  #noteBackground(): void {
    const { model, kit } = this
    const { writtenEndOffset } = kit.log
    const isPossible = writtenEndOffset >= model.written && writtenEndOffset <= model.end
    checks.claim(isPossible, () => `written up to ${writtenEndOffset} of ${model.end}`)
    model.written = writtenEndOffset
    kit.log.producers.onHighWatermark(model.written)
    this.#noteSynced()
  }

  #noteSynced(): void {
    const { log } = this.kit
    if (log.recoveryPoint > this.model.synced) this.#uncut = []
    this.model.synced = Math.max(this.model.synced, log.recoveryPoint)
    const dice = randomBelow(this.random, 3)
    if (dice === 0) this.#checkpoint = log.checkpointableRecoveryPoint()
    if (dice === 1) this.#startCheckpoint = log.logStartOffset
  }

  #dropHeld(): void {
    for (const { slice } of this.#held.splice(0)) slice.release()
  }

  #isLongAgo(timestamp: number): boolean {
    return this.kit.clock.now() - timestamp >= EXPIRATION_MS
  }
}

/** Returns true for a failure to close a file, which the next sync reports. */
function isLate(failure: LogFailure | undefined): boolean {
  return failure !== undefined && /: close /.test(failure.message)
}

/** The allowed outcomes of an operation that fails. */
interface May {
  /** Records below this offset must survive. */
  readonly left?: number
  /** An alternative log start offset that is also acceptable. */
  readonly start?: number
  /** True for a truncation. The truncated records may reappear after a power loss. */
  readonly isCut?: boolean
}

interface Restart {
  readonly cleanShutdown: boolean
  readonly left: number
  readonly start?: number | undefined
}
