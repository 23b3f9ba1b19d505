// Finds offsets that were reset or deleted while stores have kept their state. The evidence is a
// commit without a job's metadata, as 0.3.0 also wrote it, or state without a commit. Deleting a
// topic deletes its offsets too.
//
// A task commits each input that feeds a store before it writes state. Up to 0.10.0, an idle input
// had no offsets, so state counts as evidence only if nothing else can have written it. A partition
// without records cannot repeat any, so it needs no offset, unless its topic was recreated.
import { checksumOf, parseMetadata } from '../../runtime/commit-metadata.ts'
import { listOf } from '../../runtime/waits.ts'
import { type Change, commitsOf, type Comparison } from './comparison.ts'
import { ask, type Inquiry } from './facts.ts'
import { hadOffset, storesOfRecreated, storesOnlyOf } from './missing-offsets.ts'

interface MovedOffsets {
  readonly cause: string
  /** The stores that would count a record again. */
  readonly stores: readonly string[]
}

export function* compareOffsets(comparison: Comparison): Inquiry<Change[]> {
  const changes: Change[] = []
  for (const topic of comparison.layouts.keys()) {
    const moved = comparison.committed.has(topic)
      ? ((yield* findReset(comparison, topic)) ?? (yield* findMissingPartition(comparison, topic)))
      : yield* findMissingOffsets(comparison, topic)
    if (moved === null) continue
    const name = yield* nameOf(comparison, topic, moved.stores)
    // Another instance may have committed since the offsets were fetched.
    if (yield* ask('hasNewCommit', topic)) continue
    const kept = comparison.names.isOwn(topic)
      ? `this topic and ${listOf(moved.stores)} keep their data`
      : `these stores keep their state: ${listOf(moved.stores)}`
    changes.push({
      problem: `${moved.cause}, but ${kept}`,
      acceptance: { name, effect: 'repeated records count again, and skipped ones are missing' },
    })
  }
  return changes
}

/**
 * The name depends on the offsets and on the state, so that an option that stays in the code does
 * not accept a later reset.
 */
function* nameOf(
  { names, newTopics, committed }: Comparison,
  topic: string,
  stores: readonly string[],
): Inquiry<string> {
  const changelogs = stores
    .map((store) => names.changelog(store))
    .filter((one) => !newTopics.has(one))
  const ends = yield* ask('endOffsets', changelogs)
  const numbers = [
    ...[...ends.values()].flatMap((partitions) => [...partitions.values()]),
    ...Array.from(committed.get(topic)?.values() ?? [], ({ offset }) => offset),
  ]
  return `offsets:${topic}:${checksumOf(numbers.sort((a, b) => a - b).join()).toString(16)}`
}

function* findReset(comparison: Comparison, topic: string): Inquiry<MovedOffsets | null> {
  const { committed, layouts } = comparison
  const offsets = committed.get(topic)!
  const resets = new Map<number, number>()
  for (const [partition, { offset, metadata }] of offsets) {
    if (!metadata) resets.set(partition, offset)
  }
  if (resets.size === 0) return null

  const fed = layouts.get(topic)!.stores.map(({ name }) => name)
  const stores = yield* storesThatCountAgain(comparison, topic, fed)
  if (stores.length === 0) return null

  const nextRecord = yield* ask('firstRecord', topic, resets)
  const moved = nextRecord?.partition ?? [...resets].find(([, offset]) => offset > 0)?.[0]
  // These partitions have never had a record.
  if (moved === undefined) return null
  // A running instance has accepted the reset, and its tasks may have yet to commit.
  const state = yield* ask('groupState')
  if (state !== null && state !== 'Empty') return null

  const cause = `The offset of ${topic}-${moved} was reset to ${resets.get(moved)} (or committed by Samsa 0.3.0 or earlier)`
  return { cause, stores }
}

function* findMissingOffsets(comparison: Comparison, topic: string): Inquiry<MovedOffsets | null> {
  const { names, newTopics, committed, layouts } = comparison
  if (newTopics.has(topic)) return null
  const cause = `Group ${names.applicationId} has no offsets for ${topic} (they were deleted or have expired, or the topic was recreated)`

  const fed = layouts.get(topic)!.stores.map(({ name }) => name)
  const hasStarted = [...committed.values()]
    .flatMap((partitions) => [...partitions.values()])
    .some(({ metadata }) => parseMetadata(metadata).started?.includes(checksumOf(topic)))
  // A topic without offsets may only have been idle, while something else has filled a store.
  const suspects = fed.filter(
    (store) =>
      hasStarted ||
      !(isFedByOtherInput(comparison, topic, store) || mayBePunctuated(comparison, topic, store)),
  )
  let stores = yield* storesThatCountAgain(comparison, topic, suspects)
  if (stores.length > 0 && !(yield* ask('hasRecord', topic))) {
    const used = yield* usedInputsWithoutOffsets(comparison)
    stores =
      hasStarted && !used.includes(topic) ? stores : storesOfRecreated(comparison, stores, used)
  }
  if (stores.length > 0) return { cause, stores }

  // Without any offsets, the sources are read again, and write their records to this topic again.
  const counting = fed.filter((store) => countsAgain(comparison, topic, store))
  if (!names.isOwn(topic) || committed.size > 0 || counting.length === 0) return null
  // A group that still exists was not deleted: the job has crashed before its first commit.
  if ((yield* ask('groupState')) !== null) return null
  return (yield* ask('hasRecord', topic)) ? { cause, stores: counting } : null
}

function* usedInputsWithoutOffsets(comparison: Comparison): Inquiry<string[]> {
  const { newTopics, committed, layouts } = comparison
  const inputs = [...layouts.keys()].filter((one) => !committed.has(one) && !newTopics.has(one))
  const ends = yield* ask('endOffsets', inputs)
  return inputs.filter((input) => [...(ends.get(input)?.values() ?? [])].some((end) => end > 0))
}

function* findMissingPartition(
  comparison: Comparison,
  topic: string,
): Inquiry<MovedOffsets | null> {
  const { names, committed, layouts } = comparison
  const fed = layouts.get(topic)!.stores.map(({ name }) => name)
  if (fed.length === 0) return null
  const count = yield* ask('partitionCount', topic)
  for (let partition = 0; partition < count; partition++) {
    if (committed.get(topic)!.has(partition)) continue
    const stores = hadOffset(comparison, topic, partition)
      ? yield* storesThatCountAgain(comparison, topic, fed)
      : yield* storesThatCountAgain(comparison, topic, storesOnlyOf(comparison, topic), partition)
    if (stores.length === 0 || !(yield* ask('hasRecord', topic, partition))) continue
    const cause = `Group ${names.applicationId} has no offset for ${topic}-${partition} (it was deleted or has expired)`
    return { cause, stores }
  }
  return null
}

/** Returns the stores that have state, and would count a repeated record of the topic again. */
function* storesThatCountAgain(
  comparison: Comparison,
  topic: string,
  stores: readonly string[],
  partition?: number,
): Inquiry<string[]> {
  const { names, newTopics } = comparison
  const kept: string[] = []
  for (const store of stores) {
    const changelog = names.changelog(store)
    if (!countsAgain(comparison, topic, store) || newTopics.has(changelog)) continue
    if (yield* ask('hasRecord', changelog, partition)) kept.push(store)
  }
  return kept
}

/**
 * A table that reads its records again ends with the same rows, and so do the tables that are
 * computed from it. But the repartition topic of KTable.groupBy has additions and subtractions.
 */
export function countsAgain(
  { topology, names }: Pick<Comparison, 'topology' | 'names'>,
  topic: string,
  store: string,
): boolean {
  const writer = topology.operatorOf(topology.writersOf(store)[0]!)
  if (writer === 'table') return false
  return writer !== 'table-operator' || topology.tableUpdateTopics.has(names.inTopology(topic))
}

function isFedByOtherInput(comparison: Comparison, topic: string, store: string): boolean {
  const { names, committed, layouts } = comparison
  return [...committed.keys()].some((input) => {
    // The records of a repartition topic have come from a source, which may be this topic.
    const hasRepartitionedRecords = names.isOwn(input) && commitsOf(comparison, input).length > 0
    if (hasRepartitionedRecords && !names.isOwn(topic)) return false
    return layouts.get(input)?.stores.some(({ name }) => name === store)
  })
}

/** A task with a busy input does not commit an idle one, even if a punctuator has written state. */
function mayBePunctuated(comparison: Comparison, topic: string, store: string): boolean {
  const { names, plan, topology, committed, layouts } = comparison
  const hasSameInputs = [...committed.keys()].every((input) => layouts.has(input))
  if (!hasSameInputs) return false

  const downstream = layouts.get(topic)!.repartitions.map(({ name }) => names.topic(name))
  const isBusy = (input: string) => committed.has(input) && !downstream.includes(input)
  const busyProcessors = [...plan.tasks.values()]
    .filter(({ topics }) => topics.some(isBusy))
    .flatMap(({ part }) => part.nodes.filter(({ name }) => topology.operatorOf(name) === 'custom'))
  const ancestors = topology.writersOf(store).flatMap((node) => [...topology.ancestorsOf(node)])
  return busyProcessors.some(({ name }) => ancestors.includes(name))
}
