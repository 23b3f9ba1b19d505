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
export const COINS = [...new Set(Object.keys(PAIRS).map(coinOf))]

const FIRST = ['North', 'Blue', 'Iron', 'Delta', 'Lumen', 'Cedar', 'Quartz', 'Harbor', 'Nimbus']
const LAST = ['Trade', 'Coin', 'Market', 'X', 'Exchange']
export const EXCHANGES = FIRST.flatMap((first) => LAST.map((last) => first + last))

/** The collector's polling interval, which is also how far ahead a prediction looks. */
export const ROUND_MS = 2000

/** Returns the pair that an alarm for one of the COINS watches. */
export function firstPairOf(coin: string, pairs = Object.keys(PAIRS)): string {
  return pairs.find((pair) => coinOf(pair) === coin)!
}

function coinOf(pair: string): string {
  return pair.split('/')[0]!
}
