// The currency pairs and the 45 fictional exchanges. You can change both lists between runs.

/** Each pair, with the price at which its simulation starts. */
export const PAIRS: Record<string, number> = {
  'BTC/USD': 64_000,
  'ETH/USD': 3400,
  'SOL/USD': 150,
  'XRP/USD': 0.6,
  'ADA/USD': 0.45,
  'LTC/USD': 82,
}
export const COINS = [...new Set(Object.keys(PAIRS).map((pair) => pair.split('/')[0]!))]

const FIRST = ['North', 'Blue', 'Iron', 'Delta', 'Lumen', 'Cedar', 'Quartz', 'Harbor', 'Nimbus']
const LAST = ['Trade', 'Coin', 'Market', 'X', 'Exchange']
export const EXCHANGES = FIRST.flatMap((first) => LAST.map((last) => first + last))

/** The collector's polling interval, which is also how far ahead a prediction looks. */
export const ROUND_MS = 2000
