// Describes a client for the flow report: its members, and its traffic in each topic.
import { compareTexts, maxOf } from '../../../../base/arrays.ts'
import type { FlowClient, FlowMember, FlowRead, FlowTraffic } from '../../../telemetry/flow.ts'
import type { Pool } from '../../consumers/attribution.ts'
import type { Meter } from '../../consumers/meter.ts'
import type { Client } from './clients.ts'
import type { Group, Position } from './groups.ts'
import { lagAt } from './logs.ts'
import { sum, type SumBounds, sumBoundsOf } from './reader-sums.ts'
import type { Survey } from './survey.ts'

/** The clients of a report share these, so that a pool of many groups is added up only once. */
type MeterSums = Readonly<Record<'records' | 'rate' | 'lastAt', SumBounds>>

export function meterSumsAt(now: number): MeterSums {
  return {
    records: sumBoundsOf(({ meter }) => meter.records),
    rate: sumBoundsOf(({ meter }) => meter.perSecond(now)),
    lastAt: sumBoundsOf(({ meter }) => meter.lastAt),
  }
}

/** The result has no problems yet. */
export function describeClient(survey: Survey, client: Client, sums: MeterSums): FlowClient {
  const { id, name, groupId, group, service, isConnected } = client
  const members = group === undefined ? [] : describeMembers(group)
  const identities = [...client.identities]
  const clientIds = new Set([...members, ...identities].map(({ clientId }) => clientId))
  const software = new Set(identities.flatMap((identity) => identity.software ?? []))
  const writes = Array.from(client.writes, ([topic, meters]) => writeOf(topic, meters, survey.now))
  const reads = Array.from(client.reads.keys(), (topic) => readOf(survey, client, topic, sums))
  return {
    id,
    name,
    group: groupId,
    ...(service && { service }),
    clientIds: [...clientIds].sort(),
    software: software.size === 0 ? null : [...software].sort().join(', '),
    isConnected,
    members,
    writes: writes.sort(byTopics),
    reads: reads.sort(byTopics),
    problems: [],
  }
}

function describeMembers({ members, isStable }: Group): FlowMember[] {
  return members.map(({ memberId, clientId, assigned }) => {
    const count = sum(assigned.map(({ partitions }) => partitions.length))
    return { memberId, clientId, partitions: isStable ? count : null }
  })
}

function writeOf(topic: string, meters: readonly Meter[], now: number): FlowTraffic {
  return {
    topic,
    records: sum(meters.map(({ records }) => records)),
    recordsPerSecond: roundRate(sum(meters.map((meter) => meter.perSecond(now)))),
    lastAt: lastTimeOf(meters),
  }
}

/** The counts are lower bounds if it is undecided which readers are the client's. */
function readOf(survey: Survey, client: Client, topic: string, sums: MeterSums): FlowRead {
  const pools = client.reads.get(topic)!
  const records = sums.records(pools).min
  const positions = client.group?.positions.filter((position) => position.topic === topic) ?? []
  const lags = positions.map((position) => lagAt(survey.node, position))
  return {
    topic,
    records,
    recordsPerSecond: roundRate(sums.rate(pools).min),
    lastAt: records === 0 ? null : lastReadAt(pools, sums),
    lag: lags.length === 0 ? null : sum(lags),
    ...(isLagPartial(survey, topic, positions) && { isLagPartial: true }),
  }
}

function lastReadAt(pools: readonly Pool[], sums: MeterSums): number | null {
  // A crowded pool has too many readers to visit them again for each of its groups.
  const meters = pools.flatMap((pool): Pick<Meter, 'lastAt'>[] =>
    pool.isCrowded
      ? [{ lastAt: sums.lastAt([pool]).min }]
      : Array.from(pool.readers, ({ meter }) => meter),
  )
  return lastTimeOf(meters)
}

/** Whether the lag leaves out a partition that has records, but no committed offset. */
function isLagPartial({ node }: Survey, topic: string, positions: readonly Position[]): boolean {
  if (positions.length === 0) return false
  const counted = new Set(positions.map(({ partition }) => partition))
  return [...node.partitions.ofTopic(topic)]
    .filter(({ index, state }) => state !== 'deleted' && !counted.has(index))
    .some(({ highWatermark, log }) => highWatermark > log.logStartOffset)
}

/** Returns the time of the last record, or null if no meter has counted one. */
export function lastTimeOf(meters: readonly Pick<Meter, 'lastAt'>[]): number | null {
  const time = maxOf(meters.map(({ lastAt }) => lastAt))
  return time > 0 ? time : null
}

function byTopics(a: FlowTraffic, b: FlowTraffic): number {
  return compareTexts(a.topic, b.topic)
}

function roundRate(rate: number): number {
  return Math.round(rate * 100) / 100
}
