// Finds the failure in the log of a failed Go test, in which t.Log and t.Error look alike.
//
// A failed subtest can hide the failure of a helper in its parent.
'use strict'
const { readFileSync } = require('node:fs')

const MAX_MESSAGE_LENGTH = 2000
const MAX_ERRORS = 100
/** What testify and the race detector log for failures that are not assertions. */
const ERROR = /\sError:\s+Received unexpected error|^\S+ (race detected during|test panicked: )/
const FAILING_CALL = /\b(t|tb|T\(\))\.(Error|Fatal)f?\(/
const LOGGING_CALL = /\.Logf?\(/

/** Returns the fields of the test's "end" event. */
function failureIn(text) {
  const entries = text.split(/^ {4}(?=\S)/m).filter(Boolean)
  const errors = entries.filter((one) => ERROR.test(one)).slice(0, MAX_ERRORS)
  const certain =
    errors[0] ??
    entries.find((one) => one.includes('Error Trace:') || FAILING_CALL.test(sourceOf(one)))
  const entry =
    certain ??
    entries.findLast((one) => !LOGGING_CALL.test(sourceOf(one))) ??
    entries.at(-1) ??
    'The test failed without a message.'
  return { ...describe(entry), others: errors.slice(1).map(describe), isOwn: certain !== undefined }
}

function describe(entry) {
  const message = entry
    .replace(/\s*Error Trace:[^]*?\sError:\s*/, ' ')
    .replace(/^\s*Test:.*$/m, '')
    .replace(/(unexpected error:)\s+/, '$1 ')
    .replace(/^[ \t]+/gm, '')
    .slice(0, MAX_MESSAGE_LENGTH)
  return { kind: ERROR.test(entry) ? 'exception' : 'assertion', message }
}

const sources = new Map()

/** Returns the line of code that has logged an entry, or '' if it is in another package. */
function sourceOf(entry) {
  const [, file = '', line] = /^(\S+\.go):(\d+): /.exec(entry) ?? []
  if (!sources.has(file)) {
    try {
      sources.set(file, readFileSync(file, 'utf8').split('\n'))
    } catch {
      sources.set(file, [])
    }
  }
  return sources.get(file)[line - 1] ?? ''
}

module.exports = { failureIn }
