// Records the files that a build read and wrote, so that set-up.mjs can skip a build that would
// produce the same dist/. Files are compared by content.
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'

/** `npm ci` deletes node_modules, so it always builds. */
const RECORD = 'node_modules/.cache/samsa-build.json'
/** The digest of the source of dist/. It survives an `npm ci` that does not build. */
const SOURCE_DIGEST = 'dist/source.sha256'
const OWN_SOURCES = [
  'base',
  'bin/chunk-file.cjs',
  'docs/course',
  'exercises',
  'protocol',
  'scripts',
  'src',
  'storage',
  'package.json',
  'package-lock.json',
  'tsconfig.json',
  'tsconfig.build.json',
]
const SOURCES = [
  ...OWN_SOURCES,
  'node_modules/@types/node/package.json',
  'node_modules/esbuild/package.json',
  'node_modules/typescript/package.json',
]

/** Returns whether the last build in `root` finished, and none of its files has changed since. */
export function isUpToDate(root) {
  try {
    const { sources, paths, results } = JSON.parse(readFileSync(path.join(root, RECORD), 'utf8'))
    return sources === digestOf(root, SOURCES) && results === digestOf(root, paths)
  } catch {
    // The record is missing or truncated, or another process is replacing the files.
    return false
  }
}

/**
 * Returns whether dist/ is a finished build of the current source. Unlike `isUpToDate`,
 * this does not need the packages of the build.
 * @param {string} root
 */
export function isFromCurrentSource(root) {
  try {
    return readFileSync(path.join(root, SOURCE_DIGEST), 'utf8') === digestOf(root, OWN_SOURCES)
  } catch {
    // The digest is missing, or another process is replacing the files.
    return false
  }
}

/** Returns whether any build in `root` has finished since the dependencies were installed. */
export function wasBuilt(root) {
  return existsSync(path.join(root, RECORD))
}

/**
 * Empties the record of the last build, and returns a function to call when the new build has
 * succeeded. That function takes the files that esbuild read. The sources are hashed now, so that
 * an edit during the build counts as a change.
 * @param {string} root
 * @returns {(inputs: readonly string[]) => void}
 */
export function startRecord(root) {
  const file = path.join(root, RECORD)
  if (wasBuilt(root)) writeFileSync(file, '{}')
  const sources = digestOf(root, SOURCES)
  const ownSources = digestOf(root, OWN_SOURCES)
  return (inputs) => {
    const others = inputs.filter((input) => !SOURCES.includes(input.split('/')[0]))
    const paths = ['dist', ...new Set(others)]
    mkdirSync(path.dirname(file), { recursive: true })
    writeFileSync(path.join(root, SOURCE_DIGEST), ownSources)
    const results = digestOf(root, paths)
    writeFileSync(file, JSON.stringify({ sources, paths, results }))
  }
}

/** Hashes the names and contents of files and folders. A missing path adds nothing. */
function digestOf(root, paths) {
  const hash = createHash('sha256')
  const add = (name) => {
    const file = path.join(root, name)
    const stats = statSync(file, { throwIfNoEntry: false })
    if (stats?.isDirectory()) {
      for (const child of readdirSync(file).toSorted()) add(`${name}/${child}`)
    } else if (stats?.isFile()) {
      hash.update(`${name}\0${stats.size}\0`).update(readFileSync(file))
    }
  }
  for (const name of paths) add(name)
  return hash.digest('hex')
}
