// Which failures a cluster may get over by itself, of our client's and of kafkajs's.
import { staysAwake } from '../../../base/clock.ts'
import { ClientError, KafkaError } from '../../client/index.ts'
import { PeerError } from '../../net/peer.ts'

export function isFromKafkaJs(error: unknown): error is Error {
  return error instanceof Error && error.name.startsWith('KafkaJS')
}

/** The producer of a task was fenced: another instance has it, or its transaction timed out. */
export function isFenced(error: unknown): boolean {
  return hasType(error, ['INVALID_PRODUCER_EPOCH'])
}

/** Only the next assignment of the group says how it goes on. */
export function isOfRebalance(error: unknown): boolean {
  const types = ['REBALANCE_IN_PROGRESS', 'UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION']
  return hasType(error, types) || isFenced(error)
}

/** Thrown into the loop of a kafkajs consumer, it makes the consumer join its group again. */
export function rejoin(cause: unknown): Error {
  const error = new Error('a task was fenced', { cause })
  return Object.assign(error, { type: 'REBALANCE_IN_PROGRESS' })
}

function hasType(error: unknown, types: readonly string[]): boolean {
  if (!isFromKafkaJs(error)) return false
  const { type = '', cause } = error as Error & { type?: string }
  return types.includes(type) || hasType(cause, types)
}

/** Errors of a cluster that may be better in a moment. */
export function isPassing(error: unknown): boolean {
  if (error instanceof PeerError || error instanceof ClientError) return true
  if (error instanceof KafkaError) return error.isRetriable
  if (!isFromKafkaJs(error)) return false
  const { name, retriable, cause } = error as Error & { retriable?: boolean }
  if (isOfRebalance(error)) return false
  // kafkajs gives up at once when no broker that it knows can name a coordinator, as during the
  // restart of a single one, and wraps that.
  if (name === 'KafkaJSGroupCoordinatorNotFound') return true
  if (name === 'KafkaJSNonRetriableError') return isFromKafkaJs(cause) && isPassing(cause)
  return retriable === true || name === 'KafkaJSNumberOfRetriesExceeded'
}

/** Does it until it fails for another reason than the cluster. `again` is told why, and waits.
 * Without a connection nothing else would keep the process alive meanwhile. */
export function persist<T>(
  work: () => Promise<T>,
  again: (error: unknown) => Promise<void>,
): Promise<T> {
  return staysAwake(async () => {
    for (;;) {
      try {
        return await work()
      } catch (error) {
        if (!isPassing(error)) throw error
        await again(error)
      }
    }
  })
}
