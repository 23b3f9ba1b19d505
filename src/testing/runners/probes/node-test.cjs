// The probe for node:test. A reporter in NODE_OPTIONS conflicts with the user's reporters, and root
// hooks would make any child process print test results. The probe therefore waits for the first
// test object, which is an async resource, and wraps the methods that start and finish a test.
'use strict'
const { readFileSync } = require('node:fs')
const path = require('node:path')
const { hideFromChildren, log, relative, selectedNames } = require('./log.cjs')
const { failureOf, install, nameOf } = require('./runner-hooks.cjs')

const main = process.argv[1] ?? ''
const mayRunTests =
  process.env.NODE_TEST_CONTEXT !== undefined ||
  process.execArgv.includes('--test') ||
  (!main.includes('node_modules') && /['"]node:test['"]/.test(readFileSync(main, 'latin1')))

const hook = require('node:async_hooks').createHook({
  init(_id, type, _trigger, resource) {
    if (type !== 'Test' || resource.constructor.name !== 'Test') return
    hook.disable()
    install(() => watch(Object.getPrototypeOf(resource)))
  },
})
if (mayRunTests) hook.enable()

function watch(prototype) {
  const { run, postRun } = prototype
  if (typeof run !== 'function' || typeof postRun !== 'function') return
  const only = selectedNames()
  const ids = new WeakMap()
  let count = 0
  // Suites, hooks and the files of node --test are subclasses.
  const isTest = (test) => Object.getPrototypeOf(test) === prototype && Boolean(test.parent)
  const titlesOf = (test) => (test.parent ? [...titlesOf(test.parent), test.name] : [])
  const fullName = (test) => nameOf(test.entryFile ?? main, titlesOf(test))
  const isRelated = (a, b) => a === b || a.startsWith(b + ' > ') || b.startsWith(a + ' > ')

  prototype.run = function () {
    if (isTest(this)) {
      const name = fullName(this)
      if (count === 0) log('begin', { runner: 'node:test' })
      hideFromChildren()
      if (only?.some((one) => isRelated(one, name)) === false) {
        this.fn = () => {}
        this.skip()
      }
      ids.set(this, ++count)
      log('start', { id: count, name, parent: ids.get(this.parent) })
    }
    return run.apply(this, arguments)
  }

  let isDone = false
  prototype.postRun = function () {
    const error = this.expectFailure && this.passed ? undefined : this.error
    const failure = error && failureOf(error.cause ?? error)
    if (ids.has(this)) {
      const status = this.skipped || this.isTodo ? 'skipped' : failure ? 'failed' : 'passed'
      // The event loop became empty, or the parent ended, while the test was waiting.
      const isLate = ['testTimeoutFailure', 'cancelledByParent'].includes(error?.failureType)
      const isOwn = error?.failureType === 'testCodeFailure'
      const result = { ...failure, ...(isLate && { kind: 'timeout' }), status, isOwn }
      log('end', { id: ids.get(this), ...result })
    } else if (error?.failureType === 'hookFailed') {
      log('error', { name: fullName(this), ...failure })
    } else if (error?.exitCode !== undefined) {
      // node --test reports how the process of a file has ended. Failed tests explain only code 1.
      const { failureType, exitCode, signal } = error
      if (failureType !== 'subtestsFailed' || exitCode !== 1) logExit(this.name, exitCode ?? signal)
    } else if (
      error &&
      this.parent &&
      !['subtestsFailed', 'cancelledByParent'].includes(error.failureType) &&
      !this.isTodo
    ) {
      // The function of a suite has thrown, or a suite or a file has timed out.
      if (this.constructor.name !== 'TestHook') log('error', { name: fullName(this), ...failure })
    }
    if (!this.parent && count > 0 && !isDone && Object.getPrototypeOf(this) === prototype) {
      isDone = true
      for (const message of this.diagnostics ?? []) {
        if (/asynchronous activity/.test(message)) log('error', { name: relative(main), message })
      }
      log('done')
    }
    return postRun.apply(this, arguments)
  }
}

function logExit(file, code) {
  const message = `The process of this test file exited with ${code}.`
  log('error', { name: relative(path.resolve(file)), kind: 'crash', message })
}
