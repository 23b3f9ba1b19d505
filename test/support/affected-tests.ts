// Selects the test files for `npm run test:changed`.
import { posix } from 'node:path'

/** These tests read the whole tree. */
const ALWAYS = ['test/checkout.test.ts', 'test/docs.test.ts', 'test/tidy.test.ts']
const CONFIG = 'vitest.config.ts'
const TYPE_IMPORT = /^(?:import|export) type (?:\{[^}]*\}|[\w* ]+) from '[^']+'/gm
/** Matches the paths in imports, and those of programs and data that a test loads itself. */
const QUOTED_PATH = /['"`]([\w./-]*[./][\w./-]*)(?=['"`])|from '(samsa)'/g

/**
 * Returns the tests among `files` that import or name a changed file, directly or through other
 * modules. Imports of types do not count. Changed data also selects the tests in its enclosing folders.
 */
export function affectedTests(
  changed: readonly string[],
  files: readonly string[],
  read: (file: string) => string,
): string[] {
  if (changed.length === 0) return []
  const tests = files.filter((file) => /^test\/.*\.test\.ts$/.test(file))
  const users = new Map<string, string[]>()
  for (const file of files.filter((one) => /\.(tsx?|[cm]js)$/.test(one))) {
    for (const target of referencesOf(file, read(file))) {
      if (!users.has(target)) users.set(target, [])
      users.get(target)!.push(file)
    }
  }
  const affected = new Set([...changed, ...changed.flatMap((file) => ownersOfData(file, tests))])
  // The iteration also visits the files that are added during it.
  for (const file of affected) for (const user of users.get(file) ?? []) affected.add(user)
  if (affected.has(CONFIG) || affected.has('package-lock.json')) return tests
  return tests.filter((file) => affected.has(file) || ALWAYS.includes(file))
}

function referencesOf(file: string, text: string): string[] {
  const found = text.replaceAll(TYPE_IMPORT, '').matchAll(QUOTED_PATH)
  return Array.from(found, ([, path, entry]) => path ?? entry!).flatMap((name) => {
    // Lists of tests, as in wine.ts, do not load them.
    if (name.endsWith('.test.ts')) return []
    // Only the setup files and the loader affect every test, but the configuration names many more.
    if (file === CONFIG) return name.startsWith('test/support/') ? [name] : []
    const beside = posix.join(file, '..', name).replace(/\/$/, '')
    if (!file.startsWith('test/')) return [beside]
    return [beside, /^samsa(\/|$)/.test(name) ? sourceOfEntry(name) : posix.join(name, '.')]
  })
}

/** Resolves an import of the package, as the aliases in vitest.config.ts do. */
function sourceOfEntry(name: string): string {
  const [, entry, file = 'index'] = name.split('/')
  if (entry === undefined) return 'src/index.ts'
  const parent = { streams: 'src/addons/', testing: 'src/' }[entry] ?? ''
  return `${parent}${entry}/${file}.ts`
}

/** Tests compute the paths of data files, so this returns a data file's folders and their tests. */
function ownersOfData(file: string, tests: readonly string[]): string[] {
  if (/\.tsx?$/.test(file)) return []
  const owners: string[] = []
  for (let folder = posix.dirname(file); folder.includes('/'); folder = posix.dirname(folder)) {
    const mirror = folder.replace(/^src\//, 'test/')
    owners.push(folder, ...tests.filter((test) => posix.dirname(test) === mirror))
  }
  return owners
}
