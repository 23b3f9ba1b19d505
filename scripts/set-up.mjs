// Makes a clone ready to run: installs the dependencies if they differ from package-lock.json, and
// builds dist/ if it is stale. `npm start`, `npm test` and Maven run this script first. It prints
// nothing if there is nothing to do, and otherwise only to standard error.
//
//   --for-tests  Build only once after an installation, because the tests run the source
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { constants } from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import vm from 'node:vm'
import { hasUsableBuild, isUpToDate, wasBuilt } from './build-record.mjs'
import { exitOnHelp } from './help.mjs'
import { isPruned, whyInstall } from './installed-packages.mjs'
import { lockHolder, lockUntilExit } from './set-up-lock.mjs'

const INSTALL = [
  'ci',
  // The build needs both kinds, even with NODE_ENV=production or npm's `omit` setting.
  '--include=dev',
  '--include=optional',
  // No dependency needs its install script, and the build follows as a step of its own.
  '--ignore-scripts',
  '--no-audit',
  '--no-fund',
]
const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP']
const REPEAT_SIGNAL_MS = 500

exitOnHelp(import.meta.url)

const root = path.dirname(path.dirname(fileURLToPath(import.meta.url)))
const isForTests = process.argv.includes('--for-tests')
const isBuilt = isForTests ? wasBuilt : isUpToDate

try {
  await setUp()
} catch (error) {
  console.error(`samsa: ${error.message}`)
  process.exitCode = 1
}

async function setUp() {
  // The same test as in bin/samsa.
  if (vm.constants === undefined) {
    throw new Error(`Samsa needs Node 20.19 or newer, and this is Node ${process.versions.node}.`)
  }
  // A clone that is ready needs no lock, and so may be read-only.
  if (isReady() && lockHolder(root) === undefined) return

  await lockUntilExit(root, (pid) => {
    console.error(`samsa: waiting for process ${pid}, which is setting up this clone`)
  })
  const reason = whyInstall(root)
  if (reason !== undefined) {
    console.error(`samsa: installing the dependencies, because ${reason}`)
    await run('The installation', spawnNpm(INSTALL))
  }
  if (!isBuilt(root)) {
    console.error('samsa: building dist/, because it is missing or out of date')
    await run('The build', spawnInClone(process.execPath, ['scripts/build.mjs']))
  }
}

function isReady() {
  if (whyInstall(root) === undefined) return isBuilt(root)
  // A container image or an offline machine often has a build without the packages that made it.
  return !isForTests && isPruned(root) && hasUsableBuild(root)
}

/** Starts the npm that runs this script, or else the one on the PATH. */
function spawnNpm(words) {
  const caller = process.env.npm_execpath ?? ''
  if (path.basename(caller) === 'npm-cli.js') {
    return spawnInClone(process.execPath, [caller, ...words])
  }
  // On Windows, npm is a batch file, which only a shell can run.
  if (process.platform === 'win32') return spawnInClone(`npm ${words.join(' ')}`, [], true)
  return spawnInClone('npm', words)
}

function spawnInClone(program, words, shell = false) {
  return spawn(program, words, { cwd: root, shell, stdio: ['ignore', 2, 2] })
}

/**
 * Waits for a step, and throws if it fails. After a signal, this process keeps the lock until the
 * child has exited, because npm may still change node_modules.
 */
async function run(step, child) {
  let received
  const stop = (signal) => {
    received = signal
    // After one signal, npm waits for its downloads, which takes over a minute without a network.
    // A second signal ends it, and the next command detects the unfinished installation.
    setInterval(() => child.kill(signal), REPEAT_SIGNAL_MS)
  }
  for (const signal of STOP_SIGNALS) process.on(signal, stop)
  const [code, signal] = await once(child, 'exit').catch((cause) => {
    throw new Error(`Cannot run ${child.spawnfile} (${cause.code}). Add it to the PATH.`, { cause })
  })
  for (const signal of STOP_SIGNALS) process.off(signal, stop)
  if (received !== undefined) process.exit(128 + constants.signals[received])
  if (code !== 0) {
    const how = signal ?? `exit code ${code}`
    throw new Error(`${step} failed (${how}). Fix the error above, and run the command again.`)
  }
}
