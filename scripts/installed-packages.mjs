// Compares the packages in node_modules with package-lock.json, without npm and without a network.
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'

/**
 * Returns why the dependencies must be installed, or undefined if they are right. Packages that
 * the lock file does not list are ignored.
 * @param {string} root
 * @returns {string | undefined}
 */
export function whyInstall(root) {
  const packages = lockedPackages(root)
  if (packages.length > 0 && !existsSync(path.join(root, 'node_modules'))) {
    return 'node_modules is missing'
  }
  for (const { name, version, installed, optional } of packages) {
    if (installed === undefined && !optional) return `${name} is missing`
    if (installed !== undefined && installed !== version) {
      return `${name} is ${installed}, but package-lock.json has ${version}`
    }
  }
  // npm also skips an optional package because of the C library or the version of Node.js, so a
  // single missing one proves nothing. If all are missing, node_modules is from another platform.
  const binaries = packages.filter(isForThisPlatform)
  if (binaries.length > 0 && binaries.every(({ installed }) => installed === undefined)) {
    return `the packages for ${process.platform}-${process.arch} are missing`
  }
  if (!hasFinished(root, packages)) return 'the last installation did not finish'
  return undefined
}

/**
 * Returns whether node_modules has the runtime packages and no development package, as after
 * `npm prune --omit=dev`.
 * @param {string} root
 */
export function isPruned(root) {
  const packages = lockedPackages(root)
  const isRight = ({ dev, optional, version, installed }) =>
    installed === undefined ? dev || optional : !dev && installed === version
  return packages.every(isRight) && hasFinished(root, packages)
}

/** Returns the entries of the lock file, each with its name and its installed version. */
function lockedPackages(root) {
  const file = path.join(root, 'package-lock.json')
  if (!existsSync(file)) return []
  let lock
  try {
    lock = JSON.parse(readFileSync(file, 'utf8'))
  } catch (cause) {
    throw new Error(`Cannot read ${file}: ${cause.message}. Restore it from Git.`, { cause })
  }
  return Object.entries(lock.packages)
    .filter(([folder]) => folder.startsWith('node_modules/'))
    .map(([folder, entry]) => ({
      ...entry,
      name: folder.slice('node_modules/'.length),
      installed: versionIn(path.join(root, folder)),
    }))
}

function versionIn(folder) {
  try {
    return JSON.parse(readFileSync(path.join(folder, 'package.json'), 'utf8')).version
  } catch {
    // The package is missing, or npm was killed while it wrote this file.
    return undefined
  }
}

function isForThisPlatform({ os = [], cpu = [] }) {
  return os.includes(process.platform) && cpu.includes(process.arch)
}

/**
 * A package that is only partly unpacked may already have its package.json. After npm has unpacked
 * all packages, it links their commands, unless `bin-links` is off, and writes its own inventory.
 */
function hasFinished(root, packages) {
  const exists = (name) => existsSync(path.join(root, 'node_modules', name))
  const commands = packages
    .filter(({ name, installed }) => installed !== undefined && !name.includes('/node_modules/'))
    .flatMap(({ bin = {} }) => Object.keys(bin))
  return exists('.package-lock.json') || commands.every((command) => exists(`.bin/${command}`))
}
