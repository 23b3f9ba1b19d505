// Preloaded into the broker process. Responds to each byte on the socket that BENCH_PROBE names
// with the bytes allocated since the previous one, summed from the heap's growth between garbage
// collections.
'use strict'
const { connect } = require('node:net')
const { GCProfiler, getHeapStatistics } = require('node:v8')

const profiler = new GCProfiler()
let begun = begin()

function begin() {
  profiler.start()
  return getHeapStatistics().used_heap_size
}

const socket = connect(process.env.BENCH_PROBE).unref()
socket.on('data', () => {
  const now = getHeapStatistics().used_heap_size
  let collected = 0
  for (const { beforeGC, afterGC } of profiler.stop().statistics) {
    collected += beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize
  }
  socket.write(`${now - begun + collected}\n`)
  begun = begin()
})
