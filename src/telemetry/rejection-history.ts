// Keeps the errors that were recently returned to clients. Repeats of the same error for the same
// client are counted in one entry, so a client that keeps retrying does not evict other entries.
import { shortened } from '../../base/printable.ts'
import type { Rejection, RejectedRequest } from './report.ts'

/** The maximum number of entries. */
export const MAX_REJECTIONS = 200
/** The maximum length of client-supplied text, because names in Kafka can be long. */
const MAX_CHARS = 500
/** librdkafka waits up to 10 seconds between attempts, plus jitter. */
const MAX_RETRY_PAUSE_MS = 15_000

export class RejectionHistory {
  forgotten = 0
  /** The entries, least recently updated first. */
  readonly #entries = new Map<string, Rejection>()
  readonly #recoveries = new WeakMap<Rejection, () => boolean>()

  /** `hasRecovered` says whether a later request of this API has succeeded on the connection. */
  add(whole: RejectedRequest, now: number, hasRecovered = (): boolean => false): void {
    const rejected = truncateFields(whole)
    const { error, api, subject, client } = rejected
    const { topic, group, transactionalId, name } = subject
    const what = [
      error,
      error === null ? rejected.message : api,
      topic,
      group,
      transactionalId,
      name,
    ]
    const key = JSON.stringify([
      ...what,
      client.id,
      client.host,
      rejected.isIntended,
      rejected.isUsual,
      rejected.isRepeatedCommit,
    ])
    const before = this.#entries.get(key)
    this.#entries.delete(key)
    if (this.#entries.size >= MAX_REJECTIONS) this.#evictOne()
    const firstAt = before?.firstAt ?? now
    const count = (before?.count ?? 0) + 1
    const isRetry = before && now - before.lastAt < MAX_RETRY_PAUSE_MS && !this.hasRecovered(before)
    const failingSince = isRetry ? before.failingSince : now
    const entry = { ...rejected, count, firstAt, lastAt: now, failingSince }
    this.#entries.set(key, entry)
    this.#recoveries.set(entry, hasRecovered)
  }

  /** Returns the entries, most recently updated first. */
  list(): Rejection[] {
    return [...this.#entries.values()].toReversed()
  }

  /** Whether a later request of the same API has succeeded on the entry's connection. */
  hasRecovered(entry: Rejection): boolean {
    return this.#recoveries.get(entry)!()
  }

  /** Evicts the oldest routine error or, if there is none, the oldest entry. */
  #evictOne(): void {
    let oldest: string | undefined
    for (const [key, { isUsual }] of this.#entries) {
      oldest ??= key
      if (!isUsual) continue
      oldest = key
      break
    }
    this.#entries.delete(oldest!)
    this.forgotten++
  }
}

function truncateFields(rejected: RejectedRequest): RejectedRequest {
  const { message, client } = rejected
  const { topic, group, transactionalId, name } = rejected.subject
  return {
    ...rejected,
    message: message === null ? null : truncate(message),
    subject: {
      ...rejected.subject,
      ...(topic === undefined ? {} : { topic: truncate(topic) }),
      ...(group === undefined ? {} : { group: truncate(group) }),
      ...(transactionalId === undefined ? {} : { transactionalId: truncate(transactionalId) }),
      ...(name === undefined ? {} : { name: truncate(name) }),
    },
    client: { ...client, id: client.id === null ? null : truncate(client.id) },
  }
}

function truncate(text: string): string {
  return shortened(text, MAX_CHARS, ' …')
}
