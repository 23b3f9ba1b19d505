// Loads a CommonJS file with the code that V8 compiled in earlier runs, and saves the compiled code
// for the next run (see docs/decisions/0006). Node 22 and later have their own compile cache, but
// it is written only on exit, so a broker that is killed would never write it.
'use strict'
const { isAscii } = require('node:buffer')
const { createHash } = require('node:crypto')
const {
  closeSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} = require('node:fs')
const { createRequire } = require('node:module')
const path = require('node:path')
const { getHeapCodeStatistics } = require('node:v8')
const vm = require('node:vm')

/** Several files are kept because other Samsa versions and checkouts share the directory. */
const MAX_FILES = 16
const DIGEST_BYTES = 32
/** Size of the field after the digest, which records how much bytecode the writer had compiled. */
const COMPILED_BYTES = 8
const HEADER_BYTES = DIGEST_BYTES + COMPILED_BYTES
/**
 * The cache is rewritten if this run compiled this many times as much bytecode as the run that
 * wrote it. Such a run executed more of the program, as the first start after kill -9 does.
 */
const REWRITE_RATIO = 1.05
const OPENING = '(function (exports, require, module, __filename, __dirname) { '
const CLOSING = '\n})'

/**
 * Runs `file` and returns its exports and a `keep` function. `keep` saves the compiled code in
 * `directory`, unless the code came from the cache and little more was compiled. Cache errors are
 * ignored, and the file is then compiled as usual.
 */
function loadWithCodeCache(file, directory, compiledBytes = bytecodeOfProcess) {
  const { size, mtimeMs } = statSync(file)
  // V8 also checks its own version, its flags and the source length before it uses cached code.
  const name = `${path.basename(file)}-${size}-${Math.round(mtimeMs)}-${process.version}-${process.arch}`
  const cacheFile = path.join(directory, name)
  const found = readIntact(cacheFile)
  const script = new vm.Script(wrappedText(file, size), {
    filename: file,
    cachedData: found?.code,
    importModuleDynamically: vm.constants.USE_MAIN_CONTEXT_DEFAULT_LOADER,
  })
  const program = { exports: {} }
  const run = script.runInThisContext()
  run(program.exports, createRequire(file), program, file, path.dirname(file))
  // Deno reports `cachedDataRejected: false` even if it was given no cached data.
  const isFromCache = found !== undefined && script.cachedDataRejected === false
  return {
    exports: program.exports,
    isFromCache,
    keep() {
      const compiled = compiledBytes()
      // Bun has no V8 and reports 0. Its cached data covers the whole file, and slows every command.
      if (compiled === 0) return
      if (isFromCache && compiled < found.compiled * REWRITE_RATIO) return
      try {
        mkdirSync(directory, { recursive: true, mode: 0o700 })
        replace(cacheFile, withDigest(script.createCachedData(), compiled))
        evictOldest(directory)
      } catch {
        // The home directory may be read-only. Every start then compiles the file again.
      }
    },
  }
}

/** Replaces the file atomically, because another process may be reading or writing it. */
function replace(file, bytes) {
  const temporary = `${file}.${process.pid}`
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

/**
 * Returns the file's source inside a CommonJS wrapper function. The wrapper is added as bytes,
 * because string concatenation would make V8 copy megabytes of source to the heap. The bundle is
 * ASCII, so it needs no decoding.
 */
function wrappedText(file, size) {
  const bytes = Buffer.allocUnsafe(OPENING.length + size + CLOSING.length)
  let end = bytes.write(OPENING)
  const descriptor = openSync(file, 'r')
  try {
    for (let got = 1; got > 0; end += got) {
      got = readSync(descriptor, bytes, end, OPENING.length + size - end, null)
    }
  } finally {
    closeSync(descriptor)
  }
  const source = bytes.subarray(0, end + bytes.write(CLOSING, end))
  return isAscii(source) ? source.latin1Slice() : source.utf8Slice()
}

/** Prefixes the data with its SHA-256, because V8 runs corrupted cached code without noticing. */
function withDigest(code, compiled) {
  const bytes = Buffer.allocUnsafe(HEADER_BYTES + code.length)
  bytes.writeDoubleLE(compiled, DIGEST_BYTES)
  code.copy(bytes, HEADER_BYTES)
  digest(bytes.subarray(DIGEST_BYTES)).copy(bytes)
  return bytes
}

function readIntact(file) {
  try {
    const bytes = readFileSync(file)
    const isIntact = digest(bytes.subarray(DIGEST_BYTES)).equals(bytes.subarray(0, DIGEST_BYTES))
    if (!isIntact) return undefined
    return { code: bytes.subarray(HEADER_BYTES), compiled: bytes.readDoubleLE(DIGEST_BYTES) }
  } catch {
    return undefined
  }
}

function digest(code) {
  return createHash('sha256').update(code).digest()
}

function evictOldest(directory) {
  const files = readdirSync(directory).map((name) => path.join(directory, name))
  const byAge = files.map((file) => ({ file, at: statSync(file).mtimeMs }))
  byAge.sort((left, right) => right.at - left.at)
  for (const { file } of byAge.slice(MAX_FILES)) rmSync(file, { force: true })
}

module.exports = { loadWithCodeCache }
