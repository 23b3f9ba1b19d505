// Finds stores that are gone, have changed, have missed input, or would start without state.
//
// Up to 0.10.0, an idle partition kept the layout of an earlier topology. So a store counts as
// changed only if no commit has its present form.
import { maxOf } from '../../../../../base/arrays.ts'
import { canPassStoreName, isGeneratedName } from '../../describe.ts'
import { checksumOf, type StoreLayout } from '../../runtime/commit-metadata.ts'
import { listOf } from '../../runtime/waits.ts'
import { type Change, type Commit, commitsOf, type Comparison } from './comparison.ts'
import { ask, type Inquiry } from './facts.ts'
import { previousName } from './layout.ts'

/** An input topic of which the application has processed records. */
interface Input {
  readonly topic: string
  readonly commits: readonly Commit[]
  readonly stores: readonly StoreLayout[]
  /** The stores that the topic fed before. Each commit lists its own, so names can repeat. */
  readonly oldStores: readonly StoreLayout[]
}

const UNDO = 'undo the edit'

export function* compareStores(comparison: Comparison): Inquiry<Change[]> {
  /** By store, because several inputs can feed one. */
  const changes = new Map<string, Change>()
  for (const [topic, { stores }] of comparison.layouts) {
    const commits = commitsOf(comparison, topic)
    if (commits.length === 0) continue
    const oldStores = commits.flatMap(({ layout }) => layout?.stores ?? [])
    const input = { topic, commits, stores, oldStores }
    for (const { name } of goneStores(comparison, input).filter(isBuffer))
      if (yield* holdsEntries(comparison, name))
        changes.set(name, lostBuffer(name, undoRenaming(comparison, input)))
    for (const store of stores.filter(({ name }) => !changes.has(name))) {
      const change = yield* compareStore(comparison, input, store)
      if (change !== null) changes.set(store.name, change)
    }
  }
  return [...changes.values()]
}

/** A buffer holds results back. Unlike other stores, it needs no earlier input. */
function isBuffer({ kind }: StoreLayout): boolean {
  return kind === 'suppression' || kind === 'outer-join'
}

function holdsEntries({ names }: Comparison, store: string): Inquiry<boolean> {
  return ask('hasEntries', names.changelog(store))
}

function accepting(store: string, effect: string): Pick<Change, 'acceptance'> {
  return { acceptance: { name: `store:${store}`, effect } }
}

/** Returns how to get back the generated name of a store that has no option for it. */
function undoRenaming({ layouts }: Comparison, { topic, commits }: Input): string {
  const { length } = layouts.get(topic)!.repartitions
  const hasMore = commits.some(({ layout }) => layout && layout.repartitions.length < length)
  return hasMore ? `pass { keepNames: true } to each new repartition(), or ${UNDO}` : UNDO
}

function lostBuffer(name: string, remedy: string): Change {
  const renamed = isGeneratedName(name)
    ? ". Adding or removing an operator renames such a store, unless its operator has the option 'name'"
    : ''
  return {
    problem: `Store ${name} is gone from the topology, but still holds results back${renamed}`,
    remedy,
    ...accepting(name, 'these results are lost'),
  }
}

function goneStores({ topology }: Comparison, { oldStores }: Input): StoreLayout[] {
  const remaining = new Set(topology.stores().map(({ name }) => name))
  const byName = new Map(oldStores.map((store) => [store.name, store]))
  return [...byName.values()].filter(({ name }) => !remaining.has(name))
}

function* compareStore(
  comparison: Comparison,
  input: Input,
  store: StoreLayout,
): Inquiry<Change | null> {
  const { name } = store
  const isNew = comparison.newTopics.has(comparison.names.changelog(name))
  const isFed = wasFed(comparison, input, name)
  if (isBuffer(store) && !isFed && (isNew || !(yield* holdsEntries(comparison, name)))) return null
  if (isNew) return emptyStore(comparison, input, store)
  if (!isFed) {
    return {
      problem:
        `Store ${name} has missed records of ${input.topic}, which a topology without it has ` +
        'processed. Adding or removing an operator renames unnamed stores',
      remedy: UNDO,
      ...accepting(name, 'the store continues without those records'),
    }
  }
  const change = changedStore(comparison, input, store)
  if (change !== null && (!isBuffer(store) || (yield* holdsEntries(comparison, name))))
    return change
  return (
    (yield* movedKeys(comparison, input, store)) ?? (yield* deletedWindows(comparison, input, name))
  )
}

/** Names the stores that are gone, because they may have been renamed. */
function emptyStore(comparison: Comparison, input: Input, store: StoreLayout): Change {
  const problem = `Store ${store.name} has no state, although the application has already processed records of ${input.topic}`
  const acceptance = accepting(store.name, 'the store starts empty')
  const gone = goneStores(comparison, input).filter(({ kind }) => kind === store.kind)
  if (gone.length === 0) {
    const causes = 'The store is new or renamed, or its changelog was deleted'
    return { problem: `${problem}. ${causes}`, ...acceptance }
  }
  const similar = gone.filter(({ outputs }) => outputs === store.outputs)
  const names = (similar.length === 1 ? similar : gone).map(({ name }) => name)
  const how = names.length === 1 ? `{ as: '${names[0]}' }` : "its old name in the option 'as'"
  return {
    problem:
      `${problem}. It was probably named ${names.length === 1 ? '' : 'one of '}${listOf(names)}. ` +
      'Adding or removing an operator renames unnamed stores',
    remedy: names.every(canPassStoreName)
      ? `pass ${how} to its operator`
      : undoRenaming(comparison, input),
    ...acceptance,
  }
}

/** Whether the topic fed the store at each commit, as far as the commits show. */
function wasFed({ topology }: Comparison, { commits }: Input, store: string): boolean {
  // A processor that is newly connected to an existing store may only read it.
  const isShared = topology.writersOf(store).length > 1 && !isGeneratedName(store)
  return commits.every(({ layout, stores: checksums }) => {
    if (layout && !isShared) return layout.stores.some(({ name }) => name === store)
    // The checksums say only whether the store existed.
    return checksums?.includes(checksumOf(store)) ?? true
  })
}

/** Returns the first change to a store that keeps its name, and would misread its entries. */
function changedStore(comparison: Comparison, input: Input, store: StoreLayout): Change | null {
  const { topic, stores, oldStores } = input
  const { name, numbers, side } = store
  const oldVersions = oldStores.filter((old) => old.name === name)
  if (oldVersions.length === 0) return null

  // A custom store may wrap a built-in one.
  if (store.kind && oldVersions.every((old) => old.kind && shapeOf(old) !== shapeOf(store))) {
    const problem = `Store ${name} has changed from ${shapeOf(oldVersions[0]!)} to ${shapeOf(store)}`
    return { problem, remedy: `${UNDO}. A store with another name starts empty` }
  }

  if (numbers && oldVersions.every((old) => old.numbers && old.numbers !== numbers)) {
    const problem = `The values of store ${name} have changed from Serdes.${oldVersions[0]!.numbers} to Serdes.${numbers}`
    return { problem, remedy: `${UNDO}. A store with another name starts empty` }
  }

  if (side && oldVersions.every((old) => old.side && old.side !== side)) {
    const problem = `${topic} has become the ${side} side of the join that uses store ${name}`
    return { problem, remedy: UNDO }
  }

  const previous = previousName(comparison.topology, name, oldStores, stores)
  if (previous === undefined) return null
  return {
    problem: `The operator that used store ${previous} now seems to use ${name}, which has the state of another operator`,
    remedy: canPassStoreName(previous) ? `pass { as: '${previous}' } to it` : UNDO,
  }
}

function shapeOf({ kind, windows }: StoreLayout): string {
  return windows ?? `a ${kind} store`
}

/** Finds an added or removed repartition before the store that moves a key to another task. */
function* movedKeys(
  { names }: Comparison,
  { topic, commits, oldStores }: Input,
  { name, isDirect }: StoreLayout,
): Inquiry<Change | null> {
  const oldVersions = oldStores.filter((old) => old.name === name)
  if (oldVersions.length === 0 || oldVersions.some((old) => old.isDirect === isDirect)) return null
  const ends = commits.map(({ partition, offset }) => [partition, offset] as const)
  const count = yield* ask('partitionCount', names.changelog(name))
  const movedKey = yield* ask('movedKey', topic, ends, count)
  if (movedKey === null) return null
  const change = `A repartition of ${topic} was ${isDirect ? 'removed' : 'added'} before store ${name}`
  return { problem: `${change}, which separates keys from their state: ${movedKey}`, remedy: UNDO }
}

/** Finds open windows that retention has deleted from the changelog of an earlier release. */
function* deletedWindows(
  { names, topology }: Comparison,
  { commits }: Input,
  name: string,
): Inquiry<Change | null> {
  const { retentionMs } = topology.stores().find((store) => store.name === name)!
  if (retentionMs === null) return null
  const topic = names.changelog(name)
  const count = yield* ask('partitionCount', topic)
  for (const { partition, isOld, times } of commits) {
    if (!isOld || times.length === 0 || partition >= count) continue
    const start = yield* ask('logStartOffset', topic, partition)
    if (start === 0) continue
    const first = yield* ask('firstRecord', topic, new Map([[partition, start]]))
    const expiredBefore = maxOf(times.map(([, ms]) => ms)) - retentionMs
    if (first !== undefined && first.timestamp <= expiredBefore) continue
    return {
      problem: `Store ${name} lacks open windows, because retention has deleted records of ${topic}-${partition}`,
      ...accepting(name, 'these windows start empty'),
    }
  }
  return null
}
