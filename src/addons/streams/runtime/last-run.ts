// Compares what the last run of an application left on the cluster with what its topology needs
// now, and warns once about each difference that can change a result. It changes nothing, and stays
// silent if an earlier release has left no evidence.
import type { Warnings } from '../../../../base/warnings.ts'
import { findGroup } from '../../../client/admin.ts'
import {
  type Client,
  committedOffsetsAndMetadata,
  type ConsumedRecord,
} from '../../../client/index.ts'
import { isGeneratedName } from '../describe.ts'
import { storeKind } from '../state/state-store.ts'
import type { Topology } from '../topology.ts'
import {
  checksumOf,
  type Layout,
  type Named,
  parseMetadata,
  type StoreLayout,
} from './commit-metadata.ts'
import { describeMovedKey, findRecord } from './evidence.ts'
import { inputsOf, type Names } from './plan.ts'
import type { Planner } from './planner.ts'
import { START_AGAIN } from './state-warnings.ts'
import { listOf } from './waits.ts'

interface ComparisonOptions {
  readonly client: Client
  readonly topology: Topology
  readonly names: Names
  readonly planner: Planner
  readonly warnings: Warnings
}

interface Comparison extends ComparisonOptions {
  readonly committed: Awaited<ReturnType<typeof committedOffsetsAndMetadata>>
  /** The layout of each input topic in this topology. */
  readonly layouts: ReadonlyMap<string, Layout>
  /** Takes a cause, the difference with its effect, and any remedy other than starting again. */
  readonly warn: (cause: string, problem: string, remedy?: string) => void
}

const INTERNAL_TOPIC = /-(repartition|subscription-.+-topic)$/i

/** Must run before the instance commits. Rejects with KafkaError, PeerError or ClientError. */
export async function compareWithLastRun(options: ComparisonOptions): Promise<void> {
  const { client, names, planner, warnings } = options
  const committed = await committedOffsetsAndMetadata(client, names.applicationId)
  const layouts = new Map(inputsOf(planner.plan()).map((one) => [one, layoutOf(options, one)]))
  const warn: Comparison['warn'] = (cause, problem, remedy = '') =>
    warnings.raise(cause, `${problem}. To process the input again, ${START_AGAIN}${remedy}`)
  for (const compare of [compareStores, compareRepartitionTopics, compareOffsets])
    await compare({ ...options, committed, layouts, warn })
}

/** Describes the part of the topology that a topic on the cluster feeds. */
export function layoutOf(
  { topology, names }: Pick<ComparisonOptions, 'topology' | 'names'>,
  topic: string,
): Layout {
  const sources = topology.sources().filter((source) => names.isRead(source, topic))
  const isFed = (nodes: ReadonlySet<string>) => sources.some(({ name }) => nodes.has(name))
  const outputSinks = topology.whole().nodes.flatMap((node) => {
    if (node.kind !== 'sink' || typeof node.topic !== 'string') return []
    const ancestors = topology.ancestorsOf(node.name)
    return topology.repartitionTopics.has(node.topic) ? [] : { to: node.topic, ancestors }
  })
  const outputsOf = (node: string) => {
    const fed = outputSinks.filter(({ ancestors }) => ancestors.has(node))
    return checksumOf(String(fed.map(({ to }) => to).sort()))
  }
  const stores = topology.stores().flatMap((store) => {
    const { name, windows } = store
    const writers = topology.writersOf(name)
    if (!writers.some((node) => isFed(topology.ancestorsOf(node)))) return []
    const isDirect = writers.some((node) => isFed(topology.upstreamOf(node)))
    return { name, outputs: outputsOf(writers[0]!), kind: storeKind(store), windows, isDirect }
  })
  const repartitions = topology
    .sources()
    .filter((one) => !sources.includes(one) && isFed(topology.ancestorsOf(one.name)))
    .map(({ name, topics }) => ({ name: topics[0]!, outputs: outputsOf(name) }))
  return { stores, repartitions }
}

/** Returns the previous name of an operator that now has the generated name of another one. */
function previousName(name: string, before: readonly Named[], now: readonly Named[]) {
  const outputsOf = (one: string) => now.find((each) => each.name === one)?.outputs
  const same = before.filter(({ outputs }) => outputs === outputsOf(name))
  if (!isGeneratedName(name) || same.some((old) => old.name === name)) return undefined
  const previous = same.find((old) => outputsOf(old.name) !== old.outputs)?.name
  // If both names remain and no operator has this one's old outputs, only the outputs were edited.
  const fed = new Set(now.map(({ outputs }) => outputs))
  const isMoved = before.some((old) => old.name === name && fed.has(old.outputs))
  return previous && (isMoved || outputsOf(previous) === undefined) ? previous : undefined
}

/** Returns the commits of the partitions of a topic that had records, with their metadata. */
function commitsOf({ committed }: Comparison, topic: string) {
  return [...(committed.get(topic) ?? [])]
    .filter(([, { offset }]) => offset > 0)
    .map(([partition, { offset, metadata }]) => ({ partition, offset, ...parseMetadata(metadata) }))
}

/** Finds the stores that are new or gone, or have missed input. */
async function compareStores(comparison: Comparison): Promise<void> {
  const { names, planner, topology, layouts, warn } = comparison
  const [empty, processed, gone] = [[] as string[], [] as string[], new Map<string, string>()]
  for (const [topic, { stores }] of layouts) {
    const commits = commitsOf(comparison, topic)
    for (const { name, kind, outputs } of commits.flatMap(({ layout }) => layout?.stores ?? [])) {
      if (topology.stores().some((store) => store.name === name)) continue
      const [now, rival] = stores.filter((one) => one.kind === kind && one.outputs === outputs)
      gone.set(name, now && !rival ? `${name} (probably now ${now.name})` : name)
      if (kind !== 'suppression' && kind !== 'outer-join') continue
      warn(`gone ${name}`, `Store ${name} is gone, so any results that it held back are lost`)
    }
    const missed: string[] = []
    for (const store of commits.length > 0 ? stores : []) {
      const { name } = store
      // A processor that is newly connected to an existing store may only read it.
      const isShared = topology.writersOf(name).length > 1 && !isGeneratedName(name)
      const wasFed = commits.every(({ layout, stores: all }) =>
        layout && !isShared
          ? layout.stores.some((old) => old.name === name)
          : (all?.includes(checksumOf(name)) ?? true),
      )
      if (planner.hasCreated(names.changelog(name))) {
        empty.push(name)
        processed.push(topic)
      } else if (wasFed) await compareKeptStore(comparison, topic, store)
      else missed.push(name)
    }
    if (missed.length === 0) continue
    warn(
      `missed ${listOf(missed)}`,
      `The state in ${listOf(missed)} has missed records of ${topic}, which a topology with other ` +
        'stores has processed. Adding or removing an operator renames unnamed stores',
    )
  }
  if (empty.length === 0) return
  const problem = `Starting with no state in ${listOf(empty)}, although the application has already processed records of ${listOf(processed)}`
  const causes = 'The store is new or renamed, or its changelog was deleted'
  if (gone.size === 0) return warn('new stores', `${problem}. ${causes}`)
  // The stores of joins and of suppress get a suffix, so no option can restore a generated name.
  const how = [...gone.keys()].some((name) => /SUPPRESS|-store$|SUBSCRIPTION/i.test(name))
    ? 'undo the edit'
    : "pass each old name in the option 'as' of the operator that had it"
  warn(
    'new stores',
    `${problem}. Adding or removing an operator renames unnamed stores. These stores are no longer used: ${listOf([...gone.values()])}`,
    `. To keep the old state instead, which lacks the records of this run (whose wrong results stay in the output topics), ${how}`,
  )
}

/** Finds another shape, another operator or another partitioning of a store that keeps its name. */
async function compareKeptStore(comparison: Comparison, topic: string, store: StoreLayout) {
  const { client, names, layouts, warn } = comparison
  const [{ name, isDirect }, { stores }] = [store, layouts.get(topic)!]
  const commits = commitsOf(comparison, topic)
  const before = commits.flatMap(({ layout }) => layout?.stores ?? [])
  const shapeOf = ({ kind, windows }: StoreLayout) => windows ?? `a ${kind ?? 'custom'} store`
  const reshaped = before.find((old) => old.name === name && shapeOf(old) !== shapeOf(store))
  if (reshaped !== undefined) {
    const change = `Store ${name} has changed from ${shapeOf(reshaped)} to ${shapeOf(store)}`
    return warn(`shape ${name}`, `${change}, so the results that use its old entries are wrong`)
  }
  const previous = previousName(name, before, stores)
  if (previous !== undefined) {
    const change = `The operator that used store ${previous} now seems to use ${name}`
    return warn(`taken ${name}`, `${change}, so it has the state of another operator`)
  }
  const rerouted = commits.filter(({ layout }) =>
    layout?.stores.some((old) => old.name === name && old.isDirect !== isDirect),
  )
  const { partitions } = await client.topic(names.changelog(name))
  const ends = rerouted.map(({ partition, offset }) => [partition, offset] as const)
  const moved = await describeMovedKey(client, topic, ends, partitions.length)
  if (moved === null) return
  const change = `A repartition of ${topic} was ${isDirect ? 'removed' : 'added'} before store ${name}`
  const remedy = ', with a repartition after the source'
  warn(`moved ${topic}`, `${change}, which separates keys from their state: ${moved}`, remedy)
}

/** Finds the records that wait in repartition topics which their operator no longer reads. */
async function compareRepartitionTopics(comparison: Comparison): Promise<void> {
  const { client, names, committed, layouts, warn } = comparison
  const [prefix, topics] = [`${names.applicationId}-`, [...committed.keys()]]
  const now = [...layouts.values()].flatMap(({ repartitions }) => repartitions)
  const before = topics
    .flatMap((topic) => commitsOf(comparison, topic))
    .flatMap(({ layout }) => layout?.repartitions ?? [])
  const known = topics.filter((one) => one.startsWith(prefix) && INTERNAL_TOPIC.test(one))
  for (const topic of new Set([...known, ...before.map(({ name }) => prefix + name)])) {
    const name = topic.slice(prefix.length)
    if (layouts.has(topic) && previousName(name, before, now) === undefined) continue
    let count = 0
    const from = new Map<number, number>()
    for (const { partitionIndex: at } of (await client.metadata([topic])).topics[0]!.partitions)
      from.set(at, committed.get(topic)?.get(at)?.offset ?? 0)
    // Count the records, because the lag includes transaction markers.
    if (from.size > 0)
      await findRecord(client, topic, () => ++count === 0, from).catch(() => undefined)
    if (count === 0) continue
    const unread = `${count} unread ${count === 1 ? 'record' : 'records'} of ${topic}`
    if (layouts.has(topic)) {
      const cause = 'another operator now, which has taken its generated name'
      warn(`taken ${topic}`, `The ${unread} seem to reach ${cause}`)
      continue
    }
    const how = name.endsWith('-repartition')
      ? `pass { name: '${name.replace(/-repartition$/, '')}' } to the grouping that wrote it, or to a repartition() in its place`
      : 'undo the edit'
    warn(
      `abandoned ${topic}`,
      `The results lack ${unread}, which this topology no longer uses. Adding or removing an ` +
        'operator renames unnamed repartition topics',
      `. To process only these records, stop the application when it has no lag, and ${how}. To discard them, delete the topic`,
    )
  }
}

/** Returns the oldest of the next records in the partitions whose offsets no task has committed. */
async function oldestUnread({ client, committed }: Comparison, topic: string) {
  const commits = committed.get(topic)
  let oldest: ConsumedRecord | undefined
  for (const { partitionIndex: at } of (await client.topic(topic)).partitions) {
    const commit = commits?.get(at)
    if (commits && (commit === undefined || commit.metadata)) continue
    const next = await findRecord(client, topic, undefined, new Map([[at, commit?.offset ?? 0]]))
    if (next && next.timestamp < (oldest?.timestamp ?? Infinity)) oldest = next
  }
  return oldest
}

/** Finds offsets that were reset or deleted under stores and repartition topics with data. */
async function compareOffsets(comparison: Comparison): Promise<void> {
  const { client, names, planner, topology, committed, layouts, warn } = comparison
  const isCommitted = (store: string) =>
    [...committed.keys()].some((one) => layouts.get(one)?.stores.some(({ name }) => name === store))
  for (const [topic, { stores }] of layouts) {
    const commits = committed.get(topic)
    if (commits ? [...commits.values()].every((one) => one.metadata) : planner.hasCreated(topic))
      continue
    const [changelogs, kept] = [[] as string[], [] as string[]]
    for (const { name } of stores) {
      const changelog = names.changelog(name)
      if (planner.hasCreated(changelog) || (!commits && isCommitted(name))) continue
      changelogs.push(changelog)
      // A table that reads its records again ends with the same rows.
      const isTable = /^(KTABLE-SOURCE|KSTREAM-TOTABLE)-/.test(topology.writersOf(name)[0]!)
      if (!isTable && (await findRecord(client, changelog))) kept.push(name)
    }
    const isRepeated = names.isOwn(topic) && (commits !== undefined || committed.size === 0)
    const next = kept.length > 0 || isRepeated ? await oldestUnread(comparison, topic) : undefined
    if (next === undefined) continue
    const reset = commits?.get(next.partition)
    // Up to 0.3.0, Samsa committed offsets without metadata, as tools do. Up to 0.6.0, a task that
    // only a punctuator had changed did not commit at all. Both leave state that is older than the
    // unread records. The event times of an extractor cannot be compared with their timestamps.
    const hasExtractor = topology.sources().some((one) => one.timestamp && names.isRead(one, topic))
    const isAhead = ({ timestamp }: ConsumedRecord) => hasExtractor || timestamp >= next.timestamp
    let isProven = reset ? reset.offset === 0 : stores.length === 0
    for (const one of changelogs)
      isProven ||= (await findRecord(client, one, isAhead)) !== undefined
    if (!isProven) continue
    // A running instance may be about to commit for the first time, or be of an early release.
    const state = (await findGroup(client, names.applicationId))?.groupState
    // A crash before the first commit leaves the group without offsets too, but does not delete it.
    const hasOtherInput = [...committed.keys()].some((one) => !layouts.has(one))
    if (state && (state !== 'Empty' || (!reset && (kept.length === 0 || !hasOtherInput)))) continue
    const change = reset
      ? `The offset of ${topic}-${next.partition} was reset to ${reset.offset}`
      : `Group ${names.applicationId} has no offsets for ${topic} (they were deleted or have expired, or the topic is new)`
    const holder =
      kept.length > 0
        ? `these stores keep their state: ${listOf(kept)}`
        : 'this repartition topic keeps its records'
    return warn(
      'offsets',
      `${change}, but ${holder}. Any repeated record counts again, or is too late for its window, and any skipped record is missing`,
    )
  }
}
