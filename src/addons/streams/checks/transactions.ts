// Finds the reason why a cluster cannot run the transactions of exactly-once processing.
import { errors } from '../../../../protocol/errors.ts'
import { hasCode } from '../../../client/index.ts'
import { TRANSACTION_TIMEOUT_MS } from '../../../client/producer/transactional-producer.ts'
import { StreamsError } from '../errors.ts'

/** From this version on, the group can reject the offsets of a former member (KIP-447). */
const MIN_OFFSET_COMMIT_VERSION = 3
export const REPLICATION_FACTOR = 'transaction.state.log.replication.factor'
const CHECK_STATE_TOPIC = `Check that all brokers are running, and that there are enough for ${REPLICATION_FACTOR} and transaction.state.log.min.isr`

const REMEDIES: ReadonlyMap<number, string> = new Map([
  [
    errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
    'Add an ACL for Write on the transactional IDs that start with the applicationId',
  ],
  [
    errors.INVALID_TRANSACTION_TIMEOUT,
    `Raise transaction.max.timeout.ms on the brokers to ${TRANSACTION_TIMEOUT_MS}`,
  ],
  [errors.COORDINATOR_NOT_AVAILABLE, CHECK_STATE_TOPIC],
  [errors.NOT_ENOUGH_REPLICAS, CHECK_STATE_TOPIC],
])

export function brokerVersionProblem(txnOffsetCommitVersion: number): StreamsError | null {
  if (txnOffsetCommitVersion >= MIN_OFFSET_COMMIT_VERSION) return null
  return noTransactionsError('the brokers are older than Apache Kafka 2.5', 'Upgrade them')
}

/** Compares the running brokers with the replicas that the transaction state topic will need. */
export function replicaProblem({
  brokers,
  needed,
  profile,
}: {
  readonly brokers: number
  readonly needed: number
  readonly profile: string | null | undefined
}): StreamsError | null {
  // A single Samsa broker for development creates the topic with one replica.
  if (brokers === 1 && profile === 'development') return null
  if (needed <= brokers) return null
  return noTransactionsError(
    `${REPLICATION_FACTOR} is ${needed}, but the number of brokers is ${brokers}`,
    'Start more brokers, or lower that setting and transaction.state.log.min.isr',
  )
}

/** Turns an error that means that transactions are unavailable into a StreamsError. */
export function explainNoTransactions(error: unknown): unknown {
  if (!hasCode(error, ...REMEDIES.keys())) return error
  return noTransactionsError(error.message, REMEDIES.get(error.errorCode)!, error)
}

function noTransactionsError(problem: string, remedy: string, cause?: unknown): StreamsError {
  return new StreamsError(
    'NO_TRANSACTIONS',
    `Cannot use transactions, which exactly-once processing needs: ${problem}. ${remedy}. Or set ` +
      "processingGuarantee: 'at_least_once', with which a crash can count records twice",
    cause,
  )
}
