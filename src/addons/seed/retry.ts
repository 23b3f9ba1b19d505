// Retries requests while brokers learn of a new topic or elect a leader.
import type { Client } from '../../client/client.ts'

/** Repeats `request` on retriable error codes, for up to the client's request timeout. */
export function withRetries<Result>(
  client: Client,
  topic: string,
  request: () => Promise<Result>,
): Promise<Result> {
  return client.retry(request, { onRetry: () => client.invalidateTopic(topic) })
}
