// The topics through which the services communicate. seed/seed.yaml creates them.
import { deadLettersTo } from '../../lib/dead-letters.ts'

/** The comment after each topic gives its record key. */
export const TOPICS = {
  prices: 'prices', // 'EXCHANGE PAIR'
  means: 'mean-prices', // pair
  listings: 'listings', // 'collector'
  best: 'best-prices', // pair
  predictions: 'predictions', // pair
  users: 'users', // user
  validUsers: 'users-valid', // user
  transfers: 'transfers', // coin
  receipts: 'receipts', // 'COIN SENDER ID'
  ledger: 'ledger', // 'USER COIN'
  balances: 'balances', // 'USER COIN'
  alarms: 'alarms', // pair
  inboxes: 'inboxes', // user
  unreadable: 'unreadable',
}

/** Retention deletes the oldest records of these topics. No state is restored from them. */
export const EVENT_TOPICS = [
  TOPICS.means,
  TOPICS.predictions,
  TOPICS.transfers,
  TOPICS.alarms,
  TOPICS.unreadable,
]

/** Topics are kept between runs, so an invalid record would otherwise stop every later run too. */
export const DEAD_LETTERS = deadLettersTo(TOPICS.unreadable)
