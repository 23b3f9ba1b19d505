// Retries requests while brokers learn of a new topic or elect a leader.
import type { Client } from '../../client/client.ts'
import { KafkaError } from '../../client/errors.ts'

const RETRY_MS = 50

/** Repeats `request` on retriable error codes, for up to the client's request timeout. */
export async function withRetries<Result>(
  client: Client,
  topic: string,
  request: () => Promise<Result>,
): Promise<Result> {
  const deadline = client.clock.monotonic() + client.requestTimeoutMs
  for (;;) {
    try {
      return await request()
    } catch (error) {
      const isRetriable = error instanceof KafkaError && error.isRetriable
      if (!isRetriable || client.clock.monotonic() >= deadline) throw error
    }
    client.forget(topic)
    await client.sleep(RETRY_MS)
  }
}
