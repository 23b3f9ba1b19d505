// The topics through which the services communicate. seed/seed.yaml creates them.

/** The comment after each topic gives its record key. */
export const TOPICS = {
  prices: 'prices', // 'EXCHANGE PAIR'
  means: 'mean-prices', // pair
  listings: 'listings', // 'collector'
  best: 'best-prices', // pair
  predictions: 'predictions', // pair
  users: 'users', // user
  transfers: 'transfers', // coin
  receipts: 'receipts', // 'COIN SENDER ID'
  ledger: 'ledger', // 'USER COIN'
  alarms: 'alarms', // pair
  inboxes: 'inboxes', // user
  unreadable: 'unreadable',
}

/** Topics are kept between runs, so an invalid record would otherwise stop every later run too. */
export const DEAD_LETTERS = { deadLetterTopic: TOPICS.unreadable }
