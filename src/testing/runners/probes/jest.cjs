// The probe for Jest: a reporter that is added to the resolved configuration. On the command line,
// it would replace the reporters in the user's configuration file.
//
// Jest 23 reports no test names.
'use strict'
const { hideFromChildren, log, now, relative } = require('./log.cjs')
const {
  allOf,
  failureOf,
  framesOf,
  loggingErrors,
  nameOf,
  onRequire,
  selectedTitles,
} = require('./runner-hooks.cjs')

onRequire('jest-config', (original, parent) => {
  if (!/@jest[\\/]core[\\/]/.test(parent)) return undefined
  const readConfigs = async (...given) => {
    const configs = await original.readConfigs(...given)
    const { globalConfig } = configs
    const reporters = [...(globalConfig.reporters ?? [['default', {}]]), [__filename, {}]]
    const testNamePattern = narrowed(globalConfig.testNamePattern)
    const changed = Object.freeze({ ...globalConfig, reporters, testNamePattern })
    return { ...configs, globalConfig: changed }
  }
  return { ...original, __esModule: true, readConfigs }
})

// globalTeardown runs after the reporters have finished.
onRequire('@jest/core', (original, parent) => {
  if (!/jest-cli[\\/]/.test(parent)) return undefined
  return { ...original, __esModule: true, runCLI: loggingErrors('', original.runCLI) }
})

function narrowed(own) {
  const selected = selectedTitles()
  return selected && own ? `^(?=[^]*?(?:${own}))${selected}` : (selected ?? own)
}

module.exports = class {
  count = 0
  /** The IDs of the tests that are running, and of the latest try of each test, by name. */
  running = new Map()
  finished = new Map()

  constructor({ testFailureExitCode }) {
    this.failureCode = Number(testFailureExitCode)
  }

  onRunStart() {
    hideFromChildren()
    log('begin', { runner: 'jest' })
  }

  onTestCaseStart(file, { ancestorTitles, title, startedAt, mode }) {
    if (mode === 'skip' || mode === 'todo') return
    const name = nameOf(file.path, [...ancestorTitles, title])
    this.running.set(name, [...(this.running.get(name) ?? []), ++this.count])
    log('start', { id: this.count, name, time: startedAt ?? now() })
  }

  onTestCaseResult(file, result) {
    const { ancestorTitles, title, status, duration, invocations } = result
    const name = nameOf(file.path, [...ancestorTitles, title])
    // Jest reports the start of a test since 29.6.
    if (!this.running.get(name)?.length) {
      this.onTestCaseStart(file, { ancestorTitles, title, startedAt: now() - (duration ?? 0) })
    }
    const id = this.running.get(name).shift()
    if (invocations > 1) log('end', { id: this.finished.get(name), status: 'skipped' })
    this.finished.set(name, id)
    log('end', { id, status, ...(status === 'failed' && this.failureIn(result)) })
  }

  failureIn({ failureDetails, failureMessages }) {
    return allOf(failureMessages.map((text, i) => this.describe(text, failureDetails?.[i])))
  }

  describe(text, details) {
    const message = text
      .split(/\n\s+at /)[0]
      .replace(/^Error: /, '')
      .slice(0, 2000)
    const isAssertion =
      details?.matcherResult !== undefined ||
      details?.code === 'ERR_ASSERTION' ||
      /^\S*(expect|assert|AssertionError)\b/.test(message.replace(/\x1b\[[\d;]*m/g, ''))
    return { kind: isAssertion ? 'assertion' : 'exception', message, stack: framesOf(text) }
  }

  onTestResult(file, { testExecError }) {
    if (testExecError) log('error', { name: relative(file.path), ...failureOf(testExecError) })
  }

  onRunComplete() {
    log('done', { failureCode: this.failureCode })
  }
}
