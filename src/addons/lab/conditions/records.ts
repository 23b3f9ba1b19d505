// The checks of a lesson that are about records, and about the writes that have produced them.
import { isAborted } from '../aborted.ts'
import {
  copiesOf,
  countInLogs,
  hasLostResponse,
  partitionsOf,
  type RecordCopy,
  recordsOf,
} from '../cluster-facts.ts'
import { leadersLog } from '../group-facts.ts'
import { isLost, matchesWrite } from '../loss.ts'
import { isRejected, type View, type WriteRow } from '../tables.ts'
import { type Condition, defineCondition, NAME } from './condition.ts'

const WRITE_STATES: Readonly<Record<string, WriteRow['state']>> = {
  'is in flight': 'sending',
  'is acknowledged': 'acknowledged',
  'has failed': 'failed',
}

const REPLICATION_CONDITIONS: readonly Condition[] = [
  defineCondition(
    '"(.+)" is (?:replicated|committed)',
    (view, value) => replicatedOn(view, value) > 0,
  ),
  defineCondition(
    '"(.+)" is not (?:replicated|committed)',
    (view, value) => replicatedOn(view, value) === 0,
  ),
  defineCondition(
    '"(.+)" is replicated on (\\d+) nodes',
    (view, value, count) => replicatedOn(view, value) >= Number(count),
  ),
  defineCondition('"(.+)" waits for a follower', (view, value) =>
    copiesOf(view, value).some(({ node, name, offset }) => {
      const log = view.logs.get(`${node}/${name}`)
      return log?.state === 'leader' && offset >= log.highWatermark
    }),
  ),
  defineCondition('"(.+)" waits for only one follower', (view, value) =>
    copiesOf(view, value).some(({ name, offset }) => {
      const lacks = (node: number) => (view.logs.get(`${node}/${name}`)?.end ?? 0) <= offset
      return view.partitions.get(name)?.inSync.filter(lacks).length === 1
    }),
  ),
  defineCondition('"(.+)" never reached the disk of node (\\d+)', (view, value, node) =>
    [...view.logs].some(([key, { unsynced = {} }]) => {
      return (
        key.startsWith(`${node}/`) && Object.values(unsynced).some((one) => one.value === value)
      )
    }),
  ),
  defineCondition('"(.+)" is on node (\\d+)', (view, value, node) =>
    nodesWith(view, value).has(node),
  ),
  defineCondition(
    '"(.+)" is not on node (\\d+)',
    (view, value, node) => !nodesWith(view, value).has(node),
  ),
  defineCondition(
    '"(.+)" is on (\\d+) nodes?',
    (view, value, count) => nodesWith(view, value).size === Number(count),
  ),
]

const WRITE_CONDITIONS: readonly Condition[] = [
  defineCondition('"(.+)" is acknowledged with acks=(all|1)', (view, value, acks) =>
    acknowledgedWrites(view, value).some((write) => write.acks === acks),
  ),
  defineCondition('"(.+)" was sent with acks=0', (view, value) =>
    acknowledgedWrites(view, value).some(({ acks }) => acks === '0'),
  ),
  defineCondition('"(.+)" was retried', (view, value) =>
    [...view.writes.values()].some((write) => write.value === value && write.retries !== undefined),
  ),
  defineCondition('"(.+)" (is in flight|is acknowledged|has failed)', (view, value, text) =>
    [...view.writes.values()].some(
      (write) => write.value === value && write.state === WRITE_STATES[text],
    ),
  ),
  defineCondition('"(.+)" is rejected', (view, value) =>
    [...view.writes.values()].some((write) => write.value === value && isRejected(write)),
  ),
  defineCondition('"(.+)" is lost', (view, value) => {
    const copies = copiesOf(view, value)
    const isGone = (write: WriteRow): boolean =>
      isLost(write, view) && !copies.some(({ record }) => matchesWrite(write, record))
    return acknowledgedWrites(view, value).some((write) => copies.length === 0 || isGone(write))
  }),
  defineCondition('"(.+)" has no duplicates', (view, value) => {
    const count = countInLogs(view, value)
    return count > 0 && count === acknowledgedWrites(view, value).length
  }),
  defineCondition('"(.+)" has a duplicate', (view, value) => {
    const writes = [...view.writes.values()].filter((write) => write.value === value)
    return writes.length > 0 && countInLogs(view, value) > writes.length
  }),
  defineCondition(
    '"(.+)" is in the log (\\d+) times?',
    (view, value, count) => countInLogs(view, value) === Number(count),
  ),
  defineCondition('no write is in flight', (view) =>
    [...view.writes.values()].every(({ state }) => state !== 'sending'),
  ),
  defineCondition('a produce response was lost', hasLostResponse),
]

const KEY_CONDITIONS: readonly Condition[] = [
  defineCondition('"(.+)" has the key (\\S+)', (view, value, key) =>
    copiesOf(view, value).some((copy) => copy.record.key === key),
  ),
  defineCondition('"(.+)" has no key', (view, value) =>
    copiesOf(view, value).some(({ record }) => record.key === null),
  ),
  defineCondition('"(.+)" and "(.+)" are in the same partition', (view, one, other) => {
    const partitions = new Set(copiesOf(view, one).map(({ name }) => name))
    return copiesOf(view, other).some(({ name }) => partitions.has(name))
  }),
  defineCondition('the last record with the key (\\S+) is "(.+)"', (view, key, value) => {
    const writes = [...view.writes.values()].filter(({ state }) => state === 'acknowledged')
    return writes.findLast((write) => write.key === key)?.value === value
  }),
  defineCondition('key (\\S+) is deleted', (view, key) =>
    acknowledgedWrites(view, null).some((write) => write.key === key),
  ),
  defineCondition(`a key of ${NAME} is in two partitions`, (view, topic) => {
    const keys = partitionsOf(view, topic).flatMap((name) => [
      ...new Set(recordsOf(view, name).flatMap(({ key }) => key ?? [])),
    ])
    return new Set(keys).size < keys.length
  }),
  defineCondition(`the key (\\S+) of ${NAME} is in two partitions`, (view, key, topic) => {
    const hasKey = (name: string): boolean => recordsOf(view, name).some((one) => one.key === key)
    return partitionsOf(view, topic).filter(hasKey).length > 1
  }),
]

const TRANSACTION_CONDITIONS: readonly Condition[] = [
  defineCondition('"(.+)" is in an open transaction', (view, value) =>
    copiesOf(view, value).some(
      ({ record, name, offset }) =>
        record.isTransactional && offset >= (leadersLog(view, name)?.lastStable ?? Infinity),
    ),
  ),
  defineCondition('"(.+)" is blocked by an open transaction', (view, value) => {
    const copies = copiesOf(view, value)
    const isBlocked = ({ name, offset }: RecordCopy): boolean => {
      const log = leadersLog(view, name)
      return log !== undefined && log.lastStable < log.highWatermark && log.lastStable <= offset
    }
    return copies.length > 0 && copies.every(isBlocked)
  }),
  defineCondition('"(.+)" is in no transaction', (view, value) =>
    copiesOf(view, value).some(({ record }) => !record.isTransactional),
  ),
  defineCondition('"(.+)" is aborted', (view, value) =>
    copiesOf(view, value).some(({ node, name, offset }) =>
      isAborted(view, `${node}/${name}`, offset),
    ),
  ),
  defineCondition(`transaction ${NAME} is open`, (view, name) =>
    [...view.clients.values()].some((one) => one.name === name && one.state === 'open'),
  ),
]

export const RECORD_CONDITIONS: readonly Condition[] = [
  ...REPLICATION_CONDITIONS,
  ...WRITE_CONDITIONS,
  ...KEY_CONDITIONS,
  ...TRANSACTION_CONDITIONS,
]

function acknowledgedWrites(view: View, value: string | null): WriteRow[] {
  return [...view.writes.values()].filter(
    (write) => write.value === value && write.state === 'acknowledged',
  )
}

function nodesWith(view: View, value: string): Set<string> {
  return new Set(copiesOf(view, value).map(({ node }) => node))
}

/** Counts the nodes that have the value below their high watermark. */
function replicatedOn(view: View, value: string): number {
  const copies = copiesOf(view, value).filter(
    ({ node, name, offset }) => offset < (view.logs.get(`${node}/${name}`)?.highWatermark ?? 0),
  )
  return new Set(copies.map(({ node }) => node)).size
}
