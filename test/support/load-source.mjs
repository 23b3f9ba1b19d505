// A loader for `node --import` that lets Node load TypeScript files as native ES modules. The
// alternatives are slower. Vite parses and rewrites each module, which adds five seconds of CPU to
// the first broker test, and tsx names every closure at run time.
import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import module from 'node:module'
import { fileURLToPath } from 'node:url'
import { transformSync, version } from 'esbuild'

/** Transformed files by the hash of their input. Transforming costs more than most test files. */
const CACHE = new URL('../../node_modules/.cache/test-source/', import.meta.url)

module.registerHooks({ load })

function load(url, context, next) {
  if (!url.endsWith('.ts')) return next(url, context)
  const source = transformed(fileURLToPath(url))
  return { format: 'module', source, shortCircuit: true }
}

function transformed(sourcefile) {
  const text = readFileSync(sourcefile, 'utf8')
  const options = {
    loader: 'ts',
    format: 'esm',
    target: 'node26',
    sourcefile,
    sourcemap: 'inline',
    sourcesContent: false,
  }
  const key = createHash('sha256')
    .update(JSON.stringify([version, options]))
    .update(text)
  const file = new URL(key.digest('hex'), CACHE)
  try {
    return readFileSync(file, 'utf8')
  } catch (error) {
    if (error.code !== 'ENOENT') throw error
  }
  const { code } = transformSync(text, options)
  // Renamed into place, so that another worker never reads half a file.
  const temporary = new URL(`${file.href}.${process.pid}`)
  mkdirSync(CACHE, { recursive: true })
  writeFileSync(temporary, code)
  try {
    renameSync(temporary, file)
  } catch (error) {
    // Windows cannot replace the identical file that another worker has just written and is reading.
    if (error.code !== 'EPERM' && error.code !== 'EBUSY') throw error
    rmSync(temporary, { force: true })
  }
  return code
}
