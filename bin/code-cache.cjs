// Loads the chunks of the command line or the test fixture as they are required, with the code that
// V8 compiled in earlier runs or during the build, and saves the compiled code for the next run
// (docs/decisions/0006).
//
// The fixture does not use the cache in Jest, in Vitest's vmThreads and vmForks pools, in a bundle,
// or on Bun and Deno.
'use strict'
const {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} = require('node:fs')
const { createRequire } = require('node:module')
const { homedir, tmpdir } = require('node:os')
const path = require('node:path')
const { pathToFileURL } = require('node:url')
const { getHeapCodeStatistics } = require('node:v8')
const vm = require('node:vm')
const { crc32 } = require('node:zlib')
const { joinChunks, openChunks } = require('./chunk-file.cjs')

/** This folder next to the program has the cache files that prebuild-cache.cjs wrote. */
const PREBUILT_FOLDER = 'code-cache'
/** V8's cached data starts with hashes of its version, source length, flags and snapshot. */
const V8_HEADER_BYTES = 20
/** Several files are kept because other Samsa versions and checkouts share the directory. */
const MAX_FILES = 16
/**
 * The cache is rewritten if this run compiled this many times as much bytecode as the run that
 * wrote it. Such a run executed more of the program, as the first start after kill -9 does.
 */
const REWRITE_RATIO = 1.05
/** This fits every chunk of a start. */
const MIN_BUFFER_BYTES = 1536 * 1024

let borrowed

/**
 * Runs the first named chunk of `file`, and returns its exports and a `keep` function. `keep` saves the
 * compiled code in `directory`, if there is one, unless the code came from the cache and little more
 * was compiled. A file in `directory` takes precedence over a prebuilt one, which it extends.
 * Cache errors are ignored, and the chunks are then compiled as usual.
 * `closesFiles` reads all chunks into memory at once.
 * `measure` returns how much has been compiled, and is given its result for the cached code.
 */
function loadWithCodeCache(file, directory, options = {}) {
  const { measure = bytecodeOfProcess, requireOutside = createRequire(file), closesFiles } = options
  const source = openChunks(file, closesFiles)
  const locate = (folder) => attempt(() => path.join(folder, cacheName(file, source)))
  const open = (one) =>
    one && existsSync(one) ? attempt(() => openChunks(one, closesFiles)) : undefined
  const cacheFile = directory && attempt(() => ifOwned(locate(directory)))
  // A prebuilt file may have any owner, because that user could replace the program too.
  let cache = isDisabled() ? undefined : (open(cacheFile) ?? open(locate(prebuiltDirectory(file))))
  const url = pathToFileURL(file).href
  const [loaded, scripts] = [new Map(), new Map()]
  let isFromCache = true

  function run(name) {
    const entry = source.entries.get(name)
    if (entry === undefined) return requireOutside(name)
    const bytes = source.read(entry, borrowBuffer)
    const text = bytes.toString('latin1')
    const ofText = attempt(() => crc32(bytes))
    const cachedData = attempt(() => readIntact(cache, name, ofText))
    const settings = { filename: file, lineOffset: entry.note, cachedData }
    const script = new vm.Script(text, settings)
    // Deno reports `cachedDataRejected: false` even if it was given no cached data.
    if (cachedData === undefined || script.cachedDataRejected !== false) isFromCache = false
    scripts.set(name, { script, ofText })
    const chunk = { exports: {} }
    script.runInThisContext()(chunk, requireChunk, url)
    return chunk.exports
  }

  function requireChunk(name) {
    if (!loaded.has(name)) loaded.set(name, run(name))
    return loaded.get(name)
  }

  function keep() {
    const compiled = measure(cache?.note)
    // Bun has no V8 and reports 0. Its cached data covers the whole file, and slows every command.
    const isUseless = compiled === 0 || (isFromCache && compiled < cache?.note * REWRITE_RATIO)
    // The name changes with V8's flags, and the program is gone if a test replaced the file system.
    const isDue = cacheFile && !isUseless && locate(directory) === cacheFile && existsSync(file)
    const bytes =
      isDue && attempt(() => prepareDirectory(directory) && updatedCache(cache, scripts, compiled))
    cache?.close()
    cache = undefined
    if (!bytes) return
    replace(cacheFile, bytes)
    evictOldest(directory)
  }

  const exports = requireChunk([...source.entries.keys()].find((name) => name !== ''))
  return { exports, isFromCache, keep: () => attempt(keep) }
}

/**
 * Returns undefined if the cache is disabled or the user has no home, as in some containers. In a
 * test, a home in the temporary directory belongs to that test, which may check what it contains.
 */
function cacheDirectory({ isInTest = false } = {}) {
  if (isDisabled()) return undefined
  const home = attempt(homedir) ?? ''
  const inHome = isInTest && home.startsWith(tmpdir() + path.sep) ? '' : path.join(home, '.cache')
  // The XDG specification says to ignore a relative path.
  const base = [process.env.XDG_CACHE_HOME ?? '', inHome].find((one) => path.isAbsolute(one))
  return base && path.join(base, 'samsa', 'code')
}

function prebuiltDirectory(file) {
  return path.join(path.dirname(file), PREBUILT_FOLDER)
}

function isDisabled() {
  return process.env.NODE_DISABLE_COMPILE_CACHE !== undefined
}

/**
 * Returns `file` unless it belongs to another user than this one or root. That user could replace
 * the code, and would lose access to a directory that root creates. If the file does not exist,
 * the nearest directory that exists decides.
 */
function ifOwned(file, entry = file) {
  const { uid } = statSync(entry, { throwIfNoEntry: false }) ?? {}
  if (uid === undefined)
    return entry === path.dirname(entry) ? undefined : ifOwned(file, path.dirname(entry))
  // Windows reports 0 for every file.
  return uid === 0 || uid === process.geteuid() ? file : undefined
}

/** Throws if the directory is read-only, before any time is spent on serializing the code. */
function prepareDirectory(directory) {
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  accessSync(directory, constants.W_OK)
  return true
}

/** The cache is optional: the home directory may be read-only, or the runtime may lack an API. */
function attempt(action) {
  try {
    return action()
  } catch {
    return undefined
  }
}

/**
 * The name has nothing of this machine or of the package's location, so a prebuilt file can move.
 * The note is a hash of the build. `cachedDataVersionTag` would include the processor's features,
 * on which bytecode does not depend, so V8's own header stands for its flags.
 */
function cacheName(file, { note }) {
  const header = new vm.Script('').createCachedData().subarray(0, V8_HEADER_BYTES)
  return [path.basename(file), note, process.version, process.arch, crc32(header)].join('-')
}

/**
 * Each chunk has one checksum of its source and its code. V8 runs corrupted code without noticing,
 * and compares only the length of the source, which may have been edited after the build.
 */
function readIntact(cache, name, ofText) {
  const entry = cache?.entries.get(name)
  const code = entry && cache.read(entry, borrowBuffer)
  return code && crc32(code, ofText) === entry.note ? code : undefined
}

/** Returns a buffer that is valid until the next call. New memory would cost page faults. */
function borrowBuffer(length) {
  let buffer = borrowed?.deref()
  if (!(buffer?.length >= length)) {
    buffer = Buffer.allocUnsafeSlow(Math.max(length, MIN_BUFFER_BYTES))
    borrowed = new WeakRef(buffer)
  }
  return buffer
}

/** Keeps the cached chunks that only other commands load. */
function updatedCache(cache, scripts, compiled) {
  const loaded = [...scripts].map(([name, { script, ofText }]) => {
    const code = script.createCachedData()
    return [name, code, crc32(code, ofText)]
  })
  const others = [...(cache?.entries ?? [])]
    .filter(([name]) => !scripts.has(name))
    .map(([name, entry]) => [name, cache.read(entry), entry.note])
  return joinChunks([...loaded, ...others], Math.max(compiled, cache?.note ?? 0))
}

/** Replaces the file atomically, because another process or thread may be reading or writing it. */
function replace(file, bytes) {
  const temporary = `${file}.${process.pid}-${require('node:worker_threads').threadId}`
  try {
    writeFileSync(temporary, bytes)
    renameSync(temporary, file)
  } catch (error) {
    // Otherwise, every command would leave a partial file on a full disk.
    rmSync(temporary, { force: true })
    throw error
  }
}

function bytecodeOfProcess() {
  return getHeapCodeStatistics().bytecode_and_metadata_size
}

function evictOldest(directory) {
  const files = readdirSync(directory).map((name) => path.join(directory, name))
  const byAge = files.map((file) => ({ file, at: statSync(file).mtimeMs }))
  byAge.sort((left, right) => right.at - left.at)
  for (const { file } of byAge.slice(MAX_FILES)) rmSync(file, { force: true })
}

module.exports = { cacheDirectory, loadWithCodeCache, prebuiltDirectory }
