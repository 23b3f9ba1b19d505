// The probe for Mocha. It listens to the events of Mocha's Runner, which leaves the user's reporter
// in place. With --parallel, each worker has a Runner of its own.
'use strict'
const { hideFromChildren, log, now } = require('./log.cjs')
const {
  allOf,
  failureOf,
  install,
  loggingErrors,
  nameOf,
  onRequire,
  selectedTitles,
} = require('./runner-hooks.cjs')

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

let isWatchingTeardown = false
for (const request of ['../mocha', '../mocha.js', '../mocha.cjs']) {
  onRequire(request, (exported) => {
    const prototype = exported?.prototype
    if (isWatchingTeardown || !prototype?.runGlobalTeardown) return
    isWatchingTeardown = true
    prototype.runGlobalTeardown = loggingErrors('mochaGlobalTeardown', prototype.runGlobalTeardown)
  })
}

const ids = new WeakMap()
const failures = new WeakMap()
let count = 0

function watch(runner) {
  const pattern = selectedTitles()
  if (pattern) {
    const { _grep: own, _invert: isInverted } = runner
    const selected = new RegExp(pattern)
    runner.grep(
      { test: (title) => selected.test(title) && own.test(title) !== Boolean(isInverted) },
      false,
    )
  }
  hideFromChildren()
  let running
  const end = (test, result) => {
    if (result.status === 'failed') failures.set(test, [...(failures.get(test) ?? []), result])
    if (ids.has(test))
      log('end', {
        id: ids.get(test),
        ...(failures.has(test) ? allOf(failures.get(test)) : result),
      })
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
  runner.on('end', () => log('done', { failureCode: Math.min(runner.failures, 255) }))
}
