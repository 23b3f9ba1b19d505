// Writes dist/code-cache, with which even the first start of this copy of Samsa runs compiled code
// (docs/decisions/0006). It runs the usual commands with an empty cache, and keeps what they saved.
// The result fits only the exact version of Node that runs this script.
// Usage: node bin/prebuild-cache.cjs
'use strict'
const { spawn } = require('node:child_process')
const { once } = require('node:events')
const { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } = require('node:fs')
const { tmpdir } = require('node:os')
const path = require('node:path')
const { prebuiltDirectory } = require('./code-cache.cjs')

const SAMSA = path.join(__dirname, 'samsa')
const COMMAND_TIMEOUT_MS = 120_000
/** Each broker prints its Kafka listener before its other ports. */
const FIRST_ADDRESS = /(localhost|127\.0\.0\.1):\d+(?=\D)/
const PRINT_ADDRESS = 'console.log(process.env.KAFKA_BOOTSTRAP_SERVERS); process.stdin.resume()'

const home = mkdtempSync(path.join(tmpdir(), 'samsa-prebuild-'))
const target = prebuiltDirectory(path.join(__dirname, '..', 'dist', 'cli.cjs'))
const children = []

prebuild()
  .catch((error) => {
    process.stderr.write(`samsa: cannot prebuild the code cache: ${error.message}\n`)
    process.exitCode = 1
  })
  .finally(async () => {
    for (const { child } of children) child.kill('SIGKILL')
    await Promise.allSettled(children.map(({ exited }) => exited))
    rmSync(home, { recursive: true, force: true, maxRetries: 3 })
  })

/** Commands with the same V8 flags share a cache file, so each exits before the next one starts. */
async function prebuild() {
  rmSync(target, { recursive: true, force: true })
  const broker = run(['start', '--data-dir', 'data', '--port', '0', '--console-port', '0'])
  await produce(await broker.address())
  // Windows has no signal for this. The cache of `stop` would race with the broker's.
  await run(['stop', '--data-dir', 'data'], { NODE_DISABLE_COMPILE_CACHE: '1' }).finish()
  await broker.finish()

  // This file has `run` compile the YAML parser, and hides a samsa.yaml in a folder above.
  writeFileSync(path.join(home, 'samsa.yaml'), 'set: {}\n')
  for (const words of [['embed'], ['run', '--', process.execPath, '-e', PRINT_ADDRESS]]) {
    const inMemory = run(words)
    await produce(await inMemory.address())
    await inMemory.finish()
  }
  // Unlike a user's cache directory, this one must be readable for everyone.
  mkdirSync(target)
  cpSync(path.join(home, 'samsa', 'code'), target, { recursive: true })
}

function produce(address) {
  return run(['produce', 'topic', '--bootstrap-server', address]).finish('value\n')
}

function run(words, variables) {
  const env = { ...environment(), ...variables }
  const options = { cwd: home, env, timeout: COMMAND_TIMEOUT_MS, killSignal: 'SIGKILL' }
  const child = spawn(process.execPath, [SAMSA, ...words], options)
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text))
  // The exit code reports a command that has ended before it read its input.
  child.stdin.on('error', () => {})
  const exited = once(child, 'close')
  children.push({ child, exited })
  const failure = () => new Error(`\`samsa ${words[0]}\` failed:\n${output}`)
  return {
    async address() {
      const hasExited = exited.then(() => true)
      for (;;) {
        const [address] = FIRST_ADDRESS.exec(output) ?? []
        if (address) return address
        const printed = once(child.stdout, 'data').then(() => false)
        if (await Promise.race([printed, hasExited])) throw failure()
      }
    },
    async finish(input) {
      child.stdin.end(input)
      const [exitCode] = await exited
      if (exitCode !== 0) throw failure()
    },
  }
}

/** Leaves out the user's variables, which could configure the broker or change V8's flags. */
function environment() {
  const ofSystem = Object.entries(process.env).filter(([name]) =>
    /^(PATH|SYSTEMROOT|TMPDIR|TEMP|TMP|(DY)?LD_LIBRARY_PATH)$/i.test(name),
  )
  const own = { HOME: home, USERPROFILE: home, XDG_CACHE_HOME: home, PREBUILDING_SAMSA_CACHE: '1' }
  return { ...Object.fromEntries(ofSystem), ...own }
}
