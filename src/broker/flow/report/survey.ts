// Collects the state from which the reports are built.
import type { Node } from '../../handlers/node.ts'
import type { FlowTracker } from '../tracker.ts'
import type { Traffic } from '../traffic.ts'
import { Clients } from './clients.ts'
import { describeGroups, type Groups } from './groups.ts'

export interface Survey {
  readonly node: Node
  readonly traffic: Traffic
  readonly groups: Groups
  readonly clients: Clients
  readonly now: number
  /** Whether a client has created the topic explicitly. */
  readonly wasCreated: (topic: string) => boolean
}

export async function takeSurvey(
  node: Node,
  { traffic, clock }: FlowTracker,
  wasCreated: Survey['wasCreated'],
): Promise<Survey> {
  const groups = await describeGroups(node)
  const now = clock.now()
  const clients = new Clients(traffic, node.metadata.image(), groups.listed, now)
  return { node, traffic, groups, clients, now, wasCreated }
}
