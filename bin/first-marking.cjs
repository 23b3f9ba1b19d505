// Keeps V8's first full garbage collection out of the startup. Node 20 starts one early, in a task,
// when the old generation reaches about 13 MB. `samsa run` reaches that size once its code cache has
// grown, and the collection then finds almost no garbage. Later versions of V8 are left as they are.
'use strict'
const { setFlagsFromString } = require('node:v8')

/**
 * For `durationMs`, makes V8 start a full collection only when the heap reaches its limit. The code
 * cache must be saved within that time, because it is valid only for the same V8 flags.
 */
function deferFirstMarking(durationMs) {
  if (!process.versions.v8?.startsWith('11.')) return
  setFlagsFromString('--no-incremental-marking-task')
  setTimeout(() => setFlagsFromString('--incremental-marking-task'), durationMs).unref()
}

module.exports = { deferFirstMarking }
