// Counts the records that enter and leave each route, so that the log shows where they stop.
//
// The log shows the last topic and key of each route with traffic. An outbound route also counts
// `expired` records and, in MQTT 5, messages with `noSubscribers`.
import { startOf } from '../../../base/printable.ts'
import type { AnyRoute } from './routes.ts'

export interface RouteCount {
  in: number
  /** The records or messages that the other side has acknowledged. */
  out: number
  expired?: number
  /** Only an MQTT 5 broker reports that a message had no subscriber. */
  noSubscribers?: number
  /** Where the last of them went. */
  last?: { readonly topic: string; readonly key?: Buffer }
}

const MAX_EXAMPLE_LENGTH = 100

export class RouteCounts {
  readonly #counts: ReadonlyMap<AnyRoute, RouteCount>
  readonly #reported = new Map<AnyRoute, string>()

  constructor(routes: readonly AnyRoute[]) {
    this.#counts = new Map(routes.map((route) => [route, { in: 0, out: 0 }]))
  }

  of(route: AnyRoute): RouteCount {
    return this.#counts.get(route)!
  }

  /** Logs each route whose counts have changed. Logs nothing while all routes are idle. */
  report(log: (line: string, facts?: Record<string, string | number>) => void): void {
    if ([...this.#counts.values()].every((count) => count.in === 0)) return
    for (const [route, { last, ...counts }] of this.#counts) {
      if (this.#reported.get(route) === JSON.stringify(counts)) continue
      this.#reported.set(route, JSON.stringify(counts))
      const example = last && {
        lastTopic: startOf(last.topic, MAX_EXAMPLE_LENGTH),
        ...(last.key && { lastKey: last.key.toString('utf8', 0, MAX_EXAMPLE_LENGTH) }),
      }
      if (counts.in > 0) log(`Route '${route.text}'`, { ...counts, ...example })
      else log(`Route '${route.text}' has received nothing so far, while other routes have`)
    }
  }
}
