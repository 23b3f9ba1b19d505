// Writes the events that ../probe-log.ts reads. All probes in JavaScript use this module.
'use strict'
const path = require('node:path')
// Bound now, because tests may mock the file system and the clock.
const { appendFileSync, readFileSync } = require('node:fs')
const { now } = Date
const { SAMSA_TEST_LOG: LOG_FOLDER, SAMSA_TEST_ONLY: ONLY_FILE } = process.env
const LOG_NAME = 'node-' + process.pid + '-' + process.hrtime.bigint() + '.jsonl'
/** See ProbeSettings in ../probe-files.ts. */
const settings = JSON.parse(readFileSync(path.join(__dirname, 'settings.json'), 'utf8'))

function log(event, fields) {
  try {
    const line = JSON.stringify({ event, time: now(), ...fields })
    appendFileSync(path.join(LOG_FOLDER, LOG_NAME), line + '\n')
  } catch {
    // The run is over and its folder is gone. That must not fail a test.
  }
}

/** Returns the names of the tests to run, or undefined for all tests. */
function selectedNames() {
  return ONLY_FILE ? readFileSync(ONLY_FILE, 'utf8').split('\n').filter(Boolean) : undefined
}

function relative(file) {
  return path.relative(settings.root, file).split(path.sep).join('/')
}

function escapeRegExp(text) {
  return text.replace(/[^\w\s]/g, (char) => (char < '\x7f' ? '\\' + char : char))
}

/** Keeps the runners that a test starts from being taken for a part of the suite. */
function hideFromChildren() {
  delete process.env.SAMSA_TEST_LOG
  delete process.env.SAMSA_TEST_ONLY
}

module.exports = {
  escapeRegExp,
  hideFromChildren,
  log,
  LOG_FOLDER,
  now,
  relative,
  selectedNames,
  settings,
}
