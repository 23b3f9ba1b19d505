// Sends transaction markers to partitions that other brokers lead. As in Apache Kafka, each broker
// has at most one request in flight. A broker responds only after replicating the markers, and
// markers that are queued in the meantime are batched into the next request.
import { WriteTxnMarkers } from '../../../../protocol/api/27-write-txn-markers.ts'
import { errors } from '../../../../protocol/errors.ts'
import type { ResponseOf } from '../../../../protocol/schema/message.ts'
import type { MarkerOutcome, SentMarker } from '../../coordinator/txn/marker-channel-manager.ts'
import type { TopicPartitions } from '../../coordinator/txn/transaction.ts'
import type { BrokerCalls } from '../../../net/link.ts'

export interface MarkerRequest {
  readonly brokerId: number
  readonly marker: SentMarker
  readonly partitions: readonly TopicPartitions[]
}

interface QueuedMarker extends MarkerRequest {
  readonly done: (outcome: MarkerOutcome) => void
}

/** The maximum number of markers in one request. */
const MAX_MARKERS = 1000

export class MarkerRequests {
  readonly #brokers: BrokerCalls
  /**
   * The markers queued for each broker. A broker has an entry only while a request to it is in
   * flight.
   */
  readonly #queues = new Map<number, QueuedMarker[]>()

  constructor(brokers: BrokerCalls) {
    this.#brokers = brokers
  }

  /** `done` is called once, possibly before this returns. */
  write(request: MarkerRequest, done: (outcome: MarkerOutcome) => void): void {
    const { brokerId } = request
    const requested = { ...request, done }
    const queue = this.#queues.get(brokerId)
    if (queue !== undefined) {
      queue.push(requested)
      return
    }
    const first = [requested]
    this.#queues.set(brokerId, first)
    this.#sendNext(brokerId, first)
  }

  #sendNext(brokerId: number, queue: QueuedMarker[]): void {
    const requested = queue.splice(0, MAX_MARKERS)
    if (requested.length === 0) {
      this.#queues.delete(brokerId)
      return
    }
    const call = { api: WriteTxnMarkers, draft: () => ({ markers: requested.map(draftOf) }) }
    this.#brokers.call({ brokerId, purpose: 'markers' }, call, (result) => {
      this.#sendNext(brokerId, queue)
      const responses = new Map<number, MarkerResult>()
      if ('response' in result)
        for (const one of result.response.markers) responses.set(one.producerId, one)
      const missing = 'response' in result ? errors.UNKNOWN_SERVER_ERROR : errors.NETWORK_EXCEPTION
      // A producer has only one transaction at a time, so its ID appears only once in the response.
      for (const { marker, done } of requested)
        done(outcomeOf(responses.get(marker.producerId), missing))
    })
  }
}

function draftOf({ marker, partitions }: MarkerRequest) {
  const { isCommit: transactionResult, ...fields } = marker
  const topics = partitions.map(({ topic: name, partitions: partitionIndexes }) => {
    return { name, partitionIndexes }
  })
  return { ...fields, transactionResult, topics }
}

type MarkerResult = ResponseOf<typeof WriteTxnMarkers>['markers'][number]

function outcomeOf(response: MarkerResult | undefined, missing: number): MarkerOutcome {
  const codes = new Map<string, number>()
  for (const { name, partitions } of response?.topics ?? []) {
    for (const one of partitions) codes.set(`${name}-${one.partitionIndex}`, one.errorCode)
  }
  return (topic, index) => codes.get(`${topic}-${index}`) ?? missing
}
