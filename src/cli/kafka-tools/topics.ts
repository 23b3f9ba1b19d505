// Implements kafka-topics on top of Samsa's client. Its options and output match Apache Kafka's
// tool.
import { JavaPattern, MatchTooCostly, PatternError } from '../../../base/java-pattern.ts'
import { DescribeTopicPartitions } from '../../../protocol/api/75-describe-topic-partitions.ts'
import { CONFIG_SOURCE } from '../../../protocol/codes.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import { createTopics, deleteTopics, increasePartitions } from '../../client/admin.ts'
import { describeTopicConfigs } from '../../client/configs.ts'
import { type Client, ClientError, type TopicMetadata } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { inHashMapOrder, stringHash } from '../../../base/java-map.ts'
import { type ToolDeclaration, ToolFailure, type ToolOptions } from './options.ts'
import { onlyAction, rejectCombination, serversOf, withToolClient } from './tool-client.ts'

export const topicsTool = {
  name: 'kafka-topics',
  summary: 'List, create, describe, alter and delete topics',
  actions: {
    list: 'exclude-internal',
    describe:
      'if-exists exclude-internal topics-with-overrides unavailable-partitions ' +
      'under-replicated-partitions',
    create: 'partitions replication-factor replica-assignment config if-not-exists',
    alter: 'partitions if-exists exclude-internal',
    delete: 'if-exists exclude-internal',
  },
  options: {
    list: ['flag', 'List the topics'],
    describe: [
      'flag',
      "Show each topic's partitions, leaders, replicas and non-default configuration",
    ],
    create: ['flag', 'Create a topic'],
    alter: ['flag', 'Increase the number of partitions'],
    delete: ['flag', 'Delete topics'],
    'bootstrap-server': ['value', 'Connect to the broker at HOST:PORT (required)'],
    topic: ['value', 'Select the topic. Except with --create, this is a regular expression'],
    partitions: ['value', 'Set the number of partitions'],
    'replication-factor': ['value', 'Set the number of replicas of each partition'],
    'replica-assignment': [
      'value',
      "List the broker ids of each partition's replicas, such as 1:2,2:1 for two partitions " +
        'with two replicas each',
    ],
    config: ['value', 'With --create, set a topic configuration as NAME=VALUE (repeatable)'],
    'if-not-exists': ['flag', 'With --create, succeed if the topic already exists'],
    'if-exists': [
      'flag',
      'With --describe, --alter or --delete, succeed if the topic does not exist',
    ],
    'exclude-internal': ['flag', 'With --list or --describe, exclude internal topics'],
    'topics-with-overrides': [
      'flag',
      'With --describe, show only topics that have configuration overrides',
    ],
    'unavailable-partitions': ['flag', 'With --describe, show only partitions that have no leader'],
    'under-replicated-partitions': [
      'flag',
      'With --describe, show only partitions that have out-of-sync replicas',
    ],
  },
  withoutEffect: { 'partition-size-limit-per-response': 'value' },
} as const satisfies ToolDeclaration

const ACTIONS = { list, alter, describe, create, delete: remove }
const INVALID_WITH_DELETE = [
  'config',
  'partitions',
  'replication-factor',
  'replica-assignment',
  'under-replicated-partitions',
  'unavailable-partitions',
  'topics-with-overrides',
  'if-not-exists',
]

export async function topics(context: CommandContext, options: ToolOptions): Promise<number> {
  const servers = serversOf(options, '--bootstrap-server must be specified')
  const order = ['list', 'describe', 'create', 'alter', 'delete'] as const
  const action = onlyAction(
    options,
    order,
    'Command must include exactly one action: --list, --describe, --create, --alter or --delete',
  )
  if (action !== 'list' && action !== 'describe' && !options.has('topic')) {
    throw new ToolFailure('Missing required argument "[topic]"')
  }
  for (const name of INVALID_WITH_DELETE) rejectCombination(options, name, ['delete'])
  return withToolClient(context, servers, async (client) => {
    try {
      await ACTIONS[action](client, options, context.out)
      return 0
    } catch (error) {
      if (!(error instanceof TopicFailure)) throw error
      throw new ToolFailure(`Error while executing topic command : ${error.message}`, true)
    }
  })
}

class TopicFailure extends Error {}

type Print = (text: string) => void

async function list(client: Client, options: ToolOptions, print: Print): Promise<void> {
  const found = await matchingTopics(client, options)
  if (found.length > 0) print(`${found.map(({ name }) => name).join('\n')}\n`)
}

/** Returns the topics that match --topic, sorted by name. */
async function matchingTopics(client: Client, options: ToolOptions): Promise<TopicMetadata[]> {
  const { topics: all } = await client.metadata(null)
  const pattern = options.one('topic')
  const matches = pattern === undefined ? () => true : includeList(pattern)
  return all
    .filter(({ name, isInternal }) => {
      return matches(name ?? '') && !(options.has('exclude-internal') && isInternal)
    })
    .sort((one, other) => ((one.name ?? '') < (other.name ?? '') ? -1 : 1))
}

/**
 * Compiles a comma-separated list of regular expressions into a predicate, which is true if any of
 * them matches the whole topic name.
 */
export function includeList(text: string): (name: string) => boolean {
  const pattern = text
    .trim()
    .replaceAll(',', '|')
    .replaceAll(' ', '')
    .replace(/^["']+|["']+$/g, '')
  let expression: JavaPattern
  try {
    expression = new JavaPattern(pattern)
  } catch (error) {
    if (!(error instanceof PatternError)) throw error
    throw new ToolFailure(`${pattern} is an invalid regex.`)
  }
  return (name) => {
    try {
      return expression.matches(name)
    } catch (error) {
      if (!(error instanceof MatchTooCostly)) throw error
      throw new ToolFailure(
        `Could not match the regular expression ${pattern} against topic ${name}: ` +
          `${error.message}.`,
      )
    }
  }
}

async function requireTopics(client: Client, options: ToolOptions): Promise<TopicMetadata[]> {
  const found = await matchingTopics(client, options)
  if (options.has('if-exists') || found.length > 0 || !options.has('topic')) return found
  throw new TopicFailure(`Topic '${options.one('topic')}' does not exist as expected`)
}

async function create(client: Client, options: ToolOptions, print: Print): Promise<void> {
  const name = options.one('topic')!
  if (/[._]/.test(name)) {
    print(
      "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') " +
        'could collide. To avoid issues it is best to use either, but not both.\n',
    )
  }
  const numPartitions = countOf(options, 'partitions')
  const replicationFactor = options.number('replication-factor') ?? -1
  if (options.has('replication-factor') && (replicationFactor < 1 || replicationFactor > 32_767)) {
    throw new TopicFailure('The replication factor must be between 1 and 32767 inclusive')
  }
  const configs = [...options.pairs('config')].map(([key, value]) => ({ name: key, value }))
  const assignments = assignmentOf(options.one('replica-assignment'))
  const shape = assignments.length > 0 ? { assignments } : { numPartitions, replicationFactor }
  const { errorCode, errorMessage } = (
    await createTopics(client, [{ name, configs, ...shape }])
  )[0]!
  if (options.has('if-not-exists') && errorCode === errors.TOPIC_ALREADY_EXISTS) return
  throwIfError(errorCode, errorMessage)
  print(`Created topic ${name}.\n`)
}

function countOf(options: ToolOptions, name: 'partitions'): number {
  const count = options.number(name)
  if (count !== undefined && count < 1) {
    throw new TopicFailure('The partitions must be greater than 0')
  }
  return count ?? -1
}

function assignmentOf(text: string | undefined): { partitionIndex: number; brokerIds: number[] }[] {
  if (text === undefined) return []
  return text.split(',').map((nodes, partitionIndex) => {
    return { partitionIndex, brokerIds: nodes.split(':').map(Number) }
  })
}

async function alter(client: Client, options: ToolOptions): Promise<void> {
  const found = await requireTopics(client, options)
  const count = countOf(options, 'partitions')
  if (found.length === 0 || count < 0) return
  const outcomes = await increasePartitions(
    client,
    found.map(({ name }) => name!),
    count,
  )
  for (const { errorCode, errorMessage } of outcomes) throwIfError(errorCode, errorMessage)
}

async function remove(client: Client, options: ToolOptions): Promise<void> {
  const names = (await requireTopics(client, options)).map(({ name }) => name!)
  if (names.length === 0) return
  const outcomes = await deleteTopics(client, names)
  for (const { errorCode, errorMessage } of outcomes) throwIfError(errorCode, errorMessage)
}

function throwIfError(errorCode: number, message: string | null): void {
  if (errorCode !== errors.NONE) throw new TopicFailure(message ?? errorName(errorCode))
}

async function describe(client: Client, options: ToolOptions, print: Print): Promise<void> {
  const found = await requireTopics(client, options)
  const settings = await changedSettings(client, found)
  const eligible = options.has('topics-with-overrides')
    ? new Map<string, string>()
    : await eligibleLeaders(client, found)
  const isOverview = !PARTITION_FILTERS.some((name) => options.has(name))
  for (const topic of inHashMapOrder(found, ({ name }) => stringHash(name!))) {
    const configs = settings.get(topic.name!) ?? []
    if (options.has('topics-with-overrides') && configs.length === 0) continue
    if (isOverview) {
      const copies = topic.partitions[0]?.replicaNodes.length ?? 0
      print(
        `Topic: ${topic.name}\tTopicId: ${topic.topicId}\tPartitionCount: ${topic.partitions.length}` +
          `\tReplicationFactor: ${copies}\tConfigs: ${configs.join(',')}\n`,
      )
    }
    if (options.has('topics-with-overrides')) continue
    for (const partition of partitionsOf(topic)) {
      const { partitionIndex, leaderId, replicaNodes, isrNodes } = partition
      if (options.has('unavailable-partitions') && leaderId >= 0) continue
      const isFullyReplicated = isrNodes.length === replicaNodes.length
      if (options.has('under-replicated-partitions') && isFullyReplicated) continue
      print(
        `\tTopic: ${topic.name}\tPartition: ${partitionIndex}` +
          `\tLeader: ${leaderId < 0 ? 'none' : leaderId}\tReplicas: ${replicaNodes.join(',')}` +
          `\tIsr: ${isrNodes.join(',')}${eligible.get(`${topic.name}-${partitionIndex}`) ?? ELR_UNAVAILABLE}\n`,
      )
    }
  }
}

const PARTITION_FILTERS = ['unavailable-partitions', 'under-replicated-partitions']

function partitionsOf({ partitions }: TopicMetadata): TopicMetadata['partitions'][number][] {
  return [...partitions].sort((one, other) => one.partitionIndex - other.partitionIndex)
}

/** Printed for an older broker that does not report eligible leader replicas. */
const ELR_UNAVAILABLE = '\tElr: N/A\tLastKnownElr: N/A'

/**
 * Returns the eligible leader replicas (KIP-966) of each partition, formatted as the end of its
 * line. These replicas may become leader even though they are not in the ISR.
 */
async function eligibleLeaders(
  client: Client,
  found: readonly TopicMetadata[],
): Promise<Map<string, string>> {
  const lines = new Map<string, string>()
  const requested = found.map(({ name }) => ({ name: name! }))
  let cursor: { topicName: string; partitionIndex: number } | null = null
  while (requested.length > 0) {
    let response
    try {
      response = await client.send(DescribeTopicPartitions, { topics: requested, cursor })
    } catch (error) {
      if (error instanceof ClientError && error.code === 'UNSUPPORTED_VERSION') return lines
      throw error
    }
    for (const { name, partitions } of response.topics) {
      for (const { partitionIndex, eligibleLeaderReplicas: elr, lastKnownElr } of partitions) {
        const lists = [elr, lastKnownElr].map((ids) => ids?.join(',') ?? 'N/A')
        lines.set(`${name}-${partitionIndex}`, `\tElr: ${lists[0]}\tLastKnownElr: ${lists[1]}`)
      }
    }
    cursor = response.nextCursor
    if (cursor === null) return lines
  }
  return lines
}

async function changedSettings(
  client: Client,
  found: readonly TopicMetadata[],
): Promise<Map<string, string[]>> {
  const names = found.map(({ name }) => name!)
  return new Map(
    (await describeTopicConfigs(client, names)).map(({ resourceName, configs }) => {
      const changed = inHashMapOrder(configs, ({ name }) => stringHash(name)).filter(
        ({ configSource }) => configSource !== CONFIG_SOURCE.default,
      )
      return [resourceName, changed.map(({ name, value }) => `${name}=${value ?? ''}`)]
    }),
  )
}
