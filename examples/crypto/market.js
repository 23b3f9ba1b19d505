// What the services agree on: pairs, topics, and the names of the 45 exchanges. They are made up, as the prices are.
export const PAIRS = { 'BTC/USD': 64_000, 'ETH/USD': 3400, 'SOL/USD': 150, 'XRP/USD': 0.6, 'ADA/USD': 0.45, 'LTC/USD': 82 }
export const COINS = Object.keys(PAIRS).map((pair) => pair.split('/')[0])
/** The collector asks for prices so often, and a prediction looks so far ahead. */
export const ROUND_MS = 2000

/** Each with its key. */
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

/** Deposits come from this account, the only one that may be below zero. So the balances of a coin add up to zero. */
export const BANK = 'bank'
export const isName = (value) => typeof value === 'string' && /^[\w-]{1,40}$/.test(value)

/** A transfer as the wallets may rely on it. Amounts are whole numbers of a coin's smallest unit: fractions would round. */
export function checkTransfer({ id, from, to, amount }) {
  if (![id, from, to].every(isName)) throw new TypeError('id, from and to have 1 to 40 letters, digits or dashes')
  if (from === to) throw new TypeError('sender and receiver are the same')
  if (!Number.isSafeInteger(amount) || amount <= 0) throw new TypeError('amount is a whole number above 0')
  return { id, from, to, amount }
}
export const receiptKey = (coin, { from, id }) => `${coin} ${from} ${id}`
