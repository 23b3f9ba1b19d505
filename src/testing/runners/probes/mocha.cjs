// The probe for Mocha. It listens to the events of Mocha's Runner, which leaves the user's reporter
// in place. With --parallel, each worker has a Runner of its own.
'use strict'
const { hideFromChildren, log, now } = require('./log.cjs')
const { failureOf, install, nameOf, onRequire, selectedTitles } = require('./runner-hooks.cjs')

let isWatching = false
for (const request of ['./runner', './runner.js', './runner.cjs']) {
  onRequire(request, (exported, parent) => {
    const prototype = (exported?.Runner ?? exported)?.prototype
    if (isWatching || !/[\\/]mocha[\\/]lib[\\/]/.test(parent) || !prototype?.run) return
    isWatching = true
    const { run } = prototype
    prototype.run = function () {
      install(() => watch(this))
      return run.apply(this, arguments)
    }
  })
}

const ids = new WeakMap()
const failedTests = new WeakSet()
let count = 0

function watch(runner) {
  const pattern = selectedTitles()
  if (pattern) runner.grep(new RegExp(pattern), false)
  hideFromChildren()
  let running
  const end = (test, result) => {
    // Later failures of a test are usually consequences of the first.
    if (ids.has(test) && !failedTests.has(test)) log('end', { id: ids.get(test), ...result })
    if (result.status === 'failed') failedTests.add(test)
    if (test === running) running = undefined
  }
  runner.on('start', () => log('begin', { runner: 'mocha' }))
  // Many suites act in a before hook and only assert in their tests.
  let suiteStart
  runner.on('suite', () => (suiteStart = now()))
  runner.on('suite end', () => (suiteStart = undefined))
  runner.on('test', (test) => {
    running = test
    ids.set(test, ++count)
    const name = nameOf(test.file, test.titlePath())
    log('start', { id: count, name, time: suiteStart ?? now() })
    suiteStart = undefined
  })
  runner.on('pass', (test) => end(test, { status: 'passed' }))
  runner.on('pending', (test) => end(test, { status: 'skipped' }))
  runner.on('retry', (test) => end(test, { status: 'skipped' }))
  runner.on('fail', (failed, error) => {
    // A test never ends if its beforeEach hook fails.
    const test = ids.has(failed) ? failed : running
    if (test) end(test, failureOf(error))
    else log('error', { name: nameOf(failed.file, failed.titlePath()), ...failureOf(error) })
  })
  runner.on('end', () => log('done'))
}
