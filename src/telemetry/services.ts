// A service is a local program with all its Kafka clients. The flow report lists the clients, and
// the maps draw one node for each service.
//
// A producer joins the node of a group with its client ID only if they share a connection or a
// service.
import type { FlowClient, FlowRead, FlowService, FlowTraffic } from './flow.ts'

/** Returns the service behind each local connection, given the client's and the broker's port. */
export type ServiceLookup = (
  connections: readonly { readonly from: number; readonly to: number }[],
) => Promise<readonly (FlowService | undefined)[]>

/** A service, or a client whose service is unknown. `group` is null if it has several groups. */
export interface FlowNode extends FlowClient {
  readonly groups: readonly string[]
  /** The IDs of its clients in the report. */
  readonly partIds: readonly string[]
}

export function combineServices(clients: readonly FlowClient[]): FlowNode[] {
  const parts = Map.groupBy(clients, (client) => (client.service ?? client).id)
  return Array.from(parts.values(), combineClients)
}

function combineClients(parts: readonly FlowClient[]): FlowNode {
  const groups = parts.flatMap(({ group }) => group ?? [])
  // On a service with several groups, "No members" would describe its active groups too.
  const problems = parts.flatMap(({ group, problems: own }) =>
    own.map((one) =>
      one.kind === 'no-members' && groups.length > 1 ? { ...one, title: `Empty: ${group}` } : one,
    ),
  )
  return {
    ...parts[0]!,
    ...parts[0]!.service,
    groups,
    partIds: parts.map(({ id }) => id),
    group: groups.length === 1 ? groups[0]! : null,
    clientIds: [...new Set(parts.flatMap(({ clientIds }) => clientIds))],
    software: [...new Set(parts.flatMap(({ software }) => software ?? []))].join(', ') || null,
    isConnected: parts.some(({ isConnected }) => isConnected),
    members: parts.flatMap(({ members }) => members),
    writes: byTopic(
      parts.flatMap(({ writes }) => writes),
      addTraffic,
    ),
    reads: byTopic(
      parts.flatMap(({ reads }) => reads),
      (a, b) => ({ ...addTraffic(a, b), ...addLags(a, b) }),
    ),
    problems: [...new Map(problems.map((one) => [one.message, one])).values()],
  }
}

function byTopic<T extends FlowTraffic>(all: readonly T[], add: (one: T, other: T) => T): T[] {
  const sums = new Map<string, T>()
  for (const one of all)
    sums.set(one.topic, sums.has(one.topic) ? add(sums.get(one.topic)!, one) : one)
  return [...sums.values()]
}

function addTraffic(one: FlowTraffic, other: FlowTraffic): FlowTraffic {
  return {
    topic: one.topic,
    records: one.records + other.records,
    recordsPerSecond: one.recordsPerSecond + other.recordsPerSecond,
    lastAt: Math.max(one.lastAt ?? 0, other.lastAt ?? 0) || null,
  }
}

type Lag = Pick<FlowRead, 'lag' | 'isLagPartial'>

/** The sum is a lower bound if only one of the lags is known. */
export function addLags(one: Lag, other: Lag): Lag {
  if (one.lag === null && other.lag === null) return { lag: null }
  const isLagPartial = [one, other].some((each) => each.isLagPartial || each.lag === null)
  return { lag: (one.lag ?? 0) + (other.lag ?? 0), ...(isLagPartial && { isLagPartial }) }
}
