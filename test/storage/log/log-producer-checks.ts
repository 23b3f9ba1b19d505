// Compares a log's producer state with the model's. While the log stays open, the two must be
// identical. After a reopen, a truncation or a failure, the log rebuilds its state from files and
// may know less, within the rules of Apache Kafka's ProducerStateManager that are cited below. The
// model then adopts the log's reduced state.
import type { Log } from '../../../storage/log/log.ts'
import type { ProducerEntry } from '../../../storage/producers/producers.ts'
import { firstSequenceOf } from '../../../storage/producers/producers.ts'
import { claim, same } from './log-checks.ts'
import type { Missing } from './log-compaction-checks.ts'
import { follow } from './log-model.ts'
import type { LogModel, ModelBatch, ModelProducer, SentBatch } from './log-model.ts'

const BATCHES_TO_RETAIN = 5

type IsLongAgo = (timestamp: number) => boolean

/** Checks that the log and the model have the same producer state. Runs after every operation. */
export function checkProducers(log: Log, model: LogModel): void {
  same('number of producers', log.producers.size, model.producers.size)
  for (const [id, known] of model.producers) {
    const entry = log.producers.get(id)
    const isSame = entry !== undefined && isAsKnown(entry, known)
    claim(isSame, () => `producer ${id}: ${JSON.stringify(entry)}, expected ${shown(known)}`)
  }
}

/** Checks the producer state after the log has rebuilt it, and makes the model adopt it. */
export function recallProducers(log: Log, model: LogModel, isLongAgo: IsLongAgo): void {
  checkRemembered(log, model, isLongAgo)
  for (const id of model.producers.keys()) {
    const entry = log.producers.get(id)
    if (entry === undefined) {
      model.recall(id, undefined)
    } else {
      const { epoch, coordinatorEpoch, lastTimestamp: timestamp, batches } = entry
      const openSince = entry.currentTxnFirstOffset
      model.recall(id, { epoch, coordinatorEpoch, timestamp, openSince, sent: batches.map(sentOf) })
    }
  }
}

/**
 * Works out which missing batches were lost in a power loss during compaction, and which were
 * compacted away. Only the producer state can tell them apart. The cleaner works from the start of
 * the log and its finished output is on disk, so from some batch on, all missing batches were lost.
 * This function tries each possible boundary.
 */
export function tellLost(
  log: Log,
  model: LogModel,
  { missing, isLongAgo }: { missing: readonly Missing[]; isLongAgo: IsLongAgo },
): void {
  const { history } = model
  const firstLost = missing.findIndex(({ mayBeCompacted }) => !mayBeCompacted)
  for (let from = firstLost < 0 ? missing.length : firstLost; from >= 0; from--) {
    const lost = new Set(missing.slice(from).map(({ batch }) => batch))
    model.remember(history.filter((batch) => !lost.has(batch)))
    try {
      return checkRemembered(log, model, isLongAgo)
    } catch (error) {
      if (from === 0) throw error
    }
  }
}

function checkRemembered(log: Log, model: LogModel, isLongAgo: IsLongAgo): void {
  for (const entry of log.producers.entries()) {
    const known = model.producers.get(entry.producerId)
    claim(known !== undefined, () => `nobody knows producer ${entry.producerId}`)
    checkSent(entry, model)
    if (!mayBeForgotten(known, model, isLongAgo)) checkLeft(entry, known, { model, isLongAgo })
  }
  for (const [id, known] of model.producers) {
    const entry = log.producers.get(id)
    const isRight = entry !== undefined || mayBeForgotten(known, model, isLongAgo)
    claim(isRight, () => `producer ${id} is forgotten: ${shown(known)}`)
    const openSince = entry?.currentTxnFirstOffset
    const isOpen = openSince === undefined || known.open !== undefined
    claim(isOpen, () => `producer ${id} is in a transaction since ${openSince}, which has ended`)
  }
}

function isAsKnown(entry: ProducerEntry, known: ModelProducer): boolean {
  const { sent } = known
  return (
    entry.epoch === known.epoch &&
    entry.coordinatorEpoch === known.coordinatorEpoch &&
    entry.lastTimestamp === known.timestamp &&
    entry.currentTxnFirstOffset === known.open?.first &&
    entry.batches.length === sent.length &&
    entry.batches.every((batch, i) => {
      const one = sent[i]!
      return (
        batch.lastOffset === one.lastOffset &&
        batch.lastSequence === one.lastSequence &&
        firstSequenceOf(batch) === one.firstSequence
      )
    })
  )
}

/**
 * Checks the batches cached for a producer. A snapshot keeps only the last batch
 * (ProducerSnapshot), a replay adds the later ones in the log, and at most five are kept
 * (ProducerStateEntry.NUM_BATCHES_TO_RETAIN). So the cached batches must be the producer's own and
 * in order, and only compacted batches may be missing between them.
 */
function checkSent({ producerId, epoch, batches }: ProducerEntry, model: LogModel): void {
  const say = () => `producer ${producerId} sent ${JSON.stringify(batches)}`
  claim(batches.length <= BATCHES_TO_RETAIN, say)
  let at = -1
  const own = model.history.filter((batch) => {
    return batch.producerId === producerId && batch.producerEpoch === epoch && !batch.marker
  })
  for (const batch of batches) {
    const next = own.findIndex((one) => one.last === batch.lastOffset)
    const found = own[next]
    claim(next > at && found !== undefined && isOf(batch, found), say)
    const skipped = at < 0 ? [] : own.slice(at + 1, next)
    claim(!skipped.some((one) => stands(one, model)), say)
    at = next
  }
}

function isOf(batch: ProducerEntry['batches'][number], { base, last, firstSequence }: ModelBatch) {
  const { offsetDelta, lastSequence } = batch
  return offsetDelta === last - base && lastSequence === follow(firstSequence, last - base)
}

function stands(batch: ModelBatch, model: LogModel): boolean {
  return model.batches[model.indexOf(batch.base)] === batch
}

interface Circumstances {
  readonly model: LogModel
  readonly isLongAgo: IsLongAgo
}

/** Checks the state that the log must have for a producer that it cannot have forgotten. */
function checkLeft(entry: ProducerEntry, known: ModelProducer, around: Circumstances): void {
  const { model, isLongAgo } = around
  const { producerId: id, batches } = entry
  same(`epoch of producer ${id}`, entry.epoch, known.epoch)
  const since = known.open?.first
  // If a transaction began before the log start offset, only its remaining batches are replayed.
  const isCut = since !== undefined && since < model.knownFrom
  if (!isCut) same(`producer ${id} in a transaction since`, entry.currentTxnFirstOffset, since)
  const certainFrom = Math.max(model.knownFrom, model.cleanedTo)
  // Once a transaction is compacted away, its marker is removed too, with its coordinator epoch.
  if (known.markedAt >= certainFrom && !isLongAgo(known.markedTimestamp)) {
    same(`marker of producer ${id}`, entry.coordinatorEpoch, known.coordinatorEpoch)
  }
  const newest = known.sent.at(-1)
  const hasSent = (newest?.lastOffset ?? -1) >= model.knownFrom
  // If the producer expired before its last marker, the marker created a new entry without batches.
  if (!hasSent || isLongAgo(known.sentTimestamp)) return
  same(`last batch of producer ${id}`, batches.at(-1)?.lastOffset, newest?.lastOffset)
}

/**
 * Returns true if the log may have forgotten the producer, which can happen in three cases:
 * 1. No batch is left to replay. Snapshots below the start offset are deleted (truncateAndReload).
 * 2. It was idle for producer.id.expiration.ms (isProducerExpired) and has no open transaction.
 *    An open transaction that began below the start offset may itself be forgotten.
 * 3. It has no data batch in its epoch, and compaction left only an empty marker, which carries no
 *    state (ProducerAppendInfo.append).
 */
function mayBeForgotten(
  { lastOffset, open, sent, timestamp }: ModelProducer,
  { knownFrom, cleanedTo }: LogModel,
  isLongAgo: IsLongAgo,
): boolean {
  const isOpen = open !== undefined && open.first >= knownFrom
  const hasSent = sent.some((batch) => batch.lastOffset >= knownFrom)
  const isEmptied = !hasSent && lastOffset < cleanedTo
  return lastOffset < knownFrom || isEmptied || (!isOpen && isLongAgo(timestamp))
}

function sentOf(batch: ProducerEntry['batches'][number]): SentBatch {
  const { lastSequence, lastOffset } = batch
  return { firstSequence: firstSequenceOf(batch), lastSequence, lastOffset }
}

function shown({ open, ...known }: ModelProducer): string {
  return JSON.stringify({ ...known, openSince: open?.first })
}
