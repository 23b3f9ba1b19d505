// The checks of a lesson that are about groups, their consumers and the other long-running clients.
import { isNumber } from '../../../simulation/shown-text.ts'
import { copiesOf, partitionsOf, recordsOf } from '../cluster-facts.ts'
import {
  consumersOf,
  isAlive,
  lagOf,
  lagsOf,
  leadersLog,
  offsetsPartitionOf,
  outcomeOf,
  settingsOf,
} from '../group-facts.ts'
import type { ClientRow, View } from '../tables.ts'
import {
  type Condition,
  defineCondition,
  matchesCount,
  NAME,
  PARTITION,
  type Test,
} from './condition.ts'

type ConsumerTest = (consumer: ClientRow, view: View, ...parts: string[]) => boolean

const EXCEEDED_POLL_INTERVAL = 'exceeded max\\.poll\\.interval\\.ms'
const CONSUMER_STATES: Readonly<Record<string, string>> = {
  'is joining': 'joining',
  'is reading': 'reading',
  'is processing': 'working',
  'has crashed': 'dead',
  'has left': 'left',
}

const GROUP_CONDITIONS: readonly Condition[] = [
  groupCondition('has (\\d+) members?( or more)?', (view, group, count, more) =>
    matchesCount(Object.keys(view.groups.get(group)?.members ?? {}).length, count, more),
  ),
  groupCondition('has (\\d+) running consumers?( or more)?', (view, group, count, more) =>
    matchesCount(consumersOf(view, group).filter(isAlive).length, count, more),
  ),
  groupCondition('has only live members', hasOnlyLiveMembers),
  groupCondition('has finished rebalancing', hasRebalanced),
  groupCondition('has a new coordinator', (view, group) => {
    const { epoch = 0, leader = -1 } = offsetsPartitionOf(view, group) ?? {}
    return epoch > 0 && view.nodes.get(String(leader))?.state === 'running'
  }),
  defineCondition(
    `(?:group|application) ${NAME} has read "(.+?)"( twice)?`,
    (view, group, value, twice) => {
      const seen = consumersOf(view, group).flatMap((one) => one.seen)
      return seen.filter((one) => one === value).length >= (twice === '' ? 1 : 2)
    },
  ),
  groupCondition('has not read "(.+?)"', (view, group, value) =>
    consumersOf(view, group).every(({ seen }) => !seen.includes(value)),
  ),
  groupCondition(
    'has a lag of (\\d+) or more',
    (view, group, count) => lagOf(view, group) >= Number(count),
  ),
  groupCondition(
    'has a lag of (\\d+) or less',
    (view, group, count) => lagsOf(view, group).size > 0 && lagOf(view, group) <= Number(count),
  ),
  groupCondition('has a lag of (\\d+) or more in one partition', (view, group, count) =>
    [...lagsOf(view, group).values()].some((lag) => lag >= Number(count)),
  ),
  groupCondition(
    'has processed (\\d+) records? or more',
    (view, group, count) => outcomeOf(view, group).done >= Number(count),
  ),
  groupCondition(
    'has processed a duplicate',
    (view, group) => outcomeOf(view, group).duplicates > 0,
  ),
  groupCondition('has skipped a record', (view, group) => outcomeOf(view, group).missed > 0),
  groupCondition(
    'has processed a key out of order',
    (view, group) => outcomeOf(view, group).overtaken > 0,
  ),
  groupCondition(
    'has processed (\\d+) records? (?:beyond its committed offset|without a commit)',
    (view, group, count) => outcomeOf(view, group).ahead >= Number(count),
  ),
  groupCondition(
    'has committed (\\d+) unprocessed records?',
    (view, group, count) => outcomeOf(view, group).owed >= Number(count),
  ),
  groupCondition('has committed all processed records', (view, group) => {
    const { done, ahead } = outcomeOf(view, group)
    return done > 0 && ahead === 0
  }),
  groupCondition('had a commit rejected', (view, group) =>
    consumersOf(view, group).some(({ refusedCommits = 0 }) => refusedCommits > 0),
  ),
  groupCondition('had its offsets reset', (view, group) =>
    [...view.requests.values()].some((one) => one.group === group && one.state === 'done'),
  ),
  groupCondition(
    `has committed offset (\\d+) in ${PARTITION}`,
    (view, group, offset, partition) =>
      view.offsets.get(`${group}/${partition}`) === Number(offset),
  ),
  groupCondition(
    `has committed offset (\\d+) or later in ${PARTITION}`,
    (view, group, offset, partition) =>
      (view.offsets.get(`${group}/${partition}`) ?? 0) >= Number(offset),
  ),
  groupCondition(`${EXCEEDED_POLL_INTERVAL} (\\d+) times?`, (view, group, count) => {
    const times = consumersOf(view, group).reduce((sum, { overruns = 0 }) => sum + overruns, 0)
    return times >= Number(count)
  }),
  groupCondition(`has (\\d+) consumers that ${EXCEEDED_POLL_INTERVAL}`, (view, group, count) => {
    const slow = consumersOf(view, group).filter(({ overruns = 0 }) => overruns > 0)
    return slow.length >= Number(count)
  }),
]

const CONSUMER_CONDITIONS: readonly Condition[] = [
  anyConsumer(
    '(has crashed|has left)',
    ({ state }, _view, text) => state === CONSUMER_STATES[text],
  ),
  anyConsumer('has crashed with an assigned partition', ({ diedReading }) => diedReading === true),
  defineCondition(
    `the newest consumer in group ${NAME} has left`,
    (view, group) => consumersOf(view, group).at(-1)?.state === 'left',
  ),
  anyConsumer(
    '(is reading|is processing)',
    ({ state }, _view, text) => state === CONSUMER_STATES[text],
  ),
  liveConsumer('has an assigned partition', ({ reads }) => Object.keys(reads).length > 0),
  liveConsumer(
    'has no assigned partition',
    ({ name, group }, view) => view.groups.get(group!)?.members[name]?.length === 0,
  ),
  liveConsumer(
    'commits (before|after) processing',
    ({ settings }, _view, how) => settings?.commits === how,
  ),
  liveConsumer('uses auto commit', ({ settings }) => settings?.commits === 'by time'),
  liveConsumer('never commits', ({ settings }) => settings?.commits === 'never'),
  liveConsumer('uses the consumer protocol', ({ protocol }) => protocol === 'consumer'),
  everyLiveConsumer('takes (\\d+) ms per record', hasProcessingTime),
  everyLiveConsumer('has ([a-z.]+)=(\\S+)', hasSetting),
  liveConsumer('processes asynchronously', ({ settings }) => settings?.worksAside === true),
  liveConsumer('takes (\\d+) ms per record', hasProcessingTime),
  liveConsumer('has ([a-z.]+)=(\\S+)', hasSetting),
  anyConsumer('has done a seek to offset (\\d+)', ({ seeks = {} }, _view, offset) =>
    Object.values(seeks).some((seek) => seek.offset === Number(offset)),
  ),
  anyConsumer('has done a seek to the time of "(.+)"', hasFoundByTime),
  anyConsumer('has done a seek out of range', ({ seeks = {} }) =>
    Object.values(seeks).some(({ resetTo }) => resetTo !== undefined),
  ),
  liveConsumer('is at the log end', isAtLogEnd),
  liveConsumer('waits for a transaction', waitsForTransaction),
  defineCondition(`${NAME} has read "(.+?)"( twice)?`, (view, name, value, twice) =>
    clientsCalled(view, name).some(
      ({ seen }) => seen.filter((one) => one === value).length >= (twice === '' ? 1 : 2),
    ),
  ),
  defineCondition(
    `${NAME} (is (?:joining|reading|processing)|has (?:crashed|left))`,
    (view, consumer, text) =>
      [...view.clients.values()].some(
        (one) => one.name === consumer && one.state === CONSUMER_STATES[text],
      ),
  ),
]

const APPLICATION_CONDITIONS: readonly Condition[] = [
  defineCondition('the steady producer is (writing|stopped)', (view, state) =>
    [...view.clients.values()].some((one) => one.kind === 'steady' && one.state === state),
  ),
  defineCondition('the steady producer has written a record', (view) =>
    [...view.clients.values()].some(({ flow }) => (flow?.written ?? 0) > 0),
  ),
  defineCondition('the steady producer has a hot key', (view) =>
    [...view.clients.values()].some(({ flow }) => flow?.hasHotKey === true),
  ),
  defineCondition(`a table has the sums of ${NAME}`, hasSums),
  defineCondition(`the table of ${NAME} has ([^=]+)=(.+)`, (view, name, key, value) =>
    [...view.clients.values()].some((one) => one.name === name && one.table?.[key] === value),
  ),
]

export const CLIENT_CONDITIONS: readonly Condition[] = [
  ...GROUP_CONDITIONS,
  ...CONSUMER_CONDITIONS,
  ...APPLICATION_CONDITIONS,
]

function groupCondition(text: string, test: Test): Condition {
  return defineCondition(`group ${NAME} ${text}`, test)
}

/** The consumer may have crashed or left. */
function anyConsumer(text: string, test: ConsumerTest): Condition {
  return defineCondition(`a consumer in group ${NAME} ${text}`, (view, name, ...parts) =>
    consumersOf(view, name).some((consumer) => test(consumer, view, ...parts)),
  )
}

function liveConsumer(text: string, test: ConsumerTest): Condition {
  return anyConsumer(text, (consumer, ...rest) => isAlive(consumer) && test(consumer, ...rest))
}

/** The group must have at least one live consumer. */
function everyLiveConsumer(text: string, test: ConsumerTest): Condition {
  return defineCondition(`every consumer in group ${NAME} ${text}`, (view, name, ...parts) => {
    const living = consumersOf(view, name).filter(isAlive)
    return living.length > 0 && living.every((consumer) => test(consumer, view, ...parts))
  })
}

/** “somebody” stands for every client, unless a client has that name. */
function clientsCalled(view: View, name: string): ClientRow[] {
  const clients = [...view.clients.values()]
  const named = clients.filter((client) => client.name === name)
  return named.length === 0 && name === 'somebody' ? clients : named
}

function hasOnlyLiveMembers(view: View, group: string): boolean {
  const living = consumersOf(view, group).filter(isAlive)
  const members = Object.keys(view.groups.get(group)?.members ?? {})
  return members.length > 0 && members.every((member) => living.some(({ name }) => name === member))
}

/** Returns whether all running consumers have joined, and read even shares of all partitions. */
function hasRebalanced(view: View, group: string): boolean {
  const living = consumersOf(view, group).filter(isAlive)
  const readPartitions = new Set(living.flatMap(({ reads }) => Object.keys(reads)))
  const topics = new Set(
    [...readPartitions].flatMap((partition) => view.partitions.get(partition)?.topic ?? []),
  )
  const partitionCount = [...topics].flatMap((topic) => partitionsOf(view, topic)).length
  if (partitionCount === 0 || readPartitions.size !== partitionCount) return false

  const assignments = view.groups.get(group)?.members ?? {}
  const evenShare = partitionCount / living.length
  return living.every(({ name, reads }) => {
    const share = Object.keys(reads).length
    const readsItsAssignment = assignments[name]?.length === share
    return readsItsAssignment && Math.abs(share - evenShare) < 1
  })
}

function isAtLogEnd({ reads }: ClientRow, view: View): boolean {
  const positions = Object.entries(reads)
  if (positions.length === 0) return false
  return positions.every(([partition, position]) => {
    const log = leadersLog(view, partition)
    return log !== undefined && position >= log.highWatermark
  })
}

function waitsForTransaction({ reads, settings, state }: ClientRow, view: View): boolean {
  if (state !== 'reading' || settings?.onlyCommitted !== true) return false
  return Object.keys(reads).some((partition) => {
    const log = leadersLog(view, partition)
    return log !== undefined && log.lastStable < log.highWatermark
  })
}

/** Compares timestamps, because a seek finds only the first of the records that share one. */
function hasFoundByTime({ seeks = {} }: ClientRow, view: View, value: string): boolean {
  return copiesOf(view, value).some(({ node, name, record }) => {
    const found = view.records.get(`${node}/${name}/${seeks[name]?.offset}`)
    return typeof seeks[name]?.to === 'object' && found?.timestamp === record.timestamp
  })
}

function hasProcessingTime({ settings }: ClientRow, _view: View, ms: string): boolean {
  return settings?.workMs === Number(ms)
}

function hasSetting(consumer: ClientRow, _view: View, name: string, value: string): boolean {
  return settingsOf(consumer)[name] === value
}

/**
 * Returns whether the running stream applications hold the correct sum for every key of the topic.
 */
function hasSums(view: View, topic: string): boolean {
  const sums = new Map<string, number>()
  for (const { key, value } of partitionsOf(view, topic).flatMap((name) => recordsOf(view, name))) {
    if (key === null || value === null || !isNumber(value)) continue
    sums.set(key, (sums.get(key) ?? 0) + Number(value))
  }
  const tables = [...view.clients.values()].filter(isAlive).map(({ table }) => table)
  const isThere = ([key, sum]: [string, number]): boolean =>
    tables.some((table) => table?.[key] === String(sum))
  return sums.size > 0 && [...sums].every(isThere)
}
