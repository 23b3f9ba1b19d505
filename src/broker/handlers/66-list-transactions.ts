// ListTransactions: lists and filters the transactional IDs that this broker coordinates (KIP-664,
// KIP-994). KIP-1152 adds a filter with an RE2 regular expression, which must match the whole ID.
import { runInNewContext } from 'node:vm'
import { pushAll } from '../../../base/arrays.ts'
import { ListTransactions } from '../../../protocol/api/66-list-transactions.ts'
import { errors } from '../../../protocol/errors.ts'
import {
  InvalidPattern,
  type TopicPattern,
  topicPattern,
} from '../coordinator/group/consumer/topic-pattern.ts'
import type { ListedTransaction } from '../coordinator/txn/messages.ts'
import { TRANSACTION_STATES } from '../coordinator/txn/transaction.ts'
import { handle } from './dispatch/handler.ts'
import { authorize } from './security/permissions.ts'

export const listTransactions = handle(ListTransactions, '0-2', (context, request) => {
  const known: readonly string[] = TRANSACTION_STATES
  const unknownStateFilters = request.stateFilters.filter((state) => !known.includes(state))
  const respond = (errorCode: number, transactionStates: readonly ListedTransaction[] = []) => {
    return { throttleTimeMs: 0, errorCode, unknownStateFilters, transactionStates }
  }
  const pattern = patternOf(request.transactionalIdPattern)
  if (pattern === 'invalid') return respond(errors.INVALID_REGULAR_EXPRESSION)
  const later = context.defer()
  context.node.transactions.list(request, ({ errorCode, response }) => {
    const isVisible = ({ transactionalId }: ListedTransaction): boolean =>
      authorize(context, 'DESCRIBE', 'TRANSACTIONAL_ID', transactionalId)
    const visible = (response ?? []).filter(isVisible)
    if (pattern === undefined) return later.respond(respond(errorCode, visible))
    const found: ListedTransaction[] = []
    const matchFrom = (start: number): void => {
      const end = start + IDS_PER_TICK
      const more = filterByPattern(visible.slice(start, end), pattern)
      if (more === 'too slow') return later.respond(respond(errors.INVALID_REGULAR_EXPRESSION))
      pushAll(found, more)
      if (end < visible.length) context.node.clock.endOfTurn(() => matchFrom(end))
      else later.respond(respond(errorCode, found))
    }
    matchFrom(0)
  })
  return later
})

function patternOf(text: string | null): TopicPattern | undefined | 'invalid' {
  if (text === null || text === '') return undefined
  try {
    return topicPattern(text)
  } catch (error) {
    if (error instanceof InvalidPattern) return 'invalid'
    throw error
  }
}

const IDS_PER_TICK = 2000
const MATCH_TIMEOUT_MS = 100

/**
 * Filters the transactions with a time limit, because a large pattern over many IDs would block all
 * other requests.
 */
function filterByPattern(
  transactions: readonly ListedTransaction[],
  pattern: TopicPattern,
): readonly ListedTransaction[] | 'too slow' {
  const isMatch = ({ transactionalId }: ListedTransaction): boolean =>
    pattern.matches(transactionalId)
  try {
    const sandbox = { transactions, isMatch }
    const timeout = { timeout: MATCH_TIMEOUT_MS }
    return runInNewContext('transactions.filter(isMatch)', sandbox, timeout) as ListedTransaction[]
  } catch {
    return 'too slow'
  }
}
