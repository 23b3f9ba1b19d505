// The wrapper around each test binary of `go test`. ../go-test.ts installs it.
'use strict'
const { failureIn } = require('./go-failure.cjs')
const {
  escapeRegExp,
  hideFromChildren,
  log,
  LOG_FOLDER,
  now,
  relative,
  selectedNames,
  settings,
} = require('./log.cjs')

let [binary, ...words] = process.argv.slice(2)
const has = (pattern) => words.some((word) => pattern.test(word))
// go run uses the wrapper too.
const isProbed = LOG_FOLDER && /\.test(\.exe)?$/.test(binary) && !has(/^-test\.(bench|fuzz|list)=/)
const isQuiet = !has(/^-test\.v(=true|=test2json)?$/)
// A second -run would replace the user's, and run the tests that it excludes.
const canSelect = !has(/^-test\.run(=|$)/)
const folder = relative(process.cwd())
const prefix = folder === '' ? '' : folder + ' > '

if (isProbed) {
  const added = isQuiet ? ['-test.v=true'] : []
  const only = selectedNames()?.filter((name) => name.startsWith(prefix))
  const tops = only?.map((name) => escapeRegExp(name.slice(prefix.length).split('/')[0]))
  if (tops && canSelect) added.push('-test.run=^(' + tops.join('|') + ')$')
  // The last value of a flag counts, and the first word that is not a flag ends the flags.
  const end = words.findLastIndex((word) => word.startsWith('-test.')) + 1
  words = words.slice(0, end).concat(added, words.slice(end))
  hideFromChildren()
}
// A terminal signals the binary too, as does samsa run. A second signal would abort its cleanup.
// Only the wrapper gets the SIGQUIT of go test, or a script's SIGTERM for the child of go run.
const forwarded = isProbed ? ['SIGQUIT'] : ['SIGQUIT', 'SIGTERM']
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT']) {
  process.on(signal, () => forwarded.includes(signal) && child.kill(signal))
}
const child = require('node:child_process').spawn(binary, words, {
  stdio: isProbed ? ['inherit', 'pipe', 'pipe'] : 'inherit',
  env: { ...process.env, GOFLAGS: isProbed ? settings.goFlags : process.env.GOFLAGS },
})
child.on('error', (error) => {
  console.error(error.message)
  process.exit(1)
})

const MAX_LOG_LENGTH = 1 << 24
const MAX_PANIC_LENGTH = 1 << 16
/** The summaries of Ginkgo and gocheck, which run a whole suite inside one Go test. */
const SUITE_SUMMARY = /Ran \d+ of \d+ Specs? in |^OOPS: \d+ passed/
const tests = new Map()
let current
let isInLog = false
let count = 0
let panic
/** The output from the panic's message on. */
let panicText = ''
let lastFailed
let hasSummary = false

function print(text) {
  process.stdout.write(text, 'latin1')
}

function utf8(text) {
  return Buffer.from(text, 'latin1').toString()
}

function logStart(test) {
  test.time = now()
  const { id, name, parent } = test
  log('start', { id, name: prefix + utf8(name), parent: parent?.id, time: test.time })
}

function onMarker(marker, name) {
  if (marker === 'RUN') {
    let parent
    for (let end = name.length; !parent && (end = name.lastIndexOf('/', end - 1)) > 0;) {
      parent = tests.get(name.slice(0, end))
    }
    // A subtest's result is printed when its top-level test ends, which a crash can prevent.
    const previous = parent?.child
    if (previous && !previous.isParallel) endSilently(previous)
    tests.set(name, { id: ++count, name, parent, log: '' })
    if (parent) parent.child = tests.get(name)
  }
  current = tests.get(name)
  if (current === undefined) return
  if (marker === 'RUN' || (marker === 'CONT' && current.isPaused)) {
    current.isPaused = false
    logStart(current)
  } else if (marker === 'PAUSE') {
    current.isPaused = current.isParallel = true
    log('end', { id: current.id, status: 'skipped' })
  }
}

function endSilently(test) {
  if (test.isEnded) return
  test.isEnded = true
  test.endedBy = now()
  log('end', { id: test.id, status: 'skipped' })
  if (test.child && !test.child.isParallel) endSilently(test.child)
}

function onResult(test, result, seconds) {
  test.isEnded = true
  // The printed duration is rounded to 10 ms.
  const latest = test.parent ? test.time + seconds * 1000 + 10 : Infinity
  const time = test.endedBy ?? Math.min(now(), latest)
  const status = { PASS: 'passed', FAIL: 'failed', SKIP: 'skipped' }[result]
  log('end', {
    id: test.id,
    time,
    status,
    isSuite: test.isSuite,
    ...(result === 'FAIL' && failureIn(utf8(test.log))),
  })
  if (result === 'FAIL' && !lastFailed?.name.startsWith(test.name + '/')) lastFailed = test
}

/** Handles a line of standard output, and returns its quiet form. */
function onLine(raw) {
  const line = raw.replace(/[\x0e\x0f\x16]/g, '')
  const wasInLog = isInLog
  isInLog = false
  const marker = /=== (RUN|PAUSE|CONT|NAME|ATTR|ARTIFACTS) +(\S*).*\r?\n$/.exec(line)
  if (marker) {
    onMarker(marker[1], marker[2])
    return line.slice(0, marker.index)
  }
  const result = /( *)--- (PASS|FAIL|SKIP): (\S+) \(([\d.]+)s\)\r?\n$/.exec(line)
  const test = result && tests.get(result[3])
  if (test) {
    onResult(test, result[2], Number(result[4]))
    const text = test.log.replace(/^(?=.)/gm, result[1])
    test.log = ''
    return result[2] === 'FAIL' ? line + text : line.slice(0, result.index)
  }
  if (current && (/^ {4}\S+\.go:\d+: /.test(line) || (wasInLog && /^ {8}/.test(line)))) {
    isInLog = true
    if (current.log.length < MAX_LOG_LENGTH) current.log += line
    return ''
  }
  if (current && SUITE_SUMMARY.test(line)) current.isSuite = true
  if (/^(PASS|FAIL)\r?\n$/.test(line)) hasSummary = true
  return line
}

function finish(code) {
  if (code === 0 || hasSummary) {
    // TestMain can fail after the tests, for example in a check for leaked goroutines.
    const message = panic ?? 'The test binary exited with code ' + code + '.'
    // Failed tests explain only the exit code 1.
    if (code !== 0 && (code !== 1 || !lastFailed)) log('error', { name: folder, message })
    return log('done')
  }
  // A panic in a test reports the test as failed first. A panic in another goroutine does not.
  const running = [...tests.values()].filter((test) => !test.isEnded && !test.isPaused)
  const crashed = lastFailed && /\[recovered/.test(panic) ? lastFailed : culpritAmong(running)
  const message = panic ?? 'The test binary exited with code ' + code + ' before it had finished.'
  for (const { id } of running) log('end', { id, status: 'skipped' })
  if (crashed) log('end', { id: crashed.id, status: 'failed', kind: 'crash', message })
  else log('error', { name: folder, kind: 'crash', message })
  log('done')
}

/** Returns the only running test, or the only one in the stack of the goroutine that panicked. */
function culpritAmong(running) {
  const leaves = running.filter((test) => !running.some(({ parent }) => parent === test))
  if (leaves.length === 1) return leaves[0]
  const stack = panicText.split(/^goroutine \d+ /m)[1] ?? ''
  const functions = new Set(stack.split(/[.(\s]/))
  const named = leaves.filter(({ name }) => functions.has(name.split('/')[0]))
  return named.length === 1 ? named[0] : undefined
}

/** Go prints a panic in many small writes. */
function notePanic(text) {
  const start = panicText === '' ? text.search(/^(panic|fatal error): /m) : 0
  if (start === -1 || panicText.length > MAX_PANIC_LENGTH) return
  panicText += text.slice(start)
  panic = utf8(panicText.split(/\r?\n/, 1)[0])
}

let rest = ''
if (isProbed) {
  log('begin', { runner: 'go test', canSelect })
  child.stdout.setEncoding('latin1').on('data', (text) => {
    const lines = (rest + text).split(/(?<=\n)/)
    rest = lines.at(-1).endsWith('\n') ? '' : lines.pop()
    const quiet = lines.map(onLine).join('')
    print(isQuiet ? quiet : text)
    // With -json, the binary writes everything to standard output.
    if (!isQuiet) notePanic(text)
  })
  child.stderr.setEncoding('latin1').on('data', (text) => {
    notePanic(text)
    process.stderr.write(text, 'latin1')
  })
  // A process that a test has left running may hold the pipes open.
  child.on('exit', () => {
    setTimeout(() => [child.stdout, child.stderr].forEach((pipe) => pipe.destroy()), 2000).unref()
  })
}
child.on('close', (code, signal) => {
  if (isProbed && isQuiet) print(rest)
  if (isProbed) finish(code ?? signal)
  process.exitCode = code ?? 128 + require('node:os').constants.signals[signal]
})
