// Definitions shared by all services: the currency pairs, the topics and the names of the 45 fictional exchanges.
export const PAIRS = { 'BTC/USD': 64_000, 'ETH/USD': 3400, 'SOL/USD': 150, 'XRP/USD': 0.6, 'ADA/USD': 0.45, 'LTC/USD': 82 }
export const COINS = Object.keys(PAIRS).map((pair) => pair.split('/')[0])
/** The collector's polling interval, which is also how far ahead a prediction looks. */
export const ROUND_MS = 2000

/** The comment after each topic gives its record key. */
export const TOPICS = {
  prices: 'prices', // 'EXCHANGE PAIR'
  means: 'mean-prices', // pair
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

const FIRST = ['North', 'Blue', 'Iron', 'Delta', 'Lumen', 'Cedar', 'Quartz', 'Harbor', 'Nimbus']
const LAST = ['Trade', 'Coin', 'Market', 'X', 'Exchange']
export const EXCHANGES = FIRST.flatMap((first) => LAST.map((last) => first + last))

/** The account that deposits come from. Only its balance may be negative, so the balances of a coin add up to zero. */
export const BANK = 'bank'
export const isName = (value) => typeof value === 'string' && /^[\w-]{1,40}$/.test(value)

/**
 * Validates a transfer and returns its known fields. Amounts are integers in the coin's smallest unit, to avoid
 * rounding errors.
 */
export function checkTransfer({ id, from, to, amount }) {
  if (![id, from, to].every(isName)) throw new TypeError('"id", "from" and "to" must be 1 to 40 letters, digits, underscores or hyphens')
  if (from === to) throw new TypeError('the sender and the recipient must be different')
  if (!Number.isSafeInteger(amount) || amount <= 0) throw new TypeError('"amount" must be a positive integer')
  return { id, from, to, amount }
}
export const receiptKey = (coin, { from, id }) => `${coin} ${from} ${id}`
