// Tells a wrong advertised.listeners from a broker that is down, and notices if it leads to
// another cluster.
//
// The check cannot be silenced. It skips the kafka-*.sh scripts and brokers before Kafka 2.8.
import type { Client } from '../client.ts'
import { formatAddress } from '../printed-command.ts'

interface AdvertisedProblem {
  readonly message: string
  readonly fix: string
}

/** Limits for how long a broker that hangs can delay a command, and a page of the console. */
export const IDENTIFY_TIMEOUT_MS = { all: 5000, first: 1000 }

/**
 * Describes the problem if an advertised address has another cluster ID than the bootstrap address
 * of a connected client. The first broker gets most requests, so checking it costs no connection.
 */
export async function otherClusterProblem(
  client: Client,
  scope: 'all' | 'first',
): Promise<AdvertisedProblem | undefined> {
  const timeoutMs = IDENTIFY_TIMEOUT_MS[scope]
  const own = await client.identify(timeoutMs)
  if (!own?.clusterId) return undefined
  const brokers = scope === 'all' ? own.brokers : own.brokers.slice(0, 1)
  const found = await Promise.all(brokers.map((broker) => client.identify(timeoutMs, broker)))
  const at = found.findIndex((each) => each?.clusterId && each.clusterId !== own.clusterId)
  if (at === -1) return undefined
  return {
    message:
      `Cluster ${own.clusterId} advertises ${formatAddress(brokers[at]!)}, but requests to ` +
      `that address reach another cluster (${found[at]!.clusterId}).`,
    fix: `Correct advertised.listeners of broker ${brokers[at]!.brokerId}.`,
  }
}

/** Describes the problem if a broker responds, but no advertised address accepts a connection. */
export async function advertisedProblem(client: Client): Promise<AdvertisedProblem | undefined> {
  const { brokers } = await client.metadata([])
  const links = await Promise.allSettled(brokers.map(({ nodeId }) => client.link(nodeId)))
  const isWrong = (link: (typeof links)[number]): boolean =>
    link.status === 'rejected' && client.isMisadvertised(link.reason as Error)
  if (!links.every(isWrong)) return undefined
  const addresses = brokers.map(formatAddress).join(', ')
  return {
    message: `The broker is running, but advertises ${addresses}, which cannot be reached from here.`,
    fix: 'If your clients cannot reach that address either, correct advertised.listeners.',
  }
}
