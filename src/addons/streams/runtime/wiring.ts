// Creates the consumer, the producer and the worker of an instance, and connects them.
import { type Client, Consumer, Producer } from '../../../client/index.ts'
import { CacheBudget } from '../cache-budget.ts'
import { SchemaWatch } from '../schema-watch.ts'
import type { StateStore } from '../state/state-store.ts'
import type { Topology } from '../topology.ts'
import { type Group, groupOf } from './group.ts'
import type { Instance } from './instance.ts'
import { atLeastOnce, TransactionalWriter } from './output-writers.ts'
import type { Planner } from './planner.ts'
import type { Replicas } from './replicas.ts'
import { Standbys } from './standbys.ts'
import { checkState } from './startup.ts'
import type { TopicWatch } from './topic-watch.ts'
import { needsTransactions } from './transactions.ts'
import { Worker } from './worker.ts'

/**
 * The heartbeat interval. It also determines how soon the other members learn that an instance has
 * joined.
 */
const HEARTBEAT_MS = 500
const REBALANCE_TIMEOUT_MS = 60_000

interface Prepared {
  readonly client: Client
  readonly globalStores: ReadonlyMap<string, StateStore>
  /** Called with each error that the producer retries, and with null when it recovers. */
  readonly onProducerError: (error: Error | null) => void
  readonly planner: Planner
  readonly replicas: Replicas
  readonly watch: TopicWatch
}

export interface Runtime {
  readonly planner: Planner
  readonly consumer: Consumer
  readonly producer: Producer
  readonly worker: Worker
  readonly standbys: Standbys
  readonly group: Group
  readonly watch: TopicWatch
}

export function createRuntime(instance: Instance, prepared: Prepared): Runtime {
  const { client, planner, replicas, watch, globalStores, onProducerError } = prepared
  const { names, monitor, topology, codecs, warn, fail, metadataMaxAgeMs, options } = instance
  const { applicationId, stateStoreCacheMaxBytes: maxBytes = 0 } = options
  const isExactlyOnce = needsTransactions(topology, options)
  const owned = () => worker.owned()
  const member = { topology, names, planner, replicas, owned, warn }
  const group = groupOf(options, { ...member, monitor })
  const standbys = new Standbys({ client, codecs, names, replicas, fail })
  const consumer: Consumer = new Consumer({
    client,
    groupId: applicationId,
    codecs,
    protocol: group.protocol,
    heartbeatIntervalMs: HEARTBEAT_MS,
    rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
    // Restoring a store can take any amount of time.
    maxPollIntervalMs: Infinity,
    metadataMaxAgeMs,
    onlyCommitted: true,
    mergesPartitions: true,
    ...fetchLimitOf(topology),
    // A source's `reset` applies only if there is no committed offset. Applying it to an
    // out-of-range offset could skip existing records.
    reset: () => 'earliest',
    onRetriableError: (error) => monitor.noteError(error, 'open'),
  })
  const schemas = new SchemaWatch(topology)
  const producing = {
    client,
    metadataMaxAgeMs,
    onRetriableError: onProducerError,
    checkTopic: schemas.check,
  }
  const producer = new Producer({ ...producing, client: client.fork() })
  const worker: Worker = new Worker({
    topology,
    planner,
    names,
    client,
    consumer,
    codecs,
    replicas,
    standbys,
    watch,
    schemas,
    monitor,
    eventClock: instance.eventClock,
    warnings: instance.warnings,
    drops: instance.dropWarnings,
    counts: instance.counts,
    standbyTasks: group.standbyTasks,
    clock: instance.clock,
    globalStores,
    unreadable: options.unreadableRecords ?? 'fail',
    failed: options.failedRecords ?? 'fail',
    cache: maxBytes === 0 ? undefined : new CacheBudget(maxBytes, (text) => warn(text, null)),
    isExactlyOnce,
    writer: isExactlyOnce
      ? new TransactionalWriter(producing, consumer, applicationId)
      : atLeastOnce(producer, consumer),
    checkState: () => checkState(instance, client, planner),
    prepare: instance.prepare,
    persist: instance.retry,
    warn,
  })
  return { planner, consumer, producer, worker, standbys, group, watch }
}

/**
 * Limits a Fetch response to about one partition's records, so that its buffer is freed by a minor
 * garbage collection. A task with several inputs needs records from all of them at once, so such a
 * topology keeps the consumer's default.
 */
function fetchLimitOf(topology: Topology): { fetchMaxBytes?: number } {
  const hasSeveralInputs = topology.subTopologies().some(({ topics }) => topics.length > 1)
  return hasSeveralInputs || topology.hasPatterns() ? {} : { fetchMaxBytes: 1024 * 1024 }
}
