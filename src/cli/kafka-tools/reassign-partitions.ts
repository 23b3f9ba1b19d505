// Implements kafka-reassign-partitions, which moves replicas to other brokers or log directories,
// optionally with a throttle, and reports their progress.
import { RESOURCE_BROKER, RESOURCE_TOPIC } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import { alterConfigs } from '../../client/admin/configs.ts'
import type { Client } from '../../client/index.ts'
import { placeReplicas } from '../../broker/controller/placement.ts'
import { byTopic, type TopicPartition } from '../../client/topic-partition.ts'
import type { CommandContext } from '../shared/context.ts'
import {
  alterReassignments,
  listReassignments,
  type Reassignment,
} from '../../client/admin/partitions.ts'
import { BOOTSTRAP_OPTIONS, bootstrapNodesOf } from './bootstrap-options.ts'
import { javaError } from './java-error.ts'
import { entriesOf, partitionsOf } from './json-file.ts'
import { startMoves, type DirectoryMove, describeReplicaDirs, statesOf } from './log-dir-moves.ts'
import { type ToolDeclaration, type ToolOptions, ToolError } from './options.ts'
import { onlyAction, rejectCombination, requireOptions, withToolClient } from './tool-client.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

export const reassignPartitionsTool = {
  name: 'kafka-reassign-partitions',
  summary: 'Move partition replicas to other brokers or log directories',
  actions: {
    generate: 'topics-to-move-json-file broker-list disable-rack-aware',
    execute:
      'reassignment-json-file throttle replica-alter-log-dirs-throttle timeout additional ' +
      'disallow-replication-factor-change',
    verify: 'reassignment-json-file preserve-throttles',
    cancel: 'reassignment-json-file preserve-throttles timeout',
    list: '',
  },
  options: {
    ...BOOTSTRAP_OPTIONS,
    execute: ['flag', 'Start the reassignments in --reassignment-json-file'],
    verify: ['flag', 'Check which of the reassignments in --reassignment-json-file have completed'],
    cancel: [
      'flag',
      'Cancel the reassignments in --reassignment-json-file that are still in progress',
    ],
    list: ['flag', 'List all reassignments that are in progress'],
    generate: [
      'flag',
      'Propose a reassignment of the topics in --topics-to-move-json-file to the brokers in ' +
        '--broker-list',
    ],
    'reassignment-json-file': [
      'value',
      'Read the reassignments from this JSON file, such as {"partitions": [{"topic": ' +
        '"orders", "partition": 0, "replicas": [2, 3]}]}',
    ],
    'topics-to-move-json-file': [
      'value',
      'With --generate, read the topics from this JSON file, such as {"topics": [{"topic": ' +
        '"orders"}]}',
    ],
    'broker-list': [
      'value',
      'With --generate, place the replicas on these broker ids, such as 1,2',
    ],
    'preserve-throttles': ['flag', 'With --verify or --cancel, do not remove the throttles'],
    throttle: [
      'value',
      'With --execute, limit replication between brokers to this many bytes per second, until ' +
        '--verify removes the throttle',
    ],
    'replica-alter-log-dirs-throttle': [
      'value',
      'With --execute, limit moves between log directories to this many bytes per second',
    ],
    timeout: [
      'value',
      'If the JSON file sets "log_dirs", wait up to this many milliseconds for new replicas to ' +
        'be created before moving them to those directories (default: 10000)',
    ],
    additional: ['flag', 'With --execute, start even if other reassignments are in progress'],
    'disallow-replication-factor-change': [
      'flag',
      "With --execute, reject a reassignment that changes a partition's number of replicas",
    ],
    'disable-rack-aware': ['flag', "With --generate, ignore the brokers' racks"],
  },
} as const satisfies ToolDeclaration

const ACTIONS = { generate, execute, verify, cancel, list }
type Action = keyof typeof ACTIONS

const REQUIRED_OPTIONS: Readonly<Record<Action, readonly string[]>> = {
  generate: ['broker-list', 'topics-to-move-json-file'],
  execute: ['reassignment-json-file'],
  verify: ['reassignment-json-file'],
  cancel: ['reassignment-json-file'],
  list: [],
}

interface Call {
  readonly client: Client
  readonly context: CommandContext
  readonly options: ToolOptions
}

interface Move extends TopicPartition {
  readonly replicas: readonly number[]
}

export async function reassignPartitions(
  context: CommandContext,
  options: ToolOptions,
): Promise<number> {
  const names = ['execute', 'verify', 'cancel', 'list', 'generate'] as const
  const list = names.map((name) => `--${name}`).join(', ')
  const action = onlyAction(options, names, `Command must include exactly one action: ${list}`)
  const servers = bootstrapNodesOf(options, 'Please specify --bootstrap-server')
  requireOptions(options, REQUIRED_OPTIONS[action])
  rejectCombination(options, 'bootstrap-controller', ['generate', 'execute', 'verify'])
  return withToolClient(context, servers, async (client) => {
    await ACTIONS[action]({ client, context, options })
    return 0
  })
}

function movesOf({ context, options }: Call): Move[] {
  const file = options.one('reassignment-json-file')!
  const moves = partitionsOf(context, file).map(({ topic, partition, replicas }) => {
    if (Array.isArray(replicas) && replicas.length > 0 && replicas.every(Number.isInteger)) {
      return { topic, partition, replicas: replicas as number[] }
    }
    throw new ToolError(
      `${file}: the entry for ${topic}-${partition} needs a non-empty "replicas" array of ` +
        'broker ids.',
    )
  })
  const names = moves.map(nameOf)
  const twice = names.find((name, i) => names.indexOf(name) < i)
  if (twice !== undefined) {
    throw new ToolError(`Partition reassignment contains duplicate topic partitions: ${twice}`)
  }
  if (moves.length > 0) return moves
  throw new ToolError('Partition reassignment list cannot be empty')
}

/**
 * Returns the log directory moves from each entry's "log_dirs", which lists a path or "any" for
 * each replica.
 */
function directoryMovesOf({ context, options }: Call, moves: readonly Move[]): DirectoryMove[] {
  const entries = partitionsOf(context, options.one('reassignment-json-file')!)
  return moves.flatMap(({ topic, partition, replicas }, i) => {
    const paths: unknown = entries[i]!['log_dirs'] ?? replicas.map(() => 'any')
    if (!Array.isArray(paths) || paths.length !== replicas.length) {
      const name = `${topic}-${partition}`
      throw new ToolError(
        `The "log_dirs" array for ${name} must contain one path or "any" for each replica.`,
      )
    }
    return replicas
      .map((broker, place) => ({ topic, partition, broker, path: String(paths[place]) }))
      .filter(({ path }) => path !== 'any')
  })
}

function timeoutOf({ options }: Call): number {
  return options.number('timeout') ?? 10_000
}

function nameOf({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`
}

async function currentAssignments(
  client: Client,
  wanted: readonly string[],
): Promise<Map<string, Move>> {
  const { topics } = await fetchMetadata(client, [...new Set(wanted)])
  const missing = topics.find(({ errorCode }) => errorCode !== errors.NONE)
  if (missing !== undefined) {
    throw new ToolError(
      `Error: ${javaError(missing.errorCode, `Topic ${missing.name} not found.`)}`,
    )
  }
  const all = topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, replicaNodes }) => {
      return { topic: name!, partition: partitionIndex, replicas: replicaNodes }
    }),
  )
  all.sort((one, other) =>
    one.topic === other.topic ? one.partition - other.partition : one.topic < other.topic ? -1 : 1,
  )
  return new Map(all.map((move) => [nameOf(move), move]))
}

/** Returns the current assignment as JSON, which can be used to roll the reassignment back. */
async function assignmentText(client: Client, all: readonly Move[]): Promise<string> {
  const places = await describeReplicaDirs(
    client,
    all.flatMap(({ replicas }) => replicas),
  )
  return jsonOf(all, (move, broker) => places({ ...move, broker }).current ?? 'any')
}

function jsonOf(all: readonly Move[], directoryOf: (move: Move, broker: number) => string): string {
  const partitions = all.map((move) => {
    const { topic, partition, replicas } = move
    const directories = replicas.map((broker) => directoryOf(move, broker))
    return { topic, partition, replicas, log_dirs: directories }
  })
  return JSON.stringify({ version: 1, partitions })
}

async function generate({ client, context, options }: Call): Promise<void> {
  const entries = entriesOf(context, options.one('topics-to-move-json-file')!, 'topics')
  const wanted = entries.map(({ topic }) => topic as string)
  const ids = options.one('broker-list')!.split(',').map(Number)
  const { brokers } = await fetchMetadata(client, [])
  const known = new Map(brokers.map(({ nodeId, rack }) => [nodeId, rack]))
  const unknown = ids.find((id) => !known.has(id))
  if (unknown !== undefined) {
    throw new ToolError(`Error: broker ${unknown} in --broker-list is not in the cluster`)
  }
  const candidates = ids.map((id) => {
    const rack = options.has('disable-rack-aware') ? null : (known.get(id) ?? null)
    return { id, rack, fenced: false, inControlledShutdown: false }
  })
  const now = [...(await currentAssignments(client, wanted)).values()]
  const proposed = [...byTopic(now).values()].flatMap((moves) => {
    const copies = moves[0]!.replicas.length
    const places = placeReplicas(candidates, moves.length, copies, context.random)
    if ('rejection' in places) throw new ToolError(`Error: ${places.rejection}`)
    return moves.map((move, i) => ({ ...move, replicas: places.replicas[i]! }))
  })
  context.out(
    `Current partition replica assignment\n${await assignmentText(client, now)}\n\n` +
      `Proposed partition reassignment configuration\n${jsonOf(proposed, () => 'any')}\n`,
  )
}

async function execute(call: Call): Promise<void> {
  const { client, context, options } = call
  const moves = movesOf(call)
  const within = directoryMovesOf(call, moves)
  if (!options.has('additional')) await checkOngoing(call, moves)
  const now = await currentAssignments(
    client,
    moves.map(({ topic }) => topic),
  )
  const before = moves.flatMap((move) => now.get(nameOf(move)) ?? [])
  context.out(
    `Current partition replica assignment\n\n${await assignmentText(client, before)}\n\n` +
      'Save this to use as the --reassignment-json-file option during rollback\n',
  )
  const bytesPerSecond = options.number('throttle') ?? -1
  const ofDirectories = options.number('replica-alter-log-dirs-throttle') ?? -1
  if (bytesPerSecond >= 0 || ofDirectories >= 0) {
    context.out(
      'Warning: You must run --verify periodically, until the reassignment completes, ' +
        'to ensure the throttle is removed.\n',
    )
  }
  if (bytesPerSecond >= 0) await throttle(call, { moves, before, bytesPerSecond })
  if (ofDirectories >= 0) {
    const rate = { [BROKER_THROTTLES[2]]: `${ofDirectories}` }
    for (const id of new Set(within.map(({ broker }) => broker))) {
      await setConfigs(client, [RESOURCE_BROKER, `${id}`], rate)
    }
    context.out(`The replica-alter-dir throttle limit was set to ${ofDirectories} B/s\n`)
  }
  await alter(client, moves, !options.has('disallow-replication-factor-change'))
  const names = moves.map(nameOf).sort().join(',')
  const plural = moves.length === 1 ? '' : 's'
  context.out(`Successfully started partition reassignment${plural} for ${names}\n`)
  await startMoves(call, within, timeoutOf(call))
}

/** Throws if a move would replace one in progress, and warns if any other is in progress. */
async function checkOngoing({ client, options }: Call, moves: readonly Move[]): Promise<void> {
  const targets = new Map(moves.map((move) => [nameOf(move), move.replicas.join()]))
  for (const { name, replicas, removingReplicas } of await ongoingReassignments(client)) {
    const target = replicas.filter((id) => !removingReplicas.includes(id)).join()
    if ((targets.get(name) ?? target) !== target) {
      throw new ToolError(
        'Cannot execute because there is an existing partition assignment. Use --additional to ' +
          `replace the reassignment of ${name}.`,
      )
    }
    options.warn("A reassignment is in progress, so Apache Kafka's tool requires --additional.")
  }
}

/**
 * Submits reassignments. A null `replicas` cancels the partition's reassignment. Throws if any of
 * them fails.
 */
async function alter(
  client: Client,
  moves: readonly Reassignment[],
  allowReplicationFactorChange = true,
): Promise<void> {
  const response = await alterReassignments(client, moves, allowReplicationFactorChange)
  if (response.errorCode !== errors.NONE) {
    throw new ToolError(`Error: ${javaError(response.errorCode, response.errorMessage)}`)
  }
  const failed = response.partitions
    .filter(({ errorCode }) => errorCode !== errors.NONE)
    .map(({ topic, partition, errorCode, errorMessage }) => {
      return `${topic}-${partition}: ${errorMessage ?? javaError(errorCode, null)}`
    })
  if (failed.length > 0) {
    throw new ToolError(`Error: Error reassigning partition(s):\n${failed.join('\n')}`)
  }
}

async function ongoingReassignments(client: Client) {
  const response = await listReassignments(client)
  if (response.errorCode !== errors.NONE) {
    throw new ToolError(`Error: ${javaError(response.errorCode, response.errorMessage)}`)
  }
  return response.reassignments
    .map((one) => ({ name: `${one.topic}-${one.partition}`, ...one }))
    .sort((one, other) => (one.name < other.name ? -1 : 1))
}

async function list({ client, context }: Call): Promise<void> {
  const found = await ongoingReassignments(client)
  if (found.length === 0) {
    context.out('No partition reassignments found.\n')
    return
  }
  const lines = found.map(({ name, replicas, addingReplicas, removingReplicas }) => {
    const adding = addingReplicas.length > 0 ? ` adding: ${addingReplicas.join(',')}.` : ''
    const removing = removingReplicas.length > 0 ? ` removing: ${removingReplicas.join(',')}.` : ''
    return `${name}: replicas: ${replicas.join(',')}.${adding}${removing}\n`
  })
  context.out(`Current partition reassignments:\n${lines.join('')}`)
}

async function verify(call: Call): Promise<void> {
  const { client, context } = call
  const moves = movesOf(call)
  const active = new Set((await ongoingReassignments(client)).map(({ name }) => name))
  const now = await currentAssignments(
    client,
    moves.map(({ topic }) => topic),
  )
  const lines = moves.map((move) => {
    const name = nameOf(move)
    if (active.has(name)) return `Reassignment of partition ${name} is still in progress.\n`
    const found = now.get(name)?.replicas.join(',') ?? ''
    const wanted = move.replicas.join(',')
    if (found === wanted) return `Reassignment of partition ${name} is completed.\n`
    return `There is no active reassignment of partition ${name}, but replica set is ${found} rather than ${wanted}.\n`
  })
  const within = await statesOf(client, directoryMovesOf(call, moves))
  context.out(`Status of partition reassignment:\n${lines.join('')}${within.lines.join('\n')}\n`)
  const areOver = within.areOver && !moves.some((move) => active.has(nameOf(move)))
  if (areOver) await clearThrottles(call, moves)
}

async function cancel(call: Call): Promise<void> {
  const { client, context } = call
  const moves = movesOf(call)
  const active = new Set((await ongoingReassignments(client)).map(({ name }) => name))
  const open = moves.filter((move) => active.has(nameOf(move)))
  if (open.length === 0) context.out('None of the specified partition reassignments are active.\n')
  else {
    await alter(
      client,
      open.map(({ topic, partition }) => ({ topic, partition, replicas: null })),
    )
    const names = open.map(nameOf).sort().join(',')
    context.out(
      `Successfully cancelled partition reassignment${open.length === 1 ? '' : 's'} for: ${names}\n`,
    )
  }
  const { back } = await statesOf(client, directoryMovesOf(call, moves))
  if (back.length === 0) context.out('None of the specified partition moves are active.')
  await startMoves(call, back, timeoutOf(call))
  await clearThrottles(call, moves)
}

const TOPIC_THROTTLES = [
  'leader.replication.throttled.replicas',
  'follower.replication.throttled.replicas',
] as const
const BROKER_THROTTLES = [
  'leader.replication.throttled.rate',
  'follower.replication.throttled.rate',
  'replica.alter.log.dirs.io.max.bytes.per.second',
] as const

/**
 * Throttles the replication traffic for these moves, on both the sending and the receiving brokers.
 */
async function throttle(
  { client, context }: Call,
  wanted: {
    readonly moves: readonly Move[]
    readonly before: readonly Move[]
    readonly bytesPerSecond: number
  },
): Promise<void> {
  const { moves, before, bytesPerSecond } = wanted
  // During a reassignment, the replica list already includes the new replicas. They are not
  // sources, so exclude them.
  const adding = new Map(
    (await ongoingReassignments(client)).map(({ name, addingReplicas }) => [name, addingReplicas]),
  )
  const sources = new Map(
    before.map((move) => {
      const isAdded = (id: number): boolean => adding.get(nameOf(move))?.includes(id) === true
      return [nameOf(move), move.replicas.filter((id) => !isAdded(id))]
    }),
  )
  const from = (move: Move): readonly number[] => sources.get(nameOf(move)) ?? []
  const formatMoves = (
    all: readonly Move[],
    replicasOf: (move: Move) => readonly number[],
  ): string =>
    all
      .flatMap((move) => replicasOf(move).map((id) => `${move.partition}:${id}`))
      .sort()
      .join(',')
  for (const [topic, all] of byTopic(moves)) {
    const to = (move: Move): number[] => move.replicas.filter((id) => !from(move).includes(id))
    const [leaders, followers] = TOPIC_THROTTLES
    const values = { [leaders]: formatMoves(all, from), [followers]: formatMoves(all, to) }
    await setConfigs(client, [RESOURCE_TOPIC, topic], values)
  }
  const brokers = new Set(moves.flatMap((move) => [...from(move), ...move.replicas]))
  const [leader, follower] = BROKER_THROTTLES
  const rates = { [leader]: `${bytesPerSecond}`, [follower]: `${bytesPerSecond}` }
  for (const id of brokers) await setConfigs(client, [RESOURCE_BROKER, `${id}`], rates)
  context.out(`The inter-broker throttle limit was set to ${bytesPerSecond} B/s\n`)
}

/** Sets configuration values. A null value deletes the key. */
async function setConfigs(
  client: Client,
  resource: readonly [type: number, name: string],
  values: Readonly<Record<string, string | null>>,
): Promise<void> {
  const changes = Object.entries(values).map(([name, value]) => ({ name, value }))
  const { errorCode, errorMessage } = await alterConfigs(client, resource, changes)
  if (errorCode !== errors.NONE) throw new ToolError(`Error: ${javaError(errorCode, errorMessage)}`)
}

async function clearThrottles(call: Call, moves: readonly Move[]): Promise<void> {
  const { client, context, options } = call
  if (options.has('preserve-throttles')) return
  // A controller does not list the brokers.
  const nodes = options.has('bootstrap-controller')
    ? moves.flatMap(({ replicas }) => replicas)
    : (await fetchMetadata(client, [])).brokers.map(({ nodeId }) => nodeId)
  const ids = [...new Set(nodes)].sort((a, b) => a - b)
  const topics = [...new Set(moves.map(({ topic }) => topic))].sort()
  const clear = (type: number, name: string, keys: readonly string[]): Promise<void> =>
    setConfigs(client, [type, name], Object.fromEntries(keys.map((key) => [key, null])))
  const plural = (word: string, names: readonly unknown[]): string => {
    return `${word}${names.length === 1 ? '' : 's'} ${names.join(',')}`
  }
  context.out(`Clearing broker-level throttles on ${plural('broker', ids)}\n`)
  for (const id of ids) await clear(RESOURCE_BROKER, `${id}`, BROKER_THROTTLES)
  context.out(`Clearing topic-level throttles on ${plural('topic', topics)}\n`)
  for (const topic of topics) await clear(RESOURCE_TOPIC, topic, TOPIC_THROTTLES)
}
