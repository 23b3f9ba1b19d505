// The probe for Vitest. A reporter on the command line would replace those in the user's
// configuration, so the probe wraps the method through which Vitest calls all reporters.
'use strict'
const { readdirSync, realpathSync } = require('node:fs')
const path = require('node:path')
const { hideFromChildren, log, relative } = require('./log.cjs')
const {
  allOf,
  failureOf,
  install,
  loggingErrors,
  nameOf,
  selectedTitles,
} = require('./runner-hooks.cjs')

const main = /vitest/.test(process.argv[1] ?? '') ? realpathSync(process.argv[1]) : ''
const home = /^(.*[\\/]vitest)[\\/](vitest\.mjs|dist[\\/]cli\.js)$/.exec(main)
const hasPattern = process.argv.some((word) => /^(-t|--test-?name-?pattern)\b/i.test(word))
if (home !== null) {
  selectTests()
  findVitest(path.join(home[1], 'dist'))
}

function selectTests() {
  const pattern = selectedTitles()
  if (pattern && !hasPattern) {
    const end = process.argv.indexOf('--')
    process.argv.splice(end === -1 ? process.argv.length : end, 0, '--testNamePattern=' + pattern)
  }
}

function findVitest(dist) {
  const chunks = path.join(dist, readdirSync(dist).includes('chunks') ? 'chunks' : 'vendor')
  for (const chunk of readdirSync(chunks).filter((name) => /^cli-api\..*js$/.test(name))) {
    import(require('node:url').pathToFileURL(path.join(chunks, chunk)).href)
      .then((exported) =>
        watch(Object.values(exported).find((one) => one?.name === 'Vitest').prototype),
      )
      .catch(() => {})
  }
}

function watch(prototype) {
  const { report } = prototype
  const logged = new Map()
  let isRunning = false
  const titlesOf = (task) => (task && !task.filepath ? [...titlesOf(task.suite), task.name] : [])
  const fullName = (task) => nameOf(task.filepath ?? task.file?.filepath, titlesOf(task))

  // Updates arrive late and in batches, so the times come from the results.
  const update = (task) => {
    const { state, startTime, duration, errors } = task?.result ?? {}
    if (startTime === undefined || task.tasks !== undefined) return
    if (!logged.has(task.id)) log('start', { id: task.id, name: fullName(task), time: startTime })
    // A test has failed before its hooks have run and its duration is known.
    const version = state + duration
    const isNew = logged.get(task.id) !== version
    logged.set(task.id, version)
    if (state === 'run' || !isNew) return
    const failure = state === 'fail' && (allOf((errors ?? []).map(failureOf)) ?? failureOf())
    const result = failure || { status: state === 'pass' ? 'passed' : 'skipped' }
    log('end', { id: task.id, time: Math.ceil(startTime + (duration ?? 0)), ...result })
  }
  const finish = (task) => {
    if (task.tasks === undefined) return update(task)
    for (const error of task.result?.errors ?? [])
      log('error', { name: fullName(task), ...failureOf(error) })
    task.tasks.forEach(finish)
  }
  const observe = ({ state, projects, coreWorkspaceProject }, event, packs) => {
    if (event === 'onTaskUpdate') {
      if (!isRunning) log('begin', { runner: 'vitest', canSelect: !hasPattern })
      isRunning = true
      for (const [id] of packs) update(state.idMap.get(id))
    } else if (isRunning && (event === 'onFinished' || event === 'onTestRunEnd')) {
      isRunning = false
      state.getFiles().forEach(finish)
      for (const error of state.getUnhandledErrors()) {
        const name = error?.VITEST_TEST_PATH ? relative(error.VITEST_TEST_PATH) : ''
        log('error', { name, ...failureOf(error), kind: 'exception' })
      }
      log('done')
      new Set([...projects, coreWorkspaceProject]).forEach(watchTeardown)
    }
  }
  hideFromChildren()
  prototype.report = function (event, first) {
    install(() => observe(this, event, first))
    return report.apply(this, arguments)
  }
}

function watchTeardown(project) {
  for (const method of ['_teardownGlobalSetup', 'teardownGlobalSetup']) {
    if (project?.[method]) project[method] = loggingErrors('globalSetup', project[method])
  }
}
