// Loads a CommonJS file with the code that V8 compiled in earlier runs, and keeps that code for the
// next one: docs/decisions/0006. Node's own cache (from 22 on) is written when a program ends, and
// a broker that is killed never does.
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

/** Programs of other versions and checkouts may want theirs too. */
const MOST_FILES = 16
const DIGEST_BYTES = 32
/** Of the number behind the digest: how much the process that kept the code had compiled. */
const COMPILED_BYTES = 8
const HEAD_BYTES = DIGEST_BYTES + COMPILED_BYTES
/** A run that has compiled so much more than the one whose code was kept has seen more of the
 * program, as a first start after kill -9 does: what it kept is worth more. */
const WORTH_KEEPING = 1.05
const OPENING = '(function (exports, require, module, __filename, __dirname) { '
const CLOSING = '\n})'

/**
 * Runs `file` and returns its exports, and `keep`, which writes its compiled code into `directory` unless it
 * came from there and little was added. What goes wrong with the cache is no error: the file is compiled
 * as usual.
 */
function loadWithCodeCache(file, directory, compiledBytes = bytecodeOfProcess) {
  const { size, mtimeMs } = statSync(file)
  // V8 itself checks its version, its flags and the length of the source.
  const name = `${path.basename(file)}-${size}-${Math.round(mtimeMs)}-${process.version}-${process.arch}`
  const kept = path.join(directory, name)
  const found = readIntact(kept)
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
      if (isFromCache && compiled < found.compiled * WORTH_KEEPING) return
      try {
        mkdirSync(directory, { recursive: true, mode: 0o700 })
        replace(kept, sealed(script.createCachedData(), compiled))
        forgetOldest(directory)
      } catch {
        // A read-only home: every start compiles.
      }
    },
  }
}

/** Another process may read or write the same name now. */
function replace(file, bytes) {
  const fresh = `${file}.${process.pid}`
  try {
    writeFileSync(fresh, bytes)
    renameSync(fresh, file)
  } catch (error) {
    // On a full disk each command would leave a part of a file.
    rmSync(fresh, { force: true })
    throw error
  }
}

function bytecodeOfProcess() {
  return getHeapCodeStatistics().bytecode_and_metadata_size
}

/** The file as a function of a module. It is wrapped as bytes: joined as text, V8 would copy its megabytes
 * to the heap. As the bundle is ASCII nothing has to be decoded. */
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
  const whole = bytes.subarray(0, end + bytes.write(CLOSING, end))
  return isAscii(whole) ? whole.latin1Slice() : whole.utf8Slice()
}

/** A SHA-256, and what it is of: V8 does not notice a byte that changed, it runs it. */
function sealed(code, compiled) {
  const bytes = Buffer.allocUnsafe(HEAD_BYTES + code.length)
  bytes.writeDoubleLE(compiled, DIGEST_BYTES)
  code.copy(bytes, HEAD_BYTES)
  digest(bytes.subarray(DIGEST_BYTES)).copy(bytes)
  return bytes
}

function readIntact(file) {
  try {
    const bytes = readFileSync(file)
    const isIntact = digest(bytes.subarray(DIGEST_BYTES)).equals(bytes.subarray(0, DIGEST_BYTES))
    if (!isIntact) return undefined
    return { code: bytes.subarray(HEAD_BYTES), compiled: bytes.readDoubleLE(DIGEST_BYTES) }
  } catch {
    return undefined
  }
}

function digest(code) {
  return createHash('sha256').update(code).digest()
}

function forgetOldest(directory) {
  const files = readdirSync(directory).map((name) => path.join(directory, name))
  const byAge = files.map((file) => ({ file, at: statSync(file).mtimeMs }))
  byAge.sort((left, right) => right.at - left.at)
  for (const { file } of byAge.slice(MOST_FILES)) rmSync(file, { force: true })
}

module.exports = { loadWithCodeCache }
