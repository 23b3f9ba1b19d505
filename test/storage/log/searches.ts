// Wraps the stepwise timestamp searches so that they run to completion in one call.
import * as search from '../../../storage/log/time-search.ts'

function whole<Found>(steps: Generator<void, Found>): Found {
  for (;;) {
    const step = steps.next()
    if (step.done === true) return step.value
  }
}

export function offsetForTimestamp(...asked: Parameters<typeof search.offsetForTimestamp>) {
  return whole(search.offsetForTimestamp(...asked))
}

export function maxTimestampOffset(...asked: Parameters<typeof search.maxTimestampOffset>) {
  return whole(search.maxTimestampOffset(...asked))
}
