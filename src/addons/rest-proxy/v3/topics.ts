// The API v3 routes for topics, partitions, replicas and reassignments.
//
// PATCH only adds partitions, unless validate_only is set. Its other fields must be unchanged.
import { Backoff } from '../../../../base/retry.ts'
import { OPERATIONS } from '../../../../protocol/acls.ts'
import type { Client, TopicMetadata } from '../../../client/client.ts'
import { flagOf, json, type ServedResponse } from '../../../net/rest/exchange.ts'
import { byText, findTopic, isTopicName, requirePartition, requireTopic } from '../call.ts'
import { NO_CONTENT, offsetRange, type PartitionMetadata, reject } from '../call.ts'
import { Fields } from '../fields.ts'
import { check } from '../errors.ts'
import { peekMetadata } from '../../../client/admin/cluster.ts'
import { listReassignments } from '../../../client/admin/partitions.ts'
import { createTopics, deleteTopics, increasePartitions } from '../../../client/admin/topics.ts'
import { type Cluster, type ClusterCall, type ClusterRoutes, listOf } from './resources.ts'

const NO_TOPIC = 40403
/** How long to wait for a topic change to appear in the broker's metadata. */
const METADATA_WAIT_MS = 2000
const PARTITION = '/topics/{topic}/partitions/{id}'

export const TOPIC_ROUTES: ClusterRoutes = {
  'GET /topics': async (call) => {
    const topics = await describeTopics(call, null, 'includeAuthorizedOperations')
    const shown = topics
      .filter(({ isInternal }) => !isInternal)
      .toSorted(byText(({ name }) => name!))
    return listOf(
      call,
      'Topic',
      shown.map((topic) => topicOf(call.cluster, topic)),
    )
  },
  'POST /topics': create,
  'GET /topics/{topic}': async (call, name) => {
    if (!isTopicName(name)) reject(NO_TOPIC, `The topic ${name} does not exist.`)
    const [topic] = await describeTopics(call, [name], 'include_authorized_operations')
    check(topic!, `topic ${name}`)
    return json(topicOf(call.cluster, topic!))
  },
  'PATCH /topics/{topic}': async ({ request, client, cluster }, name) => {
    const body = Fields.of(request.body).only('partitions_count', 'validate_only')
    const validateOnly = body.flag('validate_only') ?? false
    const count = body.requireInteger('partitions_count')
    await requireTopic(client, name, NO_TOPIC)
    check((await increasePartitions(client, [name], count, { validateOnly }))[0]!, `topic ${name}`)
    if (!validateOnly)
      await awaitMetadata(client, name, (topic) => (topic?.partitions.length ?? 0) >= count)
    return json(topicOf(cluster, await requireTopic(client, name, NO_TOPIC)))
  },
  'DELETE /topics/{topic}': async ({ client }, name) => {
    if (!isTopicName(name)) reject(NO_TOPIC, `The topic ${name} does not exist.`)
    check((await deleteTopics(client, [name]))[0]!, `topic ${name}`)
    await awaitMetadata(client, name, (topic) => topic === undefined)
    return NO_CONTENT
  },
  'GET /topics/-/partitions/-/reassignment': async (call) =>
    listOf(call, 'Reassignment', await reassignments(call, () => true)),
  'GET /topics/{topic}/partitions/-/reassignment': async (call, name) =>
    listOf(call, 'Reassignment', await reassignments(call, (topic) => topic === name)),
  [`GET ${PARTITION}/reassignment`]: async (call, name, id) => {
    const [found] = await reassignments(call, (topic, index) => topic === name && `${index}` === id)
    return json(found ?? reject(404, `The partition ${name}-${id} is not being reassigned.`))
  },
  'GET /topics/{topic}/partitions': async (call, name) => {
    const { partitions } = await requireTopic(call.client, name, NO_TOPIC)
    const shown = partitions.map((partition) => partitionOf(call.cluster, name, partition))
    return listOf(call, 'Partition', shown)
  },
  [`GET ${PARTITION}`]: async (call, name, id) =>
    json(partitionOf(call.cluster, name, await partitionNamed(call, name, id))),
  [`GET ${PARTITION}/offset`]: async (call, name, id) => {
    const type = call.request.query.get('offset_type') ?? 'earliest_and_latest'
    if (type !== 'earliest_and_latest')
      reject(400, 'The only supported offset_type is earliest_and_latest.')
    const { partitionIndex } = await partitionNamed(call, name, id)
    const [first, end] = await offsetRange(call.client, name, partitionIndex)
    const at = { topic: name, partition: partitionIndex, path: ['offset'], name: '/offset' }
    const resource = partitionResource(call.cluster, 'PartitionWithOffsets', at)
    return json({ ...resource, earliest_offset: first, latest_offset: end })
  },
  [`GET ${PARTITION}/replicas`]: async (call, name, id) => {
    const partition = await partitionNamed(call, name, id)
    const shown = partition.replicaNodes.map((one) => replicaOf(call.cluster, name, partition, one))
    return listOf(call, 'Replica', shown)
  },
  [`GET ${PARTITION}/replicas/{broker}`]: async (call, name, id, broker) => {
    const partition = await partitionNamed(call, name, id)
    const found = partition.replicaNodes.find((one) => `${one}` === broker)
    if (found === undefined) reject(404, `The broker ${broker} has no replica of ${name}-${id}.`)
    return json(replicaOf(call.cluster, name, partition, found))
  },
}

async function describeTopics(
  { client, request }: ClusterCall,
  topics: readonly string[] | null,
  flag: string,
): Promise<readonly TopicMetadata[]> {
  return (await peekMetadata(client, topics, { withOperations: flagOf(request, flag) })).topics
}

async function create({ request, client, cluster }: ClusterCall): Promise<ServedResponse> {
  const body = Fields.of(request.body)
  const counts = ['partitions_count', 'replication_factor', 'replicas_assignments']
  body.only('topic_name', ...counts, 'configs', 'validate_only')
  const name = body.requireText('topic_name')
  if (!isTopicName(name))
    reject(422, 'Invalid topic_name: expected 1 to 249 letters, digits, ".", "_" and "-".')
  const assignments = assignmentsIn(body.object('replicas_assignments'))
  const isPlaced = assignments.length > 0
  const wanted = {
    name,
    numPartitions: isPlaced ? -1 : (body.integer('partitions_count', -1) ?? -1),
    replicationFactor: isPlaced ? -1 : (body.integer('replication_factor', -1, 32_767) ?? -1),
    assignments,
    configs: (body.objects('configs') ?? []).map((config) => {
      return { name: config.requireText('name'), value: config.text('value') ?? null }
    }),
  }
  const validateOnly = body.flag('validate_only') ?? false
  const created = (await createTopics(client, [wanted], { validateOnly }))[0]!
  check(created, `topic ${name}`)
  if (!validateOnly) await awaitMetadata(client, name, (topic) => topic !== undefined)
  const shown = {
    ...topicOf(cluster, { name, isInternal: false, partitions: [], topicAuthorizedOperations: 0 }),
    replication_factor: created.replicationFactor,
    partitions_count: created.numPartitions,
  }
  return { status: validateOnly ? 200 : 201, location: cluster.url('topics', name), ...json(shown) }
}

function assignmentsIn(
  fields: Fields | undefined,
): { partitionIndex: number; brokerIds: number[] }[] {
  return (fields?.names() ?? []).map((id) => {
    if (!/^\d{1,9}$/.test(id))
      reject(
        400,
        `Invalid field name ${fields!.pathOf(id)}: the keys of a replica assignment must be ` +
          'partition numbers.',
      )
    const brokerIds = fields!.list(id, (items, i) => items.requireInteger(i)) ?? []
    return { partitionIndex: Number(id), brokerIds }
  })
}

/**
 * Waits up to METADATA_WAIT_MS for a topic change to become visible in the metadata, so that the
 * caller's next request sees it.
 */
async function awaitMetadata(
  client: Client,
  name: string,
  isSeen: (topic: TopicMetadata | undefined) => boolean,
): Promise<void> {
  const backoff = new Backoff(client.clock, { timeoutMs: METADATA_WAIT_MS, initialMs: 10 })
  // The change has succeeded even if the user may not describe the topic.
  const look = (): Promise<boolean> => findTopic(client, name).then(isSeen, () => true)
  while (!(await look())) if (!(await backoff.wait())) return
}

async function partitionNamed(
  { client }: ClusterCall,
  name: string,
  id: string,
): Promise<PartitionMetadata> {
  return requirePartition(await requireTopic(client, name, NO_TOPIC), id, 404)
}

async function reassignments(
  { client, cluster }: ClusterCall,
  isWanted: (topic: string, partition: number) => boolean,
): Promise<object[]> {
  const response = await listReassignments(client, 'controller')
  check(response, 'reassignments')
  const last = { path: ['reassignment'], name: '/reassignment' }
  return response.reassignments
    .filter(({ topic, partition }) => isWanted(topic, partition))
    .toSorted(byText(({ topic }) => topic))
    .map(({ topic, partition, addingReplicas, removingReplicas }) => ({
      ...partitionResource(cluster, 'Reassignment', { topic, partition, ...last }),
      adding_replicas: addingReplicas,
      removing_replicas: removingReplicas,
      replicas: cluster.related('topics', topic, 'partitions', partition, 'replicas'),
    }))
}

function topicOf(
  cluster: Cluster,
  topic: Pick<TopicMetadata, 'name' | 'isInternal' | 'partitions' | 'topicAuthorizedOperations'>,
): object {
  const { isInternal, partitions, topicAuthorizedOperations: bits } = topic
  const path = ['topics', topic.name!]
  return {
    ...cluster.resource('Topic', path, `/topic=${topic.name}`),
    topic_name: topic.name,
    is_internal: isInternal,
    replication_factor: partitions[0]?.replicaNodes.length ?? 0,
    partitions_count: partitions.length,
    partitions: cluster.related(...path, 'partitions'),
    configs: cluster.related(...path, 'configs'),
    partition_reassignments: cluster.related(...path, 'partitions', '-', 'reassignment'),
    authorized_operations: OPERATIONS.filter((_, bit) => (bits & (1 << bit)) !== 0),
  }
}

/**
 * Returns the common fields of a resource under a partition. `path` and `name` are appended to
 * those of the partition.
 */
function partitionResource(
  cluster: Cluster,
  kind: string,
  at: { topic: string; partition: number; path: (string | number)[]; name: string },
): object {
  const { topic, partition } = at
  const path = ['topics', topic, 'partitions', partition, ...at.path]
  return {
    ...cluster.resource(kind, path, `/topic=${topic}/partition=${partition}${at.name}`),
    topic_name: topic,
    partition_id: partition,
  }
}

function partitionOf(cluster: Cluster, topic: string, found: PartitionMetadata): object {
  const { partitionIndex: partition, leaderId } = found
  const path = ['topics', topic, 'partitions', partition]
  return {
    ...partitionResource(cluster, 'Partition', { topic, partition, path: [], name: '' }),
    ...(leaderId >= 0 && { leader: cluster.related(...path, 'replicas', leaderId) }),
    replicas: cluster.related(...path, 'replicas'),
    reassignment: cluster.related(...path, 'reassignment'),
  }
}

export function replicaOf(
  cluster: Cluster,
  topic: string,
  { partitionIndex: partition, leaderId, isrNodes }: PartitionMetadata,
  broker: number,
): object {
  const at = { topic, partition, path: ['replicas', broker], name: `/replica=${broker}` }
  return {
    ...partitionResource(cluster, 'Replica', at),
    broker_id: broker,
    is_leader: broker === leaderId,
    is_in_sync: isrNodes.includes(broker),
    broker: cluster.related('brokers', broker),
  }
}
