// The code that the probes for JavaScript runners share.
'use strict'
const { escapeRegExp, LOG_FOLDER, relative, selectedNames } = require('./log.cjs')

const Module = require('node:module')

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

/** Returns a pattern for the selected tests' titles, which runners join with spaces. */
function selectedTitles() {
  const titles = selectedNames()?.map((name) => name.split(' > ').slice(1).map(escapeRegExp))
  return titles && '(?:^| )(?:' + titles.map((parts) => parts.join('(?: > | )')).join('|') + ')$'
}

/** A failed assertion must not hide an exception in a hook that runs after it. */
function worstOf(failures) {
  return failures.find(({ kind }) => kind === 'exception') ?? failures[0]
}

function failureOf(error) {
  const name = String(error?.name ?? 'Error')
  const text = String(error?.message ?? error)
  const isAssertion = /Assertion/.test(name) || error?.matcherResult !== undefined
  const message = (isAssertion ? text : name + ': ' + text).slice(0, 2000)
  return { status: 'failed', kind: isAssertion ? 'assertion' : 'exception', message }
}

module.exports = { failureOf, install, nameOf, onRequire, selectedTitles, worstOf }
