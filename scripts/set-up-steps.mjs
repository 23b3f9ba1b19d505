// Runs the two steps of set-up.mjs, the installation and the build. Their output goes to standard
// error, because `npm pack --json` shares standard output.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { constants } from 'node:os'
import path from 'node:path'
import { whyInstall } from './installed-packages.mjs'
import { stage } from './staging.mjs'

const INSTALL = [
  'ci',
  // The build needs both kinds, even with NODE_ENV=production or npm's `omit` setting.
  '--include=dev',
  '--include=optional',
  // No dependency needs its install script, and the build follows as a step of its own.
  '--ignore-scripts',
  // npm passes its settings on to its scripts, as in `npm pack --dry-run`.
  '--dry-run=false',
  '--global=false',
  // On Windows, the linked strategy creates absolute links, which break when node_modules moves.
  '--install-strategy=hoisted',
  '--no-audit',
  '--no-fund',
]
/** A setting of .npmrc whose value is a plain path, without quotes, `~` or a variable. */
const PATH_SETTING = /^([ \t]*(?:cache|cafile|logs-dir)[ \t]*=[ \t]*)([^\s"'~$][^\r\n$;#]*)$/gm
const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP']
const REPEAT_SIGNAL_MS = 500
const TRY_AGAIN = 'Fix the error above, and run the command again.'

/**
 * Installs a project's dependencies. `npm ci` empties node_modules before it downloads anything, so
 * it runs in a staging folder.
 * @param {string} root
 * @param {string} project The folder of package.json, relative to `root`.
 */
export async function install(root, project) {
  const { folder, replace } = stage(root, path.join(project, 'node_modules'))
  const cwd = path.dirname(folder)
  copyNpmInputs(path.join(root, project), cwd)
  const failure = await failureOf(spawnNpm(INSTALL, cwd))
  if (failure !== undefined) throw new Error(`The installation failed (${failure}). ${TRY_AGAIN}`)
  // npm also succeeds if it cannot download the binaries for this platform, which are optional.
  const reason = whyInstall(cwd)
  if (reason !== undefined) {
    throw new Error(
      `The installation failed: ${reason}. Check the network, and run the command again.`,
    )
  }
  replace()
}

function copyNpmInputs(from, to) {
  for (const name of ['package.json', 'package-lock.json']) {
    if (existsSync(path.join(from, name))) copyFileSync(path.join(from, name), path.join(to, name))
  }
  const settings = path.join(from, '.npmrc')
  if (!existsSync(settings)) return
  // npm resolves a relative path from the folder in which it runs.
  const absolute = (_, key, value) => key + JSON.stringify(path.resolve(from, value.trim()))
  const text = readFileSync(settings, 'utf8').replace(PATH_SETTING, absolute)
  writeFileSync(path.join(to, '.npmrc'), text)
}

/**
 * @param {string} root
 * @param {readonly string[]} words The arguments of build.mjs.
 */
export async function build(root, words) {
  const failure = await failureOf(spawnIn(root, process.execPath, ['scripts/build.mjs', ...words]))
  if (failure === undefined) return
  const reason = whyInstall(root)
  if (reason === undefined) throw new Error(`The build failed (${failure}). ${TRY_AGAIN}`)
  throw new Error(
    `The build failed (${failure}), and ${reason}. Run \`npm ci\` in ${root}, without --omit=dev.`,
  )
}

/** Starts the npm that runs this script, or else the one on the PATH. */
function spawnNpm(words, cwd) {
  const caller = process.env.npm_execpath ?? ''
  if (path.basename(caller) === 'npm-cli.js') {
    return spawnIn(cwd, process.execPath, [caller, ...words])
  }
  // On Windows, npm is a batch file, which only a shell can run.
  if (process.platform === 'win32') return spawnIn(cwd, `npm ${words.join(' ')}`, [], true)
  return spawnIn(cwd, 'npm', words)
}

function spawnIn(cwd, program, words, shell = false) {
  return spawn(program, words, { cwd, shell, stdio: ['ignore', 2, 2] })
}

/**
 * Waits for a step, and returns how it failed, or undefined. After a signal, this process keeps the
 * lock until the child has exited, because the child may still write files.
 */
async function failureOf(child) {
  let received = /** @type {NodeJS.Signals | undefined} */ (undefined)
  const stop = (signal) => {
    received = signal
    // After one signal, npm waits for its downloads, which takes over a minute without a network.
    // A second signal ends it.
    setInterval(() => child.kill(signal), REPEAT_SIGNAL_MS)
  }
  for (const signal of STOP_SIGNALS) process.on(signal, stop)
  const [code, signal] = await once(child, 'exit').catch((cause) => {
    throw new Error(`Cannot run ${child.spawnfile} (${cause.code}). Add it to the PATH.`, { cause })
  })
  for (const signal of STOP_SIGNALS) process.off(signal, stop)
  if (received !== undefined) process.exit(128 + constants.signals[received])
  return code === 0 ? undefined : (signal ?? `exit code ${code}`)
}
