// Controls the size of V8's young generation (see docs/decisions/0004). Each semi-space stays at 1
// MB, so that a burst of garbage does not increase memory use permanently. If collections are
// frequent, it grows once, to 2 MB, so that fewer objects survive each collection. This module is
// independent of the broker.
'use strict'
const { getHeapSpaceStatistics, setFlagsFromString } = require('node:v8')

/** A semi-space with a larger capacity has already grown from 1 MB to 2 MB. */
const GROWN_BYTES = 1.5 * 1024 * 1024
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
    const wanted = count >= MIN_COLLECTIONS && semiSpaceCapacity() < GROWN_BYTES
    if (wanted === mayGrow) return
    mayGrow = wanted
    grow(mayGrow)
  })
  observer.observe({ entryTypes: ['gc'] })
}

function grow(mayGrow) {
  setFlagsFromString(`--semi-space-growth-factor=${mayGrow ? 2 : 1}`)
}

/** `space_size` is not used, because on Node 26 it counts only the pages that are committed now. */
function semiSpaceCapacity() {
  const young = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space')
  return young.space_used_size + young.space_available_size
}

module.exports = { limitYoungGeneration }
