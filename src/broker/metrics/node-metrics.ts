// Exports this node's metrics under the Prometheus names that `kafka_broker.yml` in Confluent's
// jmx-monitoring-stacks derives from Kafka's MBeans, so that Kafka dashboards work with Samsa.
// Metrics for things that only Apache Kafka has, such as the queues between its threads, are always
// zero.
import { maxOf, minOf } from '../../../base/arrays.ts'
import { METADATA_LOG } from '../../../protocol/codes.ts'
import type { MetadataImage, PartitionImage } from '../controller/image.ts'
import type { Node } from '../handlers/dispatch/node.ts'
import type { Partition } from '../partition/partition.ts'
import type { ReplicationManager } from '../partition/replication-manager.ts'
import { lacksReplicas } from '../partition/settings.ts'
import { counter, gauge } from '../../telemetry/families.ts'
import type { ApiTotal, Telemetry, TopicTraffic } from '../../telemetry/telemetry.ts'
import type { MetricFamily, Sample } from '../../telemetry/report.ts'

export interface MetricSources {
  readonly node: Node
  readonly telemetry: Telemetry
  readonly replicas: ReplicationManager | undefined
}

export async function nodeMetrics(of: MetricSources): Promise<MetricFamily[]> {
  const { node, telemetry, replicas } = of
  const image = node.metadata.image()
  return [
    gauge('kafka_server_kafkaserver_brokerstate', 'Broker state (3 means running)', [
      [{}, RUNNING],
    ]),
    ...clusterMetrics(node, image),
    ...replicaMetrics(node, image, telemetry),
    ...topicMetrics(telemetry),
    ...requestMetrics(telemetry),
    ...connectionMetrics(telemetry, node.clock.monotonic()),
    ...(await groupMetrics(node)),
    gauge(
      'kafka_server_replicafetchermanager_minfetchrate',
      'The lowest rate, in requests per second, at which this node fetches from any ' +
        'partition leader',
      [[{ clientid: 'Replica' }, minFetchRate(telemetry, replicas, node.clock.monotonic())]],
    ),
    gauge(
      'kafka_server_fetchsessioncache_numincrementalfetchsessions',
      'Number of incremental fetch sessions of consumers and followers',
      [[{}, node.fetchSessions.size]],
    ),
    counter(
      'kafka_server_fetchsessioncache_incrementalfetchsessionevictionspersec',
      'Number of fetch sessions evicted from the cache',
      [[{}, node.fetchSessions.evicted]],
    ),
    ...APACHE_ONLY_METRICS.map((name) => {
      return gauge(name, 'Always 0. This metric exists only for compatibility with Apache Kafka', [
        [{}, 0],
      ])
    }),
  ]
}

const RUNNING = 3

const APACHE_ONLY_METRICS = [
  'kafka_network_requestchannel_requestqueuesize',
  'kafka_network_requestchannel_responsequeuesize',
  'kafka_network_acceptor_acceptorblockedpercent',
  'kafka_server_brokertopicmetrics_producemessageconversionspersec',
  'kafka_server_brokertopicmetrics_fetchmessageconversionspersec',
]

function clusterMetrics(node: Node, image: MetadataImage): MetricFamily[] {
  const { leaderId } = node.metadata.describeQuorum(METADATA_LOG).topics[0]!.partitions[0]!
  const brokers = [...image.brokers.values()]
  let partitions = 0
  let offline = 0
  let elsewhere = 0
  for (const topic of image.topicsByName.values()) {
    partitions += topic.partitions.length
    for (const { leader, replicas } of topic.partitions) {
      if (leader === -1) offline++
      if (leader !== replicas[0]) elsewhere++
    }
  }
  const controllerGauge = (name: string, help: string, value: number): MetricFamily =>
    gauge(`kafka_controller_kafkacontroller_${name}`, help, [[{}, value]])
  return [
    controllerGauge(
      'activecontrollercount',
      '1 if this node is the active controller, otherwise 0',
      leaderId === node.id ? 1 : 0,
    ),
    controllerGauge(
      'activebrokercount',
      'Number of active brokers',
      brokers.filter(({ fenced }) => !fenced).length,
    ),
    controllerGauge(
      'fencedbrokercount',
      'Number of fenced brokers',
      brokers.filter((one) => one.fenced).length,
    ),
    controllerGauge('globaltopiccount', 'Number of topics in the cluster', image.topicsByName.size),
    controllerGauge('globalpartitioncount', 'Number of partitions in the cluster', partitions),
    controllerGauge('offlinepartitionscount', 'Number of partitions without a leader', offline),
    controllerGauge(
      'preferredreplicaimbalancecount',
      'Number of partitions not led by their preferred replica',
      elsewhere,
    ),
  ]
}

function replicaMetrics(node: Node, image: MetadataImage, telemetry: Telemetry): MetricFamily[] {
  const held = [...node.partitions.all()].filter(({ state }) => state !== 'deleted')
  const led = held.filter(({ leads }) => leads)
  const stateOf = ({ topic, index }: Partition): PartitionImage | undefined =>
    image.topicsByName.get(topic)?.partitions[index]
  const missing = led.filter((partition) => {
    const state = stateOf(partition)
    return state !== undefined && state.isr.length < state.replicas.length
  })
  const tooFew = new Set(
    led.filter((partition) => {
      const state = stateOf(partition)
      return state !== undefined && lacksReplicas(state, partition.settings)
    }),
  )
  const manager = (name: string, help: string, value: number): MetricFamily =>
    gauge(`kafka_server_replicamanager_${name}`, help, [[{}, value]])
  const log = (name: string, help: string, value: (of: Partition) => number): MetricFamily =>
    gauge(
      `kafka_log_log_${name}`,
      help,
      held.map((each) => [partitionLabels(each), value(each)]),
    )
  const { isrShrinks, isrExpands, uncleanElections } = telemetry.changes
  const lag = maxOf(
    held.map((each) => each.lag),
    0,
  )
  return [
    manager('partitioncount', 'Number of partitions with a replica on this node', held.length),
    manager('leadercount', 'Number of partitions that this node leads', led.length),
    manager(
      'underreplicatedpartitions',
      'Number of under-replicated partitions that this node leads',
      missing.length,
    ),
    manager(
      'underminisrpartitioncount',
      'Number of partitions led by this node that have fewer in-sync replicas than ' +
        'min.insync.replicas',
      tooFew.size,
    ),
    counter('kafka_server_replicamanager_isrshrinkspersec', 'Number of times that an ISR shrank', [
      [{}, isrShrinks],
    ]),
    counter(
      'kafka_server_replicamanager_isrexpandspersec',
      'Number of times that an ISR expanded',
      [[{}, isrExpands]],
    ),
    counter(
      'kafka_controller_controllerstats_uncleanleaderelectionspersec',
      'Number of unclean leader elections',
      [[{}, uncleanElections]],
    ),
    gauge(
      'kafka_server_replicafetchermanager_maxlag',
      'Largest lag of a follower on this node, in records',
      [[{ clientid: 'Replica' }, lag]],
    ),
    gauge(
      'kafka_cluster_partition_underminisr',
      '1 if the ISR is below min.insync.replicas, otherwise 0',
      held.map((each) => [partitionLabels(each), tooFew.has(each) ? 1 : 0]),
    ),
    log('size', 'Log size in bytes', ({ log }) => log.sizeInBytes()),
    log('logstartoffset', 'Log start offset', ({ log: { logStartOffset } }) => logStartOffset),
    log('logendoffset', 'Log end offset', ({ log: { logEndOffset } }) => logEndOffset),
  ]
}

function partitionLabels({ topic, index }: Partition): {
  readonly topic: string
  readonly partition: number
} {
  return { topic, partition: index }
}

const TRAFFIC_METRICS: readonly (readonly [name: string, key: keyof TopicTraffic, help: string])[] =
  [
    ['messagesin', 'recordsIn', 'Records written by clients'],
    ['bytesin', 'bytesIn', 'Bytes written by clients'],
    ['bytesout', 'bytesOut', 'Bytes read by clients'],
    [
      'totalproducerequests',
      'produced',
      'Number of record batches that clients have sent, including rejected batches',
    ],
    [
      'totalfetchrequests',
      'fetched',
      'Number of fetches by clients and followers, including rejected fetches',
    ],
    [
      'failedproducerequests',
      'failedProduced',
      'Number of writes that failed with an unexpected error',
    ],
    [
      'failedfetchrequests',
      'failedFetched',
      'Number of fetches that failed with an unexpected error',
    ],
  ]

function topicMetrics({ traffic }: Telemetry): MetricFamily[] {
  return TRAFFIC_METRICS.map(([name, key, help]) => {
    const samples = Array.from(traffic, ([topic, each]): Sample => [{ topic }, each[key]])
    return counter(`kafka_server_brokertopicmetrics_${name}persec`, help, samples)
  })
}

const QUANTILES = [0.5, 0.75, 0.95, 0.98, 0.99, 0.999]

/**
 * Returns the request labels for an API. Fetch is labelled FetchFollower or FetchConsumer. Kafka
 * also counts both as Fetch, and `requestMetrics` adds that total.
 */
function namesOf({ api: { name }, isOfNodes }: ApiTotal): string[] {
  if (name !== 'Fetch') return [name]
  return [isOfNodes ? 'FetchFollower' : 'FetchConsumer']
}

function requestMetrics(telemetry: Telemetry): MetricFamily[] {
  const totals = [...telemetry.totals.values()]
  const counts = new Map(totals.map((total) => [total, total.count]))
  for (const { requestStats, clientId } of telemetry.connections) {
    for (const { api, count } of requestStats) {
      const total = telemetry.totalOf(api, clientId)
      counts.set(total, (counts.get(total) ?? 0) + count)
    }
  }
  const rows = totals.flatMap((total) => namesOf(total).map((request) => ({ request, total })))
  const fetches = totals.filter(({ api }) => api.name === 'Fetch')
  const times = (name: string, of: (total: ApiTotal) => readonly number[]): MetricFamily =>
    gauge(
      `kafka_network_requestmetrics_${name}timems`,
      'Time that recent requests spent in this phase of processing, in milliseconds',
      rows.flatMap(({ request, total }) => {
        const found = of(total)
        return QUANTILES.map((quantile, i): Sample => [{ request, quantile }, found[i]!])
      }),
    )
  const none = QUANTILES.map(() => 0)
  return [
    counter('kafka_network_requestmetrics_requestspersec', 'Requests', [
      ...rows.map(({ request, total }): Sample => [{ request }, counts.get(total)!]),
      [{ request: 'Fetch' }, fetches.reduce((sum, each) => sum + counts.get(each)!, 0)],
    ]),
    counter(
      'kafka_network_requestmetrics_errorspersec',
      'Number of times that each error code was returned in a response',
      rows.flatMap(({ request, total }) => {
        return Array.from(total.errors, ([error, count]): Sample => [{ request, error }, count])
      }),
    ),
    times('total', ({ times: of }) => of.at(QUANTILES)),
    times('local', ({ workTimes }) => workTimes.at(QUANTILES)),
    times('remote', ({ waitTimes }) => waitTimes.at(QUANTILES)),
    ...['requestqueue', 'responsequeue', 'responsesend'].map((name) => times(name, () => none)),
  ]
}

/** Returns the lowest rate at which this node fetches from any leader. */
function minFetchRate(
  { rates }: Telemetry,
  replicas: ReplicationManager | undefined,
  now: number,
): number {
  const found = Array.from(replicas?.fetchCounts() ?? [], ([leader, count]) => {
    return rates.since(`fetches from ${leader}`, count, now)
  })
  return found.length === 0 ? 0 : minOf(found)
}

function connectionMetrics({ connections, opened, rates }: Telemetry, now: number): MetricFamily[] {
  const open = new Map<string, number>(Array.from(opened.keys(), (listener) => [listener, 0]))
  const bySoftware = new Map<string, number>()
  for (const { listenerName, softwareName, softwareVersion } of connections) {
    open.set(listenerName, open.get(listenerName)! + 1)
    const software = `${listenerName} ${softwareName} ${softwareVersion}`
    bySoftware.set(software, (bySoftware.get(software) ?? 0) + 1)
  }
  const perListener = (name: string, help: string, value: (listener: string) => number) =>
    gauge(
      `kafka_server_socketservermetrics_connection_${name}`,
      help,
      Array.from(open.keys(), (listener): Sample => [{ listener }, value(listener)]),
    )
  return [
    perListener('count', 'Open connections', (listener) => open.get(listener)!),
    perListener('creation_rate', 'Connections opened per second', (listener) =>
      rates.since(`opened ${listener}`, opened.get(listener)!, now),
    ),
    perListener('close_rate', 'Connections closed per second', (listener) =>
      rates.since(`closed ${listener}`, opened.get(listener)! - open.get(listener)!, now),
    ),
    gauge(
      'kafka_server_socketservermetrics_connections',
      'Open connections by client library',
      Array.from(bySoftware, ([software, count]): Sample => {
        const [listener, name, version] = software.split(' ')
        const labels = { client_software_name: name!, client_software_version: version! }
        return [{ listener: listener!, ...labels }, count]
      }),
    ),
  ]
}

const GROUP_STATES = ['Stable', 'PreparingRebalance', 'CompletingRebalance', 'Empty', 'Dead']

async function groupMetrics({ groups }: Node): Promise<MetricFamily[]> {
  const caller = { apiVersion: 5, clientId: '', clientHost: '', connection: -1 }
  const request = { statesFilter: [], typesFilter: ['classic'] }
  const found = await new Promise<readonly { readonly groupState: string }[]>((resolve) => {
    groups.list({ caller, request }, ({ response }) => resolve(response ?? []))
  })
  const groupGauge = (suffix: string, help: string, value: number): MetricFamily =>
    gauge(`kafka_coordinator_group_groupmetadatamanager_numgroups${suffix}`, help, [[{}, value]])
  return [
    groupGauge('', 'Number of classic consumer groups that this node coordinates', found.length),
    ...GROUP_STATES.map((state) => {
      const count = found.filter(({ groupState }) => groupState === state).length
      return groupGauge(
        state.toLowerCase(),
        `Number of classic consumer groups in the state ${state}`,
        count,
      )
    }),
  ]
}
