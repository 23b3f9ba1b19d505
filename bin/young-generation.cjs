// Controls the size of V8's young generation (see docs/decisions/0004). Each semi-space stays at 1
// MB, so that a burst of garbage does not increase memory use permanently. If collections are
// frequent, it grows once, to 2 MB, so that fewer objects survive each collection. This module is
// independent of the broker.
'use strict'
const { getHeapSpaceStatistics, setFlagsFromString } = require('node:v8')

/** Total size of the two semi-spaces, at 2 MB each. */
const MAX_BYTES = 4 * 1024 * 1024
/** The young generation may grow when this many collections occur within `WINDOW_MS`. */
const MIN_COLLECTIONS = 20
const WINDOW_MS = 1000

/**
 * Stops the young generation from growing, and starts monitoring collections after `afterMs`. The
 * delay keeps startup fast, and keeps the V8 flags unchanged until the code cache has been saved.
 */
function limitYoungGeneration(afterMs) {
  grow(false)
  setTimeout(watch, afterMs).unref()
}

function watch() {
  const { PerformanceObserver } = require('node:perf_hooks')
  let since = 0
  let count = 0
  let mayGrow = false
  const observer = new PerformanceObserver((list) => {
    for (const { startTime } of list.getEntries()) {
      if (startTime - since > WINDOW_MS) {
        since = startTime
        count = 0
      }
      count++
    }
    const wanted = count >= MIN_COLLECTIONS && youngBytes() < MAX_BYTES
    if (wanted === mayGrow) return
    mayGrow = wanted
    grow(mayGrow)
  })
  observer.observe({ entryTypes: ['gc'] })
}

function grow(mayGrow) {
  setFlagsFromString(`--semi-space-growth-factor=${mayGrow ? 2 : 1}`)
}

function youngBytes() {
  return getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space').space_size
}

module.exports = { limitYoungGeneration }
