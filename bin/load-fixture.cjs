// Runs dist/fixture.cjs, the bundle behind samsa/testing. Test runners load it again for each test
// file, so it runs with the code that V8 compiled for earlier files (see docs/decisions/0028).
// Bundlers read this file too. It requires no module of Node, which fails in a bundled ES module.
'use strict'

/**
 * This many test files add the functions that they ran to the cache. The size of the process's
 * bytecode cannot decide that, because it includes the test runner and the application.
 */
const MAX_WRITES = 3

/**
 * Returns the bundle's exports. `imports` has the modules that it needs at once, by name.
 * `optional` names the modules of Node that only its optional features need.
 */
function loadFixture(imports, optional, url) {
  for (const name of optional) imports[name] = builtIn(name)
  return canUseCodeCache() ? loadWithCache(imports) : loadAsModule(imports, url)
}

function canUseCodeCache() {
  const { bun, deno } = process.versions
  // A bundler's `module` has no file name.
  if (bun !== undefined || deno !== undefined || module.filename === undefined) return false
  // A file tracer copies only the files that it sees being required.
  if (!process.getBuiltinModule('node:fs').existsSync(`${module.path}/code-cache.cjs`)) return false
  // Jest and Vitest's vm pools run tests in a context of their own. A script would run outside it,
  // and `toStrictEqual` would reject the fixture's objects.
  return process.getBuiltinModule('node:vm').runInThisContext('Object') === Object
}

function loadWithCache(imports) {
  const own = process.getBuiltinModule('node:module').createRequire(module.filename)
  const { cacheDirectory, loadWithCodeCache } = own('./code-cache.cjs')
  const { exports, keep, closeFiles } = loadWithCodeCache(
    own.resolve('../dist/fixture.cjs'),
    cacheDirectory(),
    (writes = 0) => Math.min(writes + 1, MAX_WRITES),
    (name) => imports[name] ?? own(`../dist/${name}`),
  )
  // A program that clears `require.cache` loads the fixture many times.
  closeFiles()
  // Vitest kills its workers, so the cache cannot be saved on exit.
  exports.stopListeners.add(function keepOnce() {
    exports.stopListeners.delete(keepOnce)
    keep()
  })
  return exports
}

function loadAsModule(imports, url) {
  const chunks = require('../dist/fixture.cjs')
  const loaded = new Map(Object.entries(imports))
  function requireChunk(name) {
    if (!loaded.has(name)) {
      const chunk = { exports: {} }
      chunks[name]?.(chunk, requireChunk, url)
      loaded.set(name, chunk.exports)
    }
    return loaded.get(name)
  }
  return requireChunk('./fixture.js')
}

/**
 * Returns a copy of a module of Node, so that a later mock does not apply, as with `import`. An
 * import would also run the module's getters, and that of `http.WebSocket` loads a large library.
 */
function builtIn(name) {
  const exports = process.getBuiltinModule(name)
  const copy = Object.getOwnPropertyDescriptors(exports)
  return Object.create(null, { ...copy, default: { value: exports } })
}

// Vite's SSR loader runs this file as an ES module. The library then requires it instead.
if (typeof module === 'object') module.exports = { loadFixture }
