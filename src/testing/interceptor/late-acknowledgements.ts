// Reports success when a share consumer acknowledges records that a reset has removed, as is done
// for late offset commits. Otherwise the application under test would report errors during the next
// test.
import type { ShareAcknowledge } from '../../../protocol/api/79-share-acknowledge.ts'
import type { ShareFetch } from '../../../protocol/api/78-share-fetch.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import { type ArrivedRequest, responseTo } from '../../broker/handlers/dispatch/interceptor.ts'
import { partitionKey } from '../../broker/share/share-sessions.ts'

type FetchResponse = ResponseOf<typeof ShareFetch>
type AcknowledgeResponse = ResponseOf<typeof ShareAcknowledge>

export class LateAcknowledgements {
  /**
   * For each member ID, the partitions from which the member has acquired records since the last
   * reset.
   */
  #acquiredSinceReset = new Map<string, Set<string>>()
  /**
   * For each member ID, the partitions whose latest acquired records are from before the last
   * reset.
   */
  #acquiredBeforeReset = new Map<string, Set<string>>()

  markOutdated(): void {
    for (const [memberId, keys] of this.#acquiredSinceReset) {
      for (const key of keys) add(this.#acquiredBeforeReset, memberId, key)
    }
    this.#acquiredSinceReset = new Map()
  }

  /** Forgets the members that are gone. */
  sweep(isMember: (memberId: string) => boolean): void {
    for (const members of [this.#acquiredSinceReset, this.#acquiredBeforeReset]) {
      for (const memberId of members.keys()) if (!isMember(memberId)) members.delete(memberId)
    }
  }

  /**
   * Observes a request before it is handled. For ShareFetch and ShareAcknowledge, returns a
   * function that rewrites the response.
   */
  observe(arrived: ArrivedRequest): ((response: unknown) => unknown) | undefined {
    if (arrived.apiName !== 'ShareFetch' && arrived.apiName !== 'ShareAcknowledge') return undefined
    const member = arrived.request.memberId ?? ''
    if (arrived.apiName === 'ShareFetch')
      return (response) => this.#onFetchResponse(member, responseTo(arrived, response))
    return (response) => this.#onAcknowledgeResponse(member, responseTo(arrived, response))
  }

  #onFetchResponse(member: string, response: FetchResponse): FetchResponse {
    const responses = response.responses.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map((partition) => {
        const key = partitionKey(topicId, partition.partitionIndex)
        const isLate = this.#isLate(member, key, partition.acknowledgeErrorCode)
        if (partition.acquiredRecords.length > 0) {
          add(this.#acquiredSinceReset, member, key)
          this.#acquiredBeforeReset.get(member)?.delete(key)
        }
        if (!isLate) return partition
        return { ...partition, acknowledgeErrorCode: errors.NONE, acknowledgeErrorMessage: null }
      }),
    }))
    return { ...response, responses }
  }

  #onAcknowledgeResponse(member: string, response: AcknowledgeResponse): AcknowledgeResponse {
    const responses = response.responses.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map((partition) => {
        const key = partitionKey(topicId, partition.partitionIndex)
        if (!this.#isLate(member, key, partition.errorCode)) return partition
        return { ...partition, errorCode: errors.NONE, errorMessage: null }
      }),
    }))
    return { ...response, responses }
  }

  #isLate(member: string, key: string, errorCode: number): boolean {
    return (
      errorCode === errors.INVALID_RECORD_STATE &&
      this.#acquiredBeforeReset.get(member)?.has(key) === true
    )
  }
}

function add(all: Map<string, Set<string>>, member: string, key: string): void {
  const keys = all.get(member)
  if (keys === undefined) all.set(member, new Set([key]))
  else keys.add(key)
}
