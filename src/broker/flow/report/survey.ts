// Collects the state from which the reports are built.
import type { Finding } from '../../../telemetry/finding.ts'
import type { Node } from '../../handlers/dispatch/node.ts'
import type { ConsumerTracker } from '../../consumers/tracker.ts'
import type { Traffic } from '../traffic.ts'
import { Clients } from './clients.ts'
import { describeGroups, type Groups } from './groups.ts'
import { type OpenTransaction, openTransactions } from './transactions.ts'

export interface Survey {
  readonly node: Node
  readonly tracker: ConsumerTracker
  readonly traffic: Traffic
  readonly groups: Groups
  readonly clients: Clients
  /** By producer ID. */
  readonly transactions: ReadonlyMap<number, OpenTransaction>
  readonly now: number
  readonly lastTimeOf: (finding: Finding) => number
  /** Whether a client has created the topic explicitly. */
  readonly wasCreated: (topic: string) => boolean
}

export async function takeSurvey(
  node: Node,
  {
    tracker,
    traffic,
    wasCreated,
    lastTimeOf,
  }: Pick<Survey, 'tracker' | 'traffic' | 'wasCreated' | 'lastTimeOf'>,
): Promise<Survey> {
  const transactions = await openTransactions(node)
  const groups = await describeGroups(node)
  const now = tracker.clock.now()
  const clients = new Clients(tracker, traffic, node.metadata.image(), groups.listed)
  return { node, tracker, traffic, groups, clients, transactions, now, wasCreated, lastTimeOf }
}
