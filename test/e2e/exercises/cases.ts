// The verdict that each program must get. 'starter' is the project that `samsa exercise start`
// writes, and the other variants are in programs/.
import type { Reason } from '../../../src/grader/failure.ts'

/** `passed`, or the reason and a part of the message or hint. */
export type Verdict = 'passed' | `${Reason}: ${string}`
export type Language = 'javascript' | 'python' | 'java'

const EARLY = 'committed its offset before the'
const NO_REWIND = 'lost: Aborting a transaction does not move the consumer back'

export const CASES: Record<string, Record<Language, Record<string, Verdict>>> = {
  'ordered-events': {
    javascript: {
      right: 'passed',
      starter: 'wrong-partition: has no key',
      'event-key': 'wrong-partition: of the same customer',
      concurrent: 'reordered: event-17 (anna paid)',
      'ignores-errors': 'lost: not retriable',
      'retries-forever': 'passed',
      'no-acks':
        'lost: event-17 (anna paid) was lost. The broker rejected it once, and with acks=0',
    },
    python: {
      right: 'passed',
      starter: 'wrong-partition: has no key',
      'not-idempotent': 'reordered: event-17 (anna paid)',
      'no-flush': 'lost: was lost',
      sleeps: 'lost: had not acknowledged',
      'ignores-flush': 'lost: had not acknowledged',
      'ignores-errors': 'lost: not retriable',
      'checks-flush': 'passed',
    },
    java: { starter: 'wrong-partition: has no key' },
  },
  'at-least-once': {
    javascript: {
      right: 'passed',
      starter: `lost: ${EARLY} invoice`,
      'sends-again': 'passed',
      'retries-forever': 'passed',
      'three-retries': 'lost: The broker rejected the invoice 4 times',
      'string-offset': 'not-committed: past the end',
      'ignores-errors': 'lost: The broker rejected',
      'commit-first': `lost: ${EARLY} invoice`,
      latest: 'lost: No instance ever fetched it',
    },
    python: {
      right: 'passed',
      'stored-offsets': 'passed',
      'consumer-protocol': 'passed',
      manual: 'passed',
      'ignores-flush': `lost: ${EARLY} invoice`,
      starter: `lost: ${EARLY} invoice`,
      'auto-commit': 'lost: enable.auto.offset.store',
      'no-flush': `lost: ${EARLY} invoice`,
      'first-only': `lost: ${EARLY} invoice`,
      'commit-batch-end': `lost: ${EARLY} invoice`,
      batches: 'passed',
      'ignores-errors': 'lost: The broker rejected',
      'skips-failed': 'lost: The broker rejected',
      'no-acks': 'lost: acks=0',
      'no-group': 'not-committed: group.id',
      'no-commit': 'not-committed: has no offset',
      latest: 'lost: No instance ever fetched it',
    },
    java: { transactional: 'passed', starter: `lost: ${EARLY} invoice` },
  },
  'dead-letters': {
    javascript: {
      right: 'passed',
      'retry-topic': 'passed',
      starter: 'crashed: order-11',
      swallow: `lost: ${EARLY} dead letter`,
      'no-await': `lost: ${EARLY} dead letter`,
      'any-number': 'wrong-output: has a price with a fraction',
      'rejects-zero': 'wrong-output: is a valid order',
      'skips-tombstones': `lost: ${EARLY} dead letter`,
      'as-text': 'wrong-output: Expected exactly the bytes of order-17',
    },
    python: {
      right: 'passed',
      starter: 'crashed: order-11',
      swallow: `lost: ${EARLY} dead letter`,
      'accepts-booleans': 'wrong-output: has the quantity true',
      'objects-only': 'crashed: is the JSON value null',
      batches: 'passed',
      retry: 'stuck: order-11',
      'ignores-invoice-flush': `lost: ${EARLY} invoice`,
    },
    java: { starter: 'crashed: order-11' },
  },
  'two-instances': {
    javascript: {
      right: 'passed',
      starter: 'not-in-group: in the group invoicing-',
      'keeps-running': 'hung: to exit after the end of its standard input',
      'no-close': 'did-not-leave: Instance 1',
      'no-await': `lost: ${EARLY} invoice`,
    },
    python: {
      right: 'passed',
      'stored-offsets': 'passed',
      'consumer-protocol': 'passed',
      cooperative: 'passed',
      starter: 'not-in-group: in the group invoicing-',
      manual: 'not-in-group: without joining a group',
      'first-only': `lost: ${EARLY} invoice`,
      'commit-batch-end': `lost: ${EARLY} invoice`,
      batches: 'passed',
      'leaves-batch': `lost: ${EARLY} invoice`,
      'no-commit': 'duplicated: did not commit the order',
      'auto-commit': `lost: ${EARLY} invoice`,
    },
    java: { starter: 'not-in-group: in the group invoicing-' },
  },
  balances: {
    javascript: {
      right: 'passed',
      starter: 'duplicated: twice',
      forgets: 'lost: which an earlier balance included',
      'last-100-ids': 'duplicated: with the amount 25, twice. A copy can arrive after any number',
    },
    python: {
      right: 'passed',
      starter: 'duplicated: twice',
      'first-only': `lost: ${EARLY} balance`,
      'commit-batch-end': `lost: ${EARLY} balance`,
      batches: 'passed',
      'by-amount': 'lost: same account and amount',
      'forgets-ids': 'duplicated: twice',
      'last-100-ids': 'duplicated: A copy can arrive after any number',
      'one-transaction': 'passed',
      'two-writes': 'duplicated: between any two writes',
      'state-first': 'lost: has no balance',
      'state-after-commit': 'lost: between any two writes',
      'auto-commit': `lost: ${EARLY} balance`,
    },
    java: { starter: 'duplicated: twice' },
  },
  'exactly-once': {
    javascript: {
      right: 'passed',
      starter: 'duplicated: was invoiced twice',
      rewinds: 'passed',
      'no-rewind': NO_REWIND,
      'commit-after': 'duplicated: was invoiced twice',
      uncommitted: 'aborted-input: order-7',
    },
    python: {
      right: 'passed',
      'new-id': 'passed',
      rewinds: 'passed',
      'no-rewind': NO_REWIND,
      'consumer-protocol': 'passed',
      starter: 'duplicated: was invoiced twice',
      'commit-batch-end': `lost: ${EARLY} invoice`,
      'commit-inside': `lost: ${EARLY} invoice`,
      uncommitted: 'aborted-input: order-7',
    },
    java: {
      right: 'passed',
      rewinds: 'passed',
      'no-rewind': NO_REWIND,
      starter: 'aborted-input: order-7',
    },
  },
}

/** The exercises whose verdicts depend most on timing. The full form repeats their cases. */
export const REPEATED = ['at-least-once', 'two-instances']
