// Makes a clone ready to run: installs the dependencies if they differ from package-lock.json, and
// builds dist/ if it is stale. Every command that needs a build runs this script: pip, Maven and
// `npm pack` without an option, and the others with one of the following. It prints nothing if
// there is nothing to do, and otherwise only to standard error.
//
//   --for-start    Also accept a dist/ that was copied into a clone without development packages
//   --for-tests    Build only once after an installation, because the tests run the source
//   --for-docs     Also install the packages of the documentation site
//   --for-build    Always build, and install only if a package is missing
//   --for-prepare  Never install, because `npm ci` or `npm install` has chosen the packages
//
// Further arguments go to build.mjs.
import { existsSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { isFromCurrentSource, isUpToDate, wasBuilt } from './build-record.mjs'
import { exitOnHelp } from './help.mjs'
import { hasRuntimePackages, isPruned, whatIsMissing, whyInstall } from './installed-packages.mjs'
import { lockHolder, lockUntilExit } from './set-up-lock.mjs'
import { build, install } from './set-up-steps.mjs'
import { isReplacing, recover } from './staging.mjs'

exitOnHelp(import.meta.url)

const root = path.dirname(path.dirname(fileURLToPath(import.meta.url)))
const words = process.argv.slice(2)
const purpose = words[0]?.startsWith('--for-') ? words.shift() : undefined

try {
  await setUp()
} catch (error) {
  console.error(`samsa: ${error.message}`)
  // Starting it automatically would let old code pass for the current source.
  if (purpose === '--for-start' && hasDist() && hasRuntimePackages(root)) {
    console.error(`samsa: To start the previous build, run \`node bin/samsa start\` in ${root}.`)
  }
  process.exitCode = 1
}

async function setUp() {
  if (Number.parseInt(process.versions.node) < 26) {
    throw new Error(`Samsa needs Node 26 or newer, and this is Node ${process.versions.node}.`)
  }
  // A clone that is ready needs no lock, and so may be read-only.
  if (isReady() && lockHolder(root) === undefined && !isReplacing(root)) return

  const unlock = await lockUntilExit(root, (pid) => {
    console.error(`samsa: waiting for process ${pid}, which is setting up this clone`)
  })
  recover(root)
  if (isReady()) return

  const reason = reasonToInstall()
  if (reason !== undefined) {
    console.error(`samsa: installing the dependencies, because ${reason}`)
    await install(root, '.')
  }
  if (!isBuilt()) {
    if (purpose !== '--for-build') {
      console.error('samsa: building dist/, because it is missing or out of date')
    }
    // Such a build never ends, and rewrites only the pages.
    if (words.includes('--watch')) unlock()
    await build(root, words)
  }
  const reasonOfSite = reasonToInstallSite()
  if (reasonOfSite !== undefined) {
    console.error(`samsa: installing the dependencies of site/, because ${reasonOfSite}`)
    await install(root, 'site')
  }
}

function isReady() {
  if (isPrunedAndBuilt()) return true
  return reasonToInstall() === undefined && isBuilt() && reasonToInstallSite() === undefined
}

/** A container image or an offline machine often has a build without the packages that made it. */
function isPrunedAndBuilt() {
  if (['--for-tests', '--for-docs', '--for-build'].includes(purpose)) return false
  if (!hasDist() || !isPruned(root)) return false
  // A dist/ that may be from any version can start, but must not go into a package.
  return isFromCurrentSource(root) || (purpose === '--for-start' && !wasBuilt(root))
}

function reasonToInstall() {
  if (purpose === '--for-prepare') return undefined
  return purpose === '--for-build' ? whatIsMissing(root) : whyInstall(root)
}

function reasonToInstallSite() {
  return purpose === '--for-docs' ? whyInstall(path.join(root, 'site')) : undefined
}

function isBuilt() {
  if (purpose === '--for-build') return false
  return purpose === '--for-tests' ? wasBuilt(root) : isUpToDate(root)
}

function hasDist() {
  return existsSync(path.join(root, 'dist', 'cli.cjs'))
}
