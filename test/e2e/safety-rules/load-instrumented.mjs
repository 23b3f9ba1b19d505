// A loader for `node --import` that substitutes the instrumented copies in MUTATION_SOURCES for
// their source files. It must come after test/support/load-source.mjs, which compiles them.
import { existsSync } from 'node:fs'
import module from 'node:module'
import path from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

module.registerHooks({ load })

function load(url, context, next) {
  if (!url.endsWith('.ts')) return next(url, context)
  const copy = path.join(process.env.MUTATION_SOURCES, path.relative('.', fileURLToPath(url)))
  return next(existsSync(copy) ? pathToFileURL(copy).href : url, context)
}
