// Lists who read and wrote which topics in one round of a chaos run. The results use the list to
// suggest options, and to warn about patterns that match nothing.
import type { ArrivedRequest } from '../../../broker/handlers/dispatch/interceptor.ts'
import type { Behavior, ClusterView } from '../behavior.ts'
import { Commits } from '../commits.ts'

export interface TopicUse {
  /** For 'subscribes' and 'commits', `name` is a group. Otherwise it is a client ID. */
  readonly use: 'subscribes' | 'commits' | 'reads' | 'writes' | 'writes-without-idempotence'
  readonly name: string
  readonly topic: string
}

/** A list of this length may be incomplete. */
export const MAX_TOPIC_USES = 10_000

export class ClientSummary {
  readonly #uses = new Map<string, TopicUse>()

  get uses(): TopicUse[] {
    return [...this.#uses.values()]
  }

  add({ use, name, topic }: TopicUse): void {
    if (this.#uses.size >= MAX_TOPIC_USES) return
    this.#uses.set(`${use}:${topic}:${name}`, { use, name, topic })
  }

  /** Returns a behavior that adds the traffic of one cluster. */
  observer({ members }: ClusterView): Behavior {
    const commits = new Commits(({ group: name, topic, offset }) => {
      if (offset > 0) this.add({ use: 'commits', name, topic })
    })
    return {
      request: (arrived: ArrivedRequest) => commits.observe(arrived),
      write: (write) => {
        const isPlain = !write.isInside && write.batch()?.hasProducerId === false
        const use = isPlain ? 'writes-without-idempotence' : 'writes'
        this.add({ use, name: write.clientId, topic: write.topic })
      },
      served: ({ clientId, groups, topic: fetched }) => {
        this.add({ use: 'reads', name: clientId, topic: fetched })
        for (const name of groups) {
          const subscribed = members.topicsOf(name)
          // The subscriptions of share groups are not tracked.
          for (const topic of subscribed.size > 0 ? subscribed : [fetched]) {
            this.add({ use: 'subscribes', name, topic })
          }
        }
      },
    }
  }
}

export function mergeTopicUses(uses: readonly TopicUse[]): TopicUse[] {
  const summary = new ClientSummary()
  for (const use of uses) summary.add(use)
  return summary.uses
}
