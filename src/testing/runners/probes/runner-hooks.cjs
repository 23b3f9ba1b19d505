// The code that the probes for JavaScript runners share.
'use strict'
const { escapeRegExp, log, LOG_FOLDER, relative, selectedNames } = require('./log.cjs')

const Module = require('node:module')
const path = require('node:path')

function install(probe) {
  try {
    if (LOG_FOLDER && require('node:worker_threads').isMainThread) probe()
  } catch {
    // The tests still run, and Samsa judges the command as a whole.
  }
}

/** Lets adapt(exports, parentFile) replace the result of require(request). */
const adapters = new Map()
function onRequire(request, adapt) {
  if (adapters.size === 0) {
    const load = Module._load
    Module._load = function (name, parent) {
      const loaded = load.apply(this, arguments)
      return adapters.get(name)?.(loaded, parent?.filename ?? '') ?? loaded
    }
  }
  adapters.set(request, adapt)
}

function nameOf(file, titles) {
  return (file ? [relative(file), ...titles] : titles).join(' > ')
}

/**
 * Returns a pattern for the selected tests' titles, which runners join with spaces. It matches whole
 * titles, which have passed the user's own filter in the first attempt.
 */
function selectedTitles() {
  const titles = selectedNames()?.map((name) => name.split(' > ').slice(1).map(escapeRegExp))
  return titles && '^ ?(?:' + titles.map((parts) => parts.join('(?: > | )')).join('|') + ')$'
}

/** A failed assertion must not hide an exception in a hook that runs after it. */
function allOf([first, ...others]) {
  return first && { ...first, others }
}

/** Wraps an async function of a runner whose errors reach no reporter. */
function loggingErrors(name, original) {
  return async function () {
    try {
      return await original.apply(this, arguments)
    } catch (error) {
      log('error', { name, ...failureOf(error) })
      throw error
    }
  }
}

function failureOf(error) {
  const name = String(error?.name ?? 'Error')
  const text = String(error?.message ?? error)
  const isAssertion = /Assertion/.test(name) || error?.matcherResult !== undefined
  const message = (isAssertion ? text : name + ': ' + text).slice(0, 2000)
  const stack = framesOf(error?.stack)
  return { status: 'failed', kind: isAssertion ? 'assertion' : 'exception', message, stack }
}

/** Mocha makes paths relative to its working directory, which may differ from Samsa's. */
const RELATIVE_FRAME = /^( +at [^(]* \()(?!\w+:|[\\/])(.+)(?=:\d+:\d+\)$)/

/** Returns the first frames of a stack, in which a trace looks for the test's line. */
function framesOf(stack) {
  return String(stack)
    .match(/^ +at .*/gm)
    ?.slice(0, 30)
    .map((frame) => frame.replace(RELATIVE_FRAME, (_, start, file) => start + path.resolve(file)))
    .join('\n')
}

module.exports = {
  allOf,
  failureOf,
  framesOf,
  install,
  loggingErrors,
  nameOf,
  onRequire,
  selectedTitles,
}
