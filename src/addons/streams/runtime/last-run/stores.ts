// Warns about stores that are gone, have changed, have missed input, or start without state.
import { canPassStoreName, isGeneratedName } from '../../describe.ts'
import { checksumOf, type StoreLayout } from '../commit-metadata.ts'
import { describeMovedKey } from '../evidence.ts'
import { listOf } from '../waits.ts'
import { type Commit, commitsOf, type Comparison, warn } from './comparison.ts'
import { previousName } from './layout.ts'

/** An input topic of which the application has processed records. */
interface Input {
  readonly topic: string
  readonly commits: readonly Commit[]
  readonly stores: readonly StoreLayout[]
  /** The stores that the topic fed before. Each commit lists its own, so names can repeat. */
  readonly oldStores: readonly StoreLayout[]
}

export async function compareStores(comparison: Comparison): Promise<void> {
  const inputs: Input[] = []
  for (const [topic, { stores }] of comparison.layouts) {
    const commits = commitsOf(comparison, topic)
    if (commits.length === 0) continue
    const oldStores = commits.flatMap(({ layout }) => layout?.stores ?? [])
    const input = { topic, commits, stores, oldStores }
    inputs.push(input)
    warnOfLostResults(comparison, input)
    await compareStoresWithState(comparison, input)
  }
  warnOfEmptyStores(comparison, inputs)
}

function warnOfLostResults(comparison: Comparison, input: Input): void {
  for (const { name, kind } of goneStores(comparison, input)) {
    if (kind !== 'suppression' && kind !== 'outer-join') continue
    warn(
      comparison,
      `gone ${name}`,
      `Store ${name} is gone, so any results that it held back are lost`,
    )
  }
}

function goneStores({ topology }: Comparison, { oldStores }: Input): StoreLayout[] {
  const remaining = new Set(topology.stores().map(({ name }) => name))
  return oldStores.filter(({ name }) => !remaining.has(name))
}

function startsEmpty({ planner, names }: Comparison, store: StoreLayout): boolean {
  return planner.hasCreated(names.changelog(store.name))
}

async function compareStoresWithState(comparison: Comparison, input: Input): Promise<void> {
  const missed: string[] = []
  for (const store of input.stores) {
    if (startsEmpty(comparison, store)) continue
    if (wasFed(comparison, input, store.name)) await warnOfChangedStore(comparison, input, store)
    else missed.push(store.name)
  }
  if (missed.length === 0) return
  warn(
    comparison,
    `missed ${listOf(missed)}`,
    `The state in ${listOf(missed)} has missed records of ${input.topic}, which a topology with ` +
      'other stores has processed. Adding or removing an operator renames unnamed stores',
  )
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

/** Warns of the first change to a store that keeps its name and its state. */
async function warnOfChangedStore(
  comparison: Comparison,
  input: Input,
  store: StoreLayout,
): Promise<void> {
  const { topic, stores, oldStores } = input
  const { name, side } = store
  const oldVersions = oldStores.filter((old) => old.name === name)

  const reshaped = oldVersions.find((old) => shapeOf(old) !== shapeOf(store))
  if (reshaped !== undefined) {
    const change = `Store ${name} has changed from ${shapeOf(reshaped)} to ${shapeOf(store)}`
    const effect = 'the results that use its old entries are wrong'
    return warn(comparison, `shape ${name}`, `${change}, so ${effect}`)
  }

  if (side && oldVersions.some((old) => old.side && old.side !== side)) {
    const change = `${topic} has become the ${side} side of the join that uses store ${name}`
    const effect = "its old records are joined as the other side's"
    return warn(comparison, `side ${name}`, `${change}, so ${effect}`)
  }

  const previous = previousName(comparison.topology, name, oldStores, stores)
  if (previous !== undefined) {
    const change = `The operator that used store ${previous} now seems to use ${name}`
    return warn(comparison, `taken ${name}`, `${change}, so it has the state of another operator`)
  }

  await warnOfMovedKeys(comparison, input, store)
}

function shapeOf({ kind, windows }: StoreLayout): string {
  return windows ?? `a ${kind ?? 'custom'} store`
}

/** Warns if a repartition was added or removed before the store, and a key has changed its task. */
async function warnOfMovedKeys(
  comparison: Comparison,
  { topic, commits }: Input,
  { name, isDirect }: StoreLayout,
): Promise<void> {
  const { client, names } = comparison
  const hadOtherRoute = (old: StoreLayout) => old.name === name && old.isDirect !== isDirect
  const ends = commits
    .filter(({ layout }) => layout?.stores.some(hadOtherRoute))
    .map(({ partition, offset }) => [partition, offset] as const)
  const { partitions } = await client.topic(names.changelog(name))
  const movedKey = await describeMovedKey(client, topic, ends, partitions.length)
  if (movedKey === null) return
  const change = `A repartition of ${topic} was ${isDirect ? 'removed' : 'added'} before store ${name}`
  warn(
    comparison,
    `moved ${topic}`,
    `${change}, which separates keys from their state: ${movedKey}`,
    ', with a repartition after the source',
  )
}

/** Covers all inputs, and names the stores that are gone, because they may have been renamed. */
function warnOfEmptyStores(comparison: Comparison, inputs: readonly Input[]): void {
  const empty = inputs.flatMap(({ topic, stores }) =>
    stores.filter((store) => startsEmpty(comparison, store)).map(({ name }) => ({ name, topic })),
  )
  if (empty.length === 0) return
  const problem =
    `Starting with no state in ${listOf(empty.map(({ name }) => name))}, although the ` +
    `application has already processed records of ${listOf(empty.map(({ topic }) => topic))}`

  const gone = new Map<string, string>()
  for (const input of inputs) {
    for (const old of goneStores(comparison, input)) gone.set(old.name, describeGone(old, input))
  }
  if (gone.size === 0) {
    const causes = 'The store is new or renamed, or its changelog was deleted'
    return warn(comparison, 'new stores', `${problem}. ${causes}`)
  }
  const how = [...gone.keys()].every((name) => canPassStoreName(name))
    ? "pass each old name in the option 'as' of the operator that had it"
    : 'undo the edit'
  warn(
    comparison,
    'new stores',
    `${problem}. Adding or removing an operator renames unnamed stores. These stores are no ` +
      `longer used: ${listOf([...gone.values()])}`,
    '. To keep the old state instead, which lacks the records of this run (whose wrong results ' +
      `stay in the output topics), ${how}`,
  )
}

/** Names the store's successor if exactly one store has the same kind and outputs. */
function describeGone(old: StoreLayout, { stores }: Input): string {
  const similar = stores.filter(({ kind, outputs }) => kind === old.kind && outputs === old.outputs)
  return similar.length === 1 ? `${old.name} (probably now ${similar[0]!.name})` : old.name
}
