// Loads the chunks of the command line or the test fixture as they are required, with the code that
// V8 compiled in earlier runs, and saves the compiled code for the next run (docs/decisions/0006).
//
// The fixture does not use the cache in Jest, in Vitest's vmThreads and vmForks pools, in a bundle,
// or on Bun and Deno.
'use strict'
const {
  accessSync,
  constants,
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
const { cachedDataVersionTag, getHeapCodeStatistics } = require('node:v8')
const vm = require('node:vm')
const { crc32 } = require('node:zlib')
const { joinChunks, openChunks } = require('./chunk-file.cjs')

/** Several files are kept because other Samsa versions and checkouts share the directory. */
const MAX_FILES = 16
/**
 * The cache is rewritten if this run compiled this many times as much bytecode as the run that
 * wrote it. Such a run executed more of the program, as the first start after kill -9 does.
 */
const REWRITE_RATIO = 1.05

/**
 * Runs the first named chunk of `file`, and returns its exports and a `keep` function. `keep` saves the
 * compiled code in `directory`, if there is one, unless the code came from the cache and little more
 * was compiled. Cache errors are ignored, and the chunks are then compiled as usual.
 * `closesFiles` reads all chunks into memory at once.
 * `measure` returns how much has been compiled, and is given its result for the cached code.
 */
function loadWithCodeCache(file, directory, options = {}) {
  const { measure = bytecodeOfProcess, requireOutside = createRequire(file), closesFiles } = options
  const source = openChunks(file, closesFiles)
  const locate = () => attempt(() => ifOwned(path.join(directory, cacheName(file, source))))
  const cacheFile = directory && locate()
  let cache = cacheFile && attempt(() => openChunks(cacheFile, closesFiles))
  const url = pathToFileURL(file).href
  const [loaded, scripts] = [new Map(), new Map()]
  let isFromCache = true

  function run(name) {
    const entry = source.entries.get(name)
    if (entry === undefined) return requireOutside(name)
    const cachedData = attempt(() => readIntact(cache, name))
    const settings = { filename: file, lineOffset: entry.note, cachedData }
    const script = new vm.Script(source.read(entry).toString('latin1'), settings)
    // Deno reports `cachedDataRejected: false` even if it was given no cached data.
    if (cachedData === undefined || script.cachedDataRejected !== false) isFromCache = false
    scripts.set(name, script)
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
    // The location differs after a new build, and if a test has replaced the file system.
    const isDue = cacheFile && !isUseless && locate() === cacheFile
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
  if (process.env.NODE_DISABLE_COMPILE_CACHE !== undefined) return undefined
  const home = attempt(homedir) ?? ''
  const inHome = isInTest && home.startsWith(tmpdir() + path.sep) ? '' : path.join(home, '.cache')
  // The XDG specification says to ignore a relative path.
  const base = [process.env.XDG_CACHE_HOME ?? '', inHome].find((one) => path.isAbsolute(one))
  return base && path.join(base, 'samsa', 'code')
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
 * The note is a hash of the build, because all files in tarballs have the same time. The time
 * detects an edit after the build, and the tag stands for V8's version and flags. Cached code
 * contains its file's path, which stack traces show, so each copy of the package has its own cache.
 */
function cacheName(file, { note }) {
  const { mtimeMs } = statSync(file)
  const runtime = [process.version, process.arch, attempt(cachedDataVersionTag)]
  return [path.basename(file), crc32(file), note, Math.round(mtimeMs), ...runtime].join('-')
}

/** Each chunk has a checksum, because V8 runs corrupted cached code without noticing. */
function readIntact(cache, name) {
  const entry = cache?.entries.get(name)
  const code = entry && cache.read(entry)
  return code && crc32(code) === entry.note ? code : undefined
}

/** Keeps the cached chunks that only other commands load. */
function updatedCache(cache, scripts, compiled) {
  const names = new Set([...scripts.keys(), ...(cache?.entries.keys() ?? [])])
  const chunks = [...names].flatMap((name) => {
    const code = scripts.get(name)?.createCachedData() ?? readIntact(cache, name)
    return code === undefined ? [] : [[name, code, crc32(code)]]
  })
  return joinChunks(chunks, Math.max(compiled, cache?.note ?? 0))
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

module.exports = { cacheDirectory, loadWithCodeCache }
