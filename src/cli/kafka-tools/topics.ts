// Implements kafka-topics on top of Samsa's client. Its options and output match Apache Kafka's
// tool.
import { JavaPattern, MatchTooCostly, PatternError } from '../../../base/java-pattern.ts'
import { ZERO_UUID } from '../../../base/uuid.ts'
import { CONFIG_SOURCE } from '../../../protocol/codes.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import { describeTopicConfigs } from '../../client/admin/configs.ts'
import type { Client, TopicMetadata } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { inHashMapOrder, stringHash } from '../../../base/java-map.ts'
import { describePartitions } from '../../client/admin/partitions.ts'
import { createTopics, deleteTopics, increasePartitions } from '../../client/admin/topics.ts'
import { type ToolDeclaration, ToolFailure, type ToolOptions } from './options.ts'
import {
  onlyAction,
  rejectCombination,
  requireOptions,
  serversOf,
  withToolClient,
} from './tool-client.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

type Partition = TopicMetadata['partitions'][number]

/** --describe shows the partitions that match any of the given filters. */
const PARTITION_FILTERS: Readonly<Record<string, (one: Partition, minIsr: number) => boolean>> = {
  'unavailable-partitions': ({ leaderId }) => leaderId < 0,
  'under-replicated-partitions': ({ isrNodes, replicaNodes }) =>
    isrNodes.length < replicaNodes.length,
  'under-min-isr-partitions': ({ leaderId, isrNodes }, minIsr) =>
    leaderId < 0 || isrNodes.length < minIsr,
  'at-min-isr-partitions': ({ isrNodes }, minIsr) => isrNodes.length === minIsr,
}
const FILTERS = Object.keys(PARTITION_FILTERS)

export const topicsTool = {
  name: 'kafka-topics',
  summary: 'List, create, describe, alter and delete topics',
  actions: {
    list: 'exclude-internal',
    describe: `topic-id if-exists exclude-internal topics-with-overrides ${FILTERS.join(' ')}`,
    create: 'partitions replication-factor replica-assignment config if-not-exists',
    alter: 'partitions replica-assignment if-exists exclude-internal',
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
    'topic-id': ['value', 'With --describe, select the topic by its ID'],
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
    'under-min-isr-partitions': [
      'flag',
      'With --describe, show only partitions whose ISR is smaller than min.insync.replicas',
    ],
    'at-min-isr-partitions': [
      'flag',
      'With --describe, show only partitions whose ISR size equals min.insync.replicas',
    ],
  },
  withoutEffect: { 'delete-config': 'value', 'partition-size-limit-per-response': 'value' },
} as const satisfies ToolDeclaration

const ACTIONS = { list, alter, describe, create, delete: remove }
const INVALID_WITH_DELETE = [
  'config',
  'partitions',
  'replication-factor',
  'replica-assignment',
  ...FILTERS,
  'topic-id',
  'delete-config',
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
  if (action === 'alter') checkAlter(options)
  if (action === 'create') checkAssignment(options)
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

/** Throws ToolFailure if --alter is asked for a change that it cannot make. */
function checkAlter(options: ToolOptions): void {
  if (options.has('config')) {
    throw new ToolFailure(
      'Option "[config]" can\'t be used with option "[alter]". To change the configuration of a ' +
        'topic, use kafka-configs.sh --alter --add-config.',
    )
  }
  if (options.has('replica-assignment') || options.has('delete-config')) {
    requireOptions(options, ['partitions'])
  }
  if (!options.has('partitions')) options.ignore('alter', 'without --partitions')
}

/** Throws ToolFailure if --replica-assignment contradicts another option. */
function checkAssignment(options: ToolOptions): void {
  const assignment = assignmentOf(options.one('replica-assignment'))
  if (assignment.length === 0) return
  const counts = {
    partitions: assignment.length,
    'replication-factor': assignment[0]!.brokerIds.length,
  }
  for (const [name, count] of Object.entries(counts)) {
    if (options.number(name) === count) options.ignore(name, 'with --replica-assignment')
    else rejectCombination(options, 'replica-assignment', [name])
  }
}

class TopicFailure extends Error {}

type Print = (text: string) => void

async function list(client: Client, options: ToolOptions, print: Print): Promise<void> {
  const found = await matchingTopics(client, options)
  if (found.length > 0) print(`${found.map(({ name }) => name).join('\n')}\n`)
}

/** Returns the topic with this ID, or else the topics that match --topic, sorted by name. */
async function matchingTopics(
  client: Client,
  options: ToolOptions,
  id?: string,
): Promise<TopicMetadata[]> {
  const { topics: all } = await fetchMetadata(client, null)
  const pattern = options.one('topic')
  const matches = pattern === undefined ? () => true : includeList(pattern)
  return all
    .filter(({ isInternal }) => !(options.has('exclude-internal') && isInternal))
    .filter(({ name, topicId }) => (id === undefined ? matches(name ?? '') : topicId === id))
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

async function requireTopics(
  client: Client,
  options: ToolOptions,
  id?: string,
): Promise<TopicMetadata[]> {
  const found = await matchingTopics(client, options, id)
  const wanted = id ?? options.one('topic')
  if (options.has('if-exists') || found.length > 0 || wanted === undefined) return found
  throw new TopicFailure(`${id ? 'TopicId' : 'Topic'} '${wanted}' does not exist as expected`)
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
  if (options.all('config').some((text) => text !== '' && text.indexOf('=') < 1)) {
    throw new TopicFailure(
      'requirement failed: Invalid topic config: all configs to be added must be in the format ' +
        '"key=val".',
    )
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
  const assignment = assignmentOf(options.one('replica-assignment'))
  const factor = Number(options.last('replication-factor'))
  if (found.some(({ partitions }) => partitions[0]?.replicaNodes.length !== factor)) {
    rejectCombination(options, 'replication-factor', ['alter'])
  }
  if (count < 0) return
  const outcomes = []
  for (const { name, partitions } of found) {
    // The option also lists the existing partitions, which stay where they are.
    const assignments = assignment.length === 0 ? null : assignment.slice(partitions.length)
    outcomes.push((await increasePartitions(client, [name!], count, { assignments }))[0]!)
  }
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
  const id = options.one('topic-id') === ZERO_UUID ? undefined : options.one('topic-id')
  if (id !== undefined) options.ignore('topic', 'with --topic-id')
  const found = await requireTopics(client, options, id)
  const described = await describeTopicConfigs(
    client,
    found.map(({ name }) => name!),
  )
  const settings = new Map(described.map(({ resourceName, configs }) => [resourceName, configs]))
  const eligible = options.has('topics-with-overrides')
    ? new Map<string, string>()
    : await eligibleLeaders(client, found)
  const filters = FILTERS.filter((name) => options.has(name))
  const isOverview = filters.length === 0
  if (!isOverview && options.has('topics-with-overrides')) {
    options.warn(`--topics-with-overrides hides all partitions, so --${filters[0]} shows nothing.`)
  }
  // The admin client sizes its map for the number of topics, so the capacity starts at 1.
  for (const topic of inHashMapOrder(found, ({ name }) => stringHash(name!), 1)) {
    const all = settings.get(topic.name!) ?? []
    const minIsr = Number(all.find(({ name }) => name === 'min.insync.replicas')?.value)
    if (Number.isNaN(minIsr) && filters.some((name) => name.includes('min-isr'))) {
      throw new TopicFailure(
        `Cannot read min.insync.replicas of ${topic.name}. Check the DescribeConfigs ACL.`,
      )
    }
    const configs = inHashMapOrder(all, ({ name }) => stringHash(name))
      .filter(({ configSource }) => configSource !== CONFIG_SOURCE.default)
      .map(({ name, value }) => `${name}=${value ?? ''}`)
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
      if (!isOverview && !filters.some((name) => PARTITION_FILTERS[name]!(partition, minIsr)))
        continue
      print(
        `\tTopic: ${topic.name}\tPartition: ${partitionIndex}` +
          `\tLeader: ${leaderId < 0 ? 'none' : leaderId}\tReplicas: ${replicaNodes.join(',')}` +
          `\tIsr: ${isrNodes.join(',')}${eligible.get(`${topic.name}-${partitionIndex}`) ?? ELR_UNAVAILABLE}\n`,
      )
    }
  }
}

function partitionsOf({ partitions }: TopicMetadata): Partition[] {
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
  const names = found.map(({ name }) => name!)
  for (const one of await describePartitions(client, names)) {
    const lists = [one.eligibleLeaderReplicas, one.lastKnownElr].map(
      (ids) => ids?.join(',') ?? 'N/A',
    )
    lines.set(`${one.topic}-${one.partition}`, `\tElr: ${lists[0]}\tLastKnownElr: ${lists[1]}`)
  }
  return lines
}
