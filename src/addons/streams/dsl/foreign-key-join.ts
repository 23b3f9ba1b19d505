// Implements foreign-key joins between two tables (KIP-213). Each row subscribes to its foreign key
// through a subscription topic. The task that owns that key stores the subscription and responds
// through a response topic, immediately and whenever its own row changes. A response for a row that
// has changed in the meantime is dropped.
//
// An inner join sends no response for some unmatched subscriptions, so a dropped response may have
// been the only one that deletes the old result. In that case the subscribing task asks again
// whether the foreign row exists.
//
// A dropped response counts as `late`.
import type { OperatorSupplier } from '../processor.ts'
import type { Change } from '../record.ts'
import { packFields, type Serde, Serdes } from '../serdes.ts'
import { type KeyValueStore, keyValueStoreBuilder } from '../state/key-value-store.ts'
import type { StoreBuilder } from '../state/state-store.ts'
import {
  type SubscriptionResponse,
  responseSerde,
  hashOf,
  type Subscription,
  subscriptionSerde,
} from './foreign-key-messages.ts'
import type { KTable } from './k-table.ts'
import { addRepartitionNodes, copartition, keySerde, type Stage, valueSerde } from './stage.ts'
import { tolerantGetter } from './table-changes.ts'
import { TableSource } from './table-source.ts'
import type { TableParts, TableView } from './table-view.ts'
import { idEncoderOf } from '../binary-serde.ts'
import { meetLookups, meetRows } from './table-meetings.ts'

/** Options of a foreign-key join. */
export interface TableJoined<VR> {
  /** The serde for the result values. */
  readonly value?: Serde<VR>
  /** Materializes the results in a state store with this name. */
  readonly as?: string
  /**
   * A name for the join. It is used in the names of the internal topics, which then stay the same
   * when the topology changes.
   */
  readonly name?: string
}

export interface ForeignKeyJoin<K, V, KO, VO, VR> {
  readonly isLeft: boolean
  readonly foreignKey: (value: V, key: K) => KO | null | undefined
  readonly joiner: (value: V, other: VO | null) => VR
  readonly joined: TableJoined<VR>
}

/**
 * The subscription store. Its key is the packed foreign key followed by the key of the subscribing
 * row.
 */
type Subscriptions = StoreBuilder<KeyValueStore<Uint8Array, Subscription>>
type PartitionedResponse<VO> = SubscriptionResponse<VO> & { readonly partition: number }

export function joinByForeignKey<K, V, KO, VO, VR>(
  rows: TableParts<K, V>,
  others: TableParts<KO, VO>,
  join: ForeignKeyJoin<K, V, KO, VO, VR>,
): KTable<K, VR> {
  const { graph } = rows.stage
  const { joined } = join
  const names = namesOf(rows.stage, joined)
  const key = keySerde(rows.stage, undefined, 'a foreign-key join')
  const value = valueSerde(rows.stage, undefined, 'a foreign-key join')
  const foreign = keySerde(others.stage, undefined, 'a foreign-key join')
  others.view.sendOldValues(true)
  rows.view.sendOldValues(true)
  const by = `the join ${names.result}`
  const meets = (table: Stage<unknown, unknown>, source: string) =>
    copartition(by, table, { ...table, sources: new Set([source]) })

  graph.process(
    { name: names.subscriber, operator: 'table-operator' },
    subscribe(join, { key, value, foreign }),
    [rows.stage.name],
  )
  const outward = { ...names.outward, key: foreign, value: subscriptionSerde, partitions: null }
  addRepartitionNodes(rows.stage, outward, [names.subscriber])
  meets(others.stage, outward.source)

  const store = keyValueStoreBuilder(names.store, { key: Serdes.bytes, value: subscriptionSerde })
  const stores = [store, ...others.view.stores()]
  graph.process(
    { name: names.receiver, operator: 'table-operator' },
    receive(store, others.view, foreign),
    [outward.source],
    stores,
  )
  graph.process(
    { name: names.notifier, operator: 'table-operator' },
    notify<KO, VO>(store, foreign),
    [others.stage.name],
    [store],
  )

  const back = {
    ...names.back,
    key,
    writtenKey: Serdes.bytes,
    value: responseSerde(valueSerde(others.stage, undefined, 'a foreign-key join')),
    partitions: null,
    partitionOf: (response: unknown) => (response as PartitionedResponse<VO>).partition,
  }
  addRepartitionNodes(rows.stage, back, [names.receiver, names.notifier])
  graph.topology.respondsTo.set(back.source, rows.stage.name)
  const sources = meets(rows.stage, back.source)
  const resolver = resolve(join, rows.view, { key, value }, names)
  graph.process(
    { name: names.resolver, operator: 'table-operator' },
    resolver,
    [back.source],
    rows.view.stores(),
  )
  meetRows(by, rows.stage)
  meetLookups(by, names.receiver, others.stage, Infinity)
  if (!join.isLeft) {
    const sink = { name: names.recheck, topic: outward.topic, key: foreign, value: outward.value }
    graph.topology.add({ kind: 'sink', ...sink }, [names.resolver])
  }

  const stage = { ...rows.stage, name: names.result, value: joined.value ?? null, sources }
  return addResultTable(stage, names, joined.as !== undefined)
}

function addResultTable<K, VR>(
  stage: Stage<K, VR>,
  names: { readonly results: string; readonly resolver: string },
  isNamed: boolean,
): KTable<K, VR> {
  const { graph } = stage
  // Build the store lazily, because the serde is required only if the results are materialized.
  const resultsOf = () =>
    keyValueStoreBuilder(names.results, {
      key: keySerde(stage, undefined, 'a foreign-key join'),
      value: valueSerde(stage, undefined, 'a foreign-key join'),
    })
  const table = new TableSource(graph.topology, stage.name, resultsOf, false)
  graph.process({ name: stage.name, operator: 'table-operator' }, table.supplier, [names.resolver])
  if (isNamed) table.stores()
  return graph.factories.table(stage, table)
}

/**
 * Generates the same node names and numbers as Kafka Streams, including the number of one processor
 * that exists only there.
 */
function namesOf({ graph }: Stage<unknown, unknown>, joined: TableJoined<unknown>) {
  const next = (suffix: string, prefix: string) =>
    joined.name === undefined ? graph.newName(prefix) : `${joined.name}-${suffix}`
  const of = (part: string) => `KTABLE-FK-JOIN-SUBSCRIPTION-${part}-`
  const ends = (way: string) => ({
    sink: next(`subscription-${way}-sink`, 'KTABLE-SINK-'),
    source: next(`subscription-${way}-source`, 'KTABLE-SOURCE-'),
  })
  const topic = `${next('subscription-registration', of('REGISTRATION'))}-topic`
  const subscriber = next('subscription-registration-processor', of('REGISTRATION'))
  const outward = { topic, ...ends('registration') }
  const store = next('subscription-store', of('STATE-STORE'))
  const receiver = next('subscription-receive', of('PROCESSOR'))
  next('subscription-join-foreign', of('PROCESSOR'))
  const notifier = next('foreign-join-subscription', of('PROCESSOR'))
  const back = {
    topic: `${next('subscription-response', of('RESPONSE'))}-topic`,
    ...ends('response'),
  }
  const resolver = next('subscription-response-resolver', of('RESPONSE-RESOLVER-PROCESSOR'))
  const result = next('result', 'KTABLE-FK-JOIN-OUTPUT-')
  const results = joined.as ?? graph.newStoreName('KTABLE-FK-JOIN-OUTPUT-')
  // Kafka Streams has no such node. It does not consume a node number, so that the generated names
  // of later stores are unaffected.
  const recheck = `${resolver}-recheck-sink`
  return {
    subscriber,
    outward,
    store,
    receiver,
    notifier,
    back,
    resolver,
    recheck,
    result,
    results,
  }
}

function subscribe<K, V, KO>(
  { isLeft, foreignKey }: Pick<ForeignKeyJoin<K, V, KO, unknown, unknown>, 'isLeft' | 'foreignKey'>,
  serdes: { key: Serde<K>; value: Serde<V>; foreign: Serde<KO> },
): OperatorSupplier<K, Change<V>, KO | null, Subscription> {
  const isSame = (one: KO, other: KO) =>
    Buffer.compare(serdes.foreign.serialize(one), serdes.foreign.serialize(other)) === 0
  return (context) => (record) => {
    const { newValue, oldValue } = record.value
    if (newValue === null && oldValue === null) return
    let from: KO | null = null
    let to: KO | null = null
    // If `foreignKey` throws for the old value, the join may still have a result from an even
    // earlier value of the row.
    let mayHaveResult = false
    try {
      if (oldValue !== null) from = foreignKey(oldValue, record.key) ?? null
    } catch (error) {
      context.ignoreFailure(error)
      mayHaveResult = true
    }
    const row = { rowKey: serdes.key.serialize(record.key), partition: context.partition }
    let hash: Uint8Array | null = null
    const send = (key: KO | null, instruction: Subscription['instruction']) =>
      context.forward({ ...record, key, value: { ...row, hash, instruction } })
    try {
      if (newValue !== null) {
        to = foreignKey(newValue, record.key) ?? null
        hash = hashOf(serdes.value.serialize(newValue))
      }
    } catch (error) {
      context.reportFailure(error)
      // Treat the row as deleted, because its new value cannot be processed.
      if (from !== null || (isLeft && oldValue !== null)) send(from, 'leave-and-answer')
      return
    }
    if (to === null && !isLeft) {
      if (newValue !== null) context.drop('null-key-or-value')
      if (from !== null || mayHaveResult) send(from, 'leave-and-answer')
      return
    }
    const hasMoved = from !== null && (to === null || !isSame(from, to))
    if (hasMoved) send(from, 'leave')
    // If the foreign key has changed, the old result must be deleted even if the new key has no
    // row.
    send(to, isLeft || hasMoved || mayHaveResult ? 'answer' : 'answer-if-found')
  }
}

function receive<KO, VO>(
  store: Subscriptions,
  others: TableView<KO, VO>,
  foreign: Serde<KO>,
): OperatorSupplier<KO | null, Subscription, Uint8Array, PartitionedResponse<VO>> {
  return (context) => {
    const subscriptions = context.getStateStore(store)
    const get = tolerantGetter(context, others)
    const count = context.watchJoin(store, others.stores()[0]!)
    const idOf = idEncoderOf(foreign)
    return (record) => {
      const { key, value: subscription } = record
      const { instruction, rowKey, partition, hash } = subscription
      const leaves = instruction === 'leave' || instruction === 'leave-and-answer'
      if (key !== null && instruction !== 'answer-if-missing') {
        const id = Buffer.concat([packFields([foreign.serialize(key)]), rowKey])
        subscriptions.put(id, leaves ? null : subscription)
      }
      if (leaves && key !== null) context.keys?.remove(idOf(key))
      if (instruction === 'leave') return
      const found = key === null ? null : get(key)
      if (found === null && key !== null && !leaves)
        context.keys?.enter(idOf(key), record.timestamp, true)
      if (found !== null && !leaves) context.keys?.use(key, record.timestamp, found.timestamp)
      count(key, found !== null)
      if (instruction === (found === null ? 'answer-if-found' : 'answer-if-missing')) return
      const other = leaves ? null : (found?.value ?? null)
      const timestamp = Math.max(record.timestamp, found?.timestamp ?? 0)
      context.forward({ ...record, key: rowKey, value: { hash, other, partition }, timestamp })
    }
  }
}

function notify<KO, VO>(
  store: Subscriptions,
  foreign: Serde<KO>,
): OperatorSupplier<KO, Change<VO>, Uint8Array, PartitionedResponse<VO>> {
  return (context) => {
    const subscriptions = context.getStateStore(store)
    const count = context.watchJoin(store, store)
    return (record) => {
      const other = record.value.newValue
      const prefix = packFields([foreign.serialize(record.key)])
      for (const [, { rowKey, hash, partition }] of subscriptions.prefixScan(prefix)) {
        if (other !== null) count(record.key, true)
        context.forward({ ...record, key: rowKey, value: { hash, other, partition } })
      }
    }
  }
}

function resolve<K, V, KO, VO, VR>(
  { isLeft, foreignKey, joiner }: ForeignKeyJoin<K, V, KO, VO, VR>,
  rows: TableView<K, V>,
  serdes: { key: Serde<K>; value: Serde<V> },
  children: { result: string; recheck: string },
): OperatorSupplier<K, SubscriptionResponse<VO>, K | KO, VR | Subscription | null> {
  return (context) => {
    const get = tolerantGetter(context, rows)
    /**
     * Returns the current row, or null if it is missing or its value cannot be processed.
     * `result` is the hash in the response. The foreign key is computed only if that hash belongs
     * to a different value of the row.
     */
    const currentRow = (key: K, result: Uint8Array | null) => {
      const row = get(key)
      if (row === null) return null
      try {
        const hash = hashOf(serdes.value.serialize(row.value))
        const hasResponse = result !== null && Buffer.compare(result, hash) === 0
        const foreign = hasResponse ? null : (foreignKey(row.value, key) ?? null)
        return { ...row, hash, hasResponse, foreignKey: foreign }
      } catch (error) {
        context.ignoreFailure(error)
        return null
      }
    }
    /**
     * Calls the joiner. If it fails and the failure is tolerated, the result is null, which deletes
     * the previous result.
     */
    const join = (value: V, other: VO | null): VR | null => {
      try {
        return joiner(value, other)
      } catch (error) {
        context.reportFailure(error)
        return null
      }
    }
    return (record) => {
      const { hash, other } = record.value
      const row = currentRow(record.key, hash)
      if (row === null ? hash === null : row.hasResponse) {
        const isJoined = row !== null && (other !== null || isLeft)
        const value = isJoined ? join(row.value, other) : null
        return context.forward({ ...record, value }, children.result)
      }
      context.drop('late')
      if (isLeft || other !== null) return
      if (row === null || row.foreignKey === null) {
        return context.forward({ ...record, value: null }, children.result)
      }
      // Forwarding the outdated tombstone could delete a newer result from another partition.
      // Instead, ask whether the row's current foreign key has a match.
      const rowKey = serdes.key.serialize(record.key)
      const { partition } = context
      const value: Subscription = {
        instruction: 'answer-if-missing',
        rowKey,
        partition,
        hash: row.hash,
      }
      const timestamp = Math.max(record.timestamp, row.timestamp)
      context.forward({ ...record, key: row.foreignKey, value, timestamp }, children.recheck)
    }
  }
}
