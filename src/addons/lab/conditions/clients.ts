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
  group('has (\\d+) members?( or more)?', (view, name, count, more) =>
    matchesCount(Object.keys(view.groups.get(name)?.members ?? {}).length, count, more),
  ),
  group('has (\\d+) running consumers?( or more)?', (view, name, count, more) =>
    matchesCount(consumersOf(view, name).filter(isAlive).length, count, more),
  ),
  group('has only live members', (view, name) => {
    const living = new Set(consumersOf(view, name).flatMap((one) => (isAlive(one) ? one.name : [])))
    const members = Object.keys(view.groups.get(name)?.members ?? {})
    return members.length > 0 && members.every((member) => living.has(member))
  }),
  group('has finished rebalancing', hasRebalanced),
  group('has a new coordinator', (view, name) => {
    const { epoch = 0, leader = -1 } = offsetsPartitionOf(view, name) ?? {}
    return epoch > 0 && view.nodes.get(String(leader))?.state === 'running'
  }),
  defineCondition(
    `(?:group|application) ${NAME} has read "(.+?)"( twice)?`,
    (view, name, value, twice) => {
      const seen = consumersOf(view, name).flatMap((one) => one.seen)
      return seen.filter((one) => one === value).length >= (twice === '' ? 1 : 2)
    },
  ),
  group('has not read "(.+?)"', (view, name, value) =>
    consumersOf(view, name).every(({ seen }) => !seen.includes(value)),
  ),
  group('has a lag of (\\d+) or more', (view, name, count) => lagOf(view, name) >= Number(count)),
  group(
    'has a lag of (\\d+) or less',
    (view, name, count) => lagsOf(view, name).size > 0 && lagOf(view, name) <= Number(count),
  ),
  group('has a lag of (\\d+) or more in one partition', (view, name, count) =>
    [...lagsOf(view, name).values()].some((lag) => lag >= Number(count)),
  ),
  group(
    'has processed (\\d+) records? or more',
    (view, name, count) => outcomeOf(view, name).done >= Number(count),
  ),
  group('has processed a duplicate', (view, name) => outcomeOf(view, name).twice > 0),
  group('has skipped a record', (view, name) => outcomeOf(view, name).missed > 0),
  group('has processed a key out of order', (view, name) => outcomeOf(view, name).overtaken > 0),
  group(
    'has processed (\\d+) records? (?:beyond its committed offset|without a commit)',
    (view, name, count) => outcomeOf(view, name).ahead >= Number(count),
  ),
  group(
    'has committed (\\d+) unprocessed records?',
    (view, name, count) => outcomeOf(view, name).owed >= Number(count),
  ),
  group('has committed all processed records', (view, name) => {
    const { done, ahead } = outcomeOf(view, name)
    return done > 0 && ahead === 0
  }),
  group('had a commit rejected', (view, name) =>
    consumersOf(view, name).some(({ refusedCommits = 0 }) => refusedCommits > 0),
  ),
  group('had its offsets reset', (view, name) =>
    [...view.requests.values()].some((one) => one.group === name && one.state === 'done'),
  ),
  group(
    `has committed offset (\\d+) in ${PARTITION}`,
    (view, name, offset, partition) => view.offsets.get(`${name}/${partition}`) === Number(offset),
  ),
  group(
    `has committed offset (\\d+) or later in ${PARTITION}`,
    (view, name, offset, partition) =>
      (view.offsets.get(`${name}/${partition}`) ?? 0) >= Number(offset),
  ),
  group(`${EXCEEDED_POLL_INTERVAL} (\\d+) times?`, (view, name, count) => {
    const times = consumersOf(view, name).reduce((sum, { overruns = 0 }) => sum + overruns, 0)
    return times >= Number(count)
  }),
  group(`has (\\d+) consumers that ${EXCEEDED_POLL_INTERVAL}`, (view, name, count) => {
    const slow = consumersOf(view, name).filter(({ overruns = 0 }) => overruns > 0)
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
  liveConsumer('is at the log end', ({ reads }, view) => {
    const places = Object.entries(reads)
    const isAtEnd = ([name, next]: [string, number]): boolean => {
      const log = leadersLog(view, name)
      return log !== undefined && next >= log.highWatermark
    }
    return places.length > 0 && places.every(isAtEnd)
  }),
  liveConsumer('waits for a transaction', ({ reads, settings, state }, view) => {
    const waits = Object.keys(reads).some((name) => {
      const log = leadersLog(view, name)
      return log !== undefined && log.lastStable < log.highWatermark
    })
    return waits && state === 'reading' && settings?.onlyCommitted === true
  }),
  defineCondition(`${NAME} has read "(.+?)"( twice)?`, (view, consumer, value, twice) => {
    const client = [...view.clients.values()].find(({ name }) => name === consumer)
    const times = client?.seen.filter((seen) => seen === value).length ?? 0
    return times >= (twice === '' ? 1 : 2)
  }),
  defineCondition('somebody has read "(.+?)"', (view, value) =>
    [...view.clients.values()].some(({ seen }) => seen.includes(value)),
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

function group(text: string, test: Test): Condition {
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

/** Returns whether all running consumers have joined, and read even shares of all partitions. */
function hasRebalanced(view: View, group: string): boolean {
  const living = consumersOf(view, group).filter(isAlive)
  const members = view.groups.get(group)?.members ?? {}
  const read = living.flatMap(({ reads }) => Object.keys(reads))
  const topics = new Set(read.flatMap((name) => view.partitions.get(name)?.topic ?? []))
  const count = [...topics].flatMap((topic) => partitionsOf(view, topic)).length
  const readsItsShare = ({ name, reads }: ClientRow): boolean => {
    const { length } = Object.keys(reads)
    return members[name]?.length === length && Math.abs(length - count / living.length) < 1
  }
  return count > 0 && new Set(read).size === count && living.every(readsItsShare)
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
