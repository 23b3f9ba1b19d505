// Finds the topics that clients asked for and never found, across the clusters and resets of
// a run. Some clients fail without naming the topic.
import type { RequestOf } from '../../../../protocol/schema/message.ts'
import type { Metadata } from '../../../../protocol/api/index.ts'
import type { ArrivedRequest } from '../../../broker/handlers/dispatch/interceptor.ts'

const MAX_TOPICS = 10_000

export class MissingTopics {
  /** The last client that asked for each topic, or null if the topic has existed. */
  readonly #clientIds = new Map<string, string | null>()

  observe({ api, request, node, clientId }: ArrivedRequest): void {
    if (api.name !== 'Metadata') return
    const { topics, allowAutoTopicCreation } = request as RequestOf<typeof Metadata>
    const isCreated = allowAutoTopicCreation && node.config.get('auto.create.topics.enable')
    for (const { name } of topics ?? []) {
      if (!name || this.#clientIds.get(name) === null) continue
      if (this.#clientIds.size >= MAX_TOPICS && !this.#clientIds.has(name)) continue
      const exists = isCreated || node.metadata.image().topicsByName.has(name)
      this.#clientIds.set(name, exists ? null : (clientId ?? ''))
    }
  }

  all(): { readonly topic: string; readonly clientId: string }[] {
    return [...this.#clientIds].flatMap(([topic, clientId]) =>
      clientId === null ? [] : { topic, clientId },
    )
  }
}
