// Requests prices from an exchange, and converts any of the three response formats.
import { checkPrice, type Price } from './prices.ts'
import { PAIRS, ROUND_MS } from './market.ts'

export type ExchangeResponse =
  | { symbol: string; lastPrice: string }[]
  | { result: Record<string, { c: string[] }> }
  | { tickers: { market: string[]; last: number }[] }

/** Returns null if the exchange is closed or too slow, which is routine. Throws other errors. */
export async function fetchPrices(url: string, exchange: string): Promise<Price[] | null> {
  const signal = AbortSignal.timeout(ROUND_MS)
  try {
    const response = await fetch(`${url}/${encodeURIComponent(exchange)}`, { signal })
    const body = await response.text()
    if (response.status === 503) return null
    if (!response.ok) throw new Error(`the response has the status ${response.status}`)
    return parsePrices(exchange, JSON.parse(body) as ExchangeResponse)
  } catch (error) {
    if (signal.aborted) return null
    throw error
  }
}

/** Leaves out the pairs that are not in `pairs`, and throws if a price is invalid. */
export function parsePrices(
  exchange: string,
  response: ExchangeResponse,
  pairs = Object.keys(PAIRS),
): Price[] {
  const pairBySymbol = new Map(pairs.map((pair) => [normalized(pair), pair]))
  return pricesBySymbol(response).flatMap(([symbol, price]) => {
    const pair = pairBySymbol.get(normalized(symbol))
    return pair === undefined ? [] : [checkPrice({ exchange, pair, price })]
  })
}

/** The exchanges write the same pair with or without a slash, and in either case. */
function normalized(symbol: string): string {
  return symbol.replace('/', '').toUpperCase()
}

function pricesBySymbol(response: ExchangeResponse): [symbol: string, price: number][] {
  if (Array.isArray(response)) {
    return response.map(({ symbol, lastPrice }) => [symbol, Number(lastPrice)])
  }
  if ('result' in response) {
    return Object.entries(response.result).map(([pair, { c }]) => [pair, Number(c[0])])
  }
  return response.tickers.map(({ market, last }) => [market.join(''), last])
}
