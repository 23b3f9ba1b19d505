// The rules of the source as a test over the source: layers, cycles, sizes, banned calls and names,
// mirrored API files, living files, a whole lock. The layer table stands here and nowhere else.
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { describe, expect, test } from 'vitest'
import { listFiles, readSource, root, type SourceFile } from './support/source-tree.ts'
import { BOUNDED_SPREADS, countSpreadCalls } from './support/spreads.ts'

/** The top-level order: a file imports only from its own line and from earlier lines. */
const ORDER = [
  /^(base|protocol|storage)\//,
  /^src\/(config|net|security|telemetry)\//,
  /^src\/client\//,
  /^src\/(broker\/|index\.ts$)/,
  /^src\/simulation\//,
  /^src\/addons\//,
  /^src\/testing\//,
  /^src\/cli\//,
]

/** What a folder may import from, besides itself. The longest matching prefix counts. */
const LAYERS: Record<string, readonly string[]> = {
  base: [],
  protocol: ['base'],
  storage: ['base', 'protocol'],
  'src/net': ['base', 'protocol', 'storage'],
  'src/net/link.ts': ['base', 'protocol', 'src/net'],
  'src/broker/raft': ['base', 'protocol', 'storage', 'src/net/link.ts'],
  'src/broker/machine': ['base', 'protocol', 'storage'],
  'src/config': ['base', 'protocol', 'storage'],
  'src/telemetry': ['base', 'protocol', 'storage', 'src/net'],
  'src/security': ['base', 'protocol', 'storage', 'src/net', 'src/config', 'src/net/rest/call.ts'],
  'src/broker/controller': ['LOW'],
  'src/broker/coordinator': ['LOW', 'src/broker/controller'],
  'src/broker/quotas': ['LOW', 'src/broker/controller'],
  'src/broker/partition': ['LOW', 'src/broker/controller', 'src/broker/quotas'],
  'src/broker/share': ['LOW', 'src/broker/controller', 'src/broker/partition'],
  'src/broker/handlers': [
    'LOW',
    'src/broker/controller',
    'src/broker/coordinator',
    'src/broker/partition',
    'src/broker/quotas',
    'src/broker/share',
  ],
  'src/broker/assembly': [
    'LOW',
    'src/security',
    'src/broker/controller',
    'src/broker/coordinator',
    'src/broker/partition',
    'src/broker/quotas',
    'src/broker/share',
    'src/broker/handlers',
  ],
  'src/broker/broker.ts': [
    'LOW',
    'src/broker/assembly',
    'src/broker/controller',
    'src/broker/coordinator',
    'src/broker/partition',
    'src/broker/share',
    'src/broker/handlers',
  ],
  'src/broker/local-broker.ts': [
    'base',
    'storage',
    'src/net',
    'src/broker/assembly',
    'src/broker/broker.ts',
  ],
  'src/client': ['base', 'protocol', 'src/net'],
  'src/addons/registry': [
    'base',
    'protocol',
    'src/net',
    'src/client',
    'src/net/rest',
    'src/telemetry',
  ],
  'src/addons/registry/formats': ['base'],
  'src/addons/registry/serde': ['base', 'src/net', 'src/net/rest', 'src/addons/registry/formats'],
  'src/addons/streams': [
    'base',
    'protocol',
    'storage',
    'src/net',
    'src/client',
    'src/security',
    'src/addons/registry/bundled-formats.ts',
  ],
  'src/addons/mqtt': ['base', 'protocol', 'src/net', 'src/client'],
  'src/addons/mirror': [
    'base',
    'protocol',
    'storage',
    'src/net',
    'src/client',
    'src/config',
    'src/telemetry',
    'src/broker/assembly/mirror-target.ts',
  ],
  'src/net/rest': ['base', 'src/net'],
  'src/addons/rest-proxy': [
    'base',
    'protocol',
    'src/net',
    'src/client',
    'src/net/rest',
    'src/addons/registry',
    'src/telemetry',
  ],
  'src/addons/console': [
    'base',
    'protocol',
    'storage',
    'src/net',
    'src/client',
    'src/config',
    'src/addons/registry/serde',
    'src/security',
    'src/telemetry',
  ],
  'src/addons/ui': [],
  'src/addons/console/page': [
    'base/exact-json.ts',
    'protocol/acls.ts',
    'src/addons/ui',
    'src/addons/console',
  ],
  'src/simulation': [
    'LOW',
    'src/broker/broker.ts',
    'src/client',
    'src/broker/coordinator/partition-for.ts',
    'src/broker/controller',
    'src/broker/partition',
  ],
  'src/addons/lab': [
    'LOW',
    'src/simulation',
    'src/broker/broker.ts',
    'src/client',
    'src/broker/coordinator/partition-for.ts',
    'src/broker/controller',
    'src/broker/partition',
    'src/addons/streams',
  ],
  'src/addons/lab/page': ['src/simulation', 'src/addons/ui', 'src/addons/lab'],
  'src/testing': ['base', 'protocol', 'storage', 'src'],
  'src/cli': ['base', 'protocol', 'storage', 'src'],
  'src/index.ts': ['base', 'protocol', 'storage', 'src'],
}
const LOW = [
  'base',
  'protocol',
  'storage',
  'src/net',
  'src/broker/raft',
  'src/broker/machine',
  'src/config',
]

/**
 * The files of src/broker that others may import. A list and no index file, which would pull the
 * whole broker into the package's types.
 */
const OPEN_TO_OTHERS = [
  'assembly/budgets.ts',
  'assembly/inspect-directory.ts',
  'assembly/listener-security.ts',
  'assembly/mirror-target.ts',
  'assembly/node-report.ts',
  'assembly/running.ts',
  'assembly/stored-layers.ts',
  'broker.ts',
  'controller/access.ts',
  'controller/active-controller.ts',
  'controller/authorizer.ts',
  'controller/calls.ts',
  'controller/envelope.ts',
  'controller/features.ts',
  'controller/format.ts',
  'controller/image.ts',
  'controller/placement.ts',
  'controller/releases.ts',
  'coordinator/partition-for.ts',
  'handlers/ask-controller.ts',
  'handlers/interceptor.ts',
  'local-broker.ts',
  'partition/partition.ts',
  'partition/rounds.ts',
  'raft/control-records.ts',
  'raft/quorum-state.ts',
  'raft/quorum.ts',
  'raft/raft-client.ts',
  'raft/snapshot.ts',
  'raft/voter-history.ts',
  'share/share-sessions.ts',
  'share/start-offset.ts',
]

/** The only files that may touch the process's files, network, time and chance. */
const SEAMS: Record<string, RegExp> = {
  'base/accelerator.ts': /process\.env/,
  'base/clock.ts': /performance|setTimeout|clearTimeout|setImmediate/,
  'base/random.ts': /node:crypto/,
  'storage/fs/kernel-lock.ts': /node:(fs|child_process)/,
  'storage/fs/node-fs.ts': /node:(fs|net)/,
  'storage/fs/node-lock.ts': /node:(fs|net)/,
  'src/addons/console/start-search.ts': /node:worker_threads/,
  'src/addons/console/search-thread.ts': /node:worker_threads/,
  'src/addons/registry/examiner-thread.ts': /node:worker_threads/,
  'src/net/tcp-network.ts': /node:(net|dns)/,
  'src/net/tcp-socket.ts': /node:net/,
  'src/net/scratch-socket.ts': /node:net/,
  'src/testing/remote.ts': /process\.env/,
  'src/net/tls-context.ts': /node:tls/,
  'src/net/tls-network.ts': /node:(tls|net)/,
  'src/net/tls-server.ts': /node:(tls|net)/,
  'src/net/tls-socket.ts': /node:net/,
}

/** Runs in a browser, which has no seams: the simulated machine ends at the server. */
const OF_A_PAGE = /(^|\/)(page|worker)\//

/** Hot-path files over a limit, each with its reason (ten at most). */
const LONG_FILES: Record<string, string> = {}
const LONG_FUNCTIONS: Record<string, string> = {}

/** Tables: data and nothing else. */
const TABLES = [/^protocol\/errors\.ts$/, /^src\/config\/keys\//, /^protocol\/(api|state)\//]

const files = listFiles()
const sources = files
  .filter((name) => /^(base|protocol|storage|src)\/.*(?<!\.d)\.tsx?$/.test(name))
  .map((name) => readSource(name))
const tests = files
  .filter((name) => /^(test|bench)\/.*\.ts$/.test(name))
  .map((name) => readSource(name))

describe('layers', () => {
  test('every file belongs to a top-level folder, and imports from no later one', () => {
    const rank = (name: string): number => ORDER.findIndex((line) => line.test(name))
    const wrong = sources.flatMap((file) =>
      rank(file.path) === -1
        ? [file.path]
        : file.imports
            .filter((to) => rank(to) > rank(file.path))
            .map((to) => `${file.path} -> ${to}`),
    )
    expect(wrong).toEqual([])
  })

  test('a file imports only from its own folder and the layers below it', () => {
    const wrong = sources.flatMap((file) =>
      file.imports
        .filter((target) => !mayImport(file.path, target))
        .map((to) => `${file.path} -> ${to}`),
    )
    expect(wrong).toEqual([])
  })

  test('others import the listed files of the broker, each of them, and no more', () => {
    const used = sources
      .filter((file) => !file.path.startsWith('src/broker/'))
      .flatMap((file) => file.imports.filter((target) => target.startsWith('src/broker/')))
      .map((target) => target.slice('src/broker/'.length))
    expect([...new Set(used)].toSorted()).toEqual(OPEN_TO_OTHERS)
  })

  test('no file imports itself over others; below src/ types count too', () => {
    const importsOf = (file: SourceFile): readonly string[] =>
      file.path.startsWith('src/') ? file.valueImports : file.imports
    expect(cycles(new Map(sources.map((file) => [file.path, importsOf(file)])))).toEqual([])
  })

  test('the folders of storage/ import each other in one direction, types included', () => {
    const folders = new Map<string, string[]>()
    for (const file of sources.filter(({ path: name }) => name.startsWith('storage/'))) {
      const folder = path.dirname(file.path)
      const others = file.imports.map((name) => path.dirname(name)).filter((to) => to !== folder)
      folders.set(folder, [...(folders.get(folder) ?? []), ...others])
    }
    expect(cycles(folders)).toEqual([])
  })

  test('every source file is reached from an entry point, a script or a test', () => {
    const reached = reachable(
      [...sources, ...tests],
      [
        'src/index.ts',
        'src/cli/main.ts',
        'src/addons/console/page/main.tsx',
        'src/addons/lab/page/main.tsx',
        'src/addons/lab/worker/worker.ts',
        // Take the place of Node's modules there (scripts/pages.mjs).
        ...files.filter((name) => name.startsWith('src/addons/lab/worker/node/')),
        'src/addons/streams/index.ts',
        'src/testing/index.ts',
        'src/testing/jest.ts',
        'src/testing/node.ts',
        'src/testing/remote.ts',
        'src/testing/vitest.ts',
        'protocol/index.ts',
        'storage/index.ts',
        ...tests.map((file) => file.path),
      ],
    )
    expect(sources.map((file) => file.path).filter((name) => !reached.has(name))).toEqual([])
  })
})

describe('the four seams', () => {
  test('a broker reaches the machine only through the seams that it is given', () => {
    const values = sources.map((file) => ({ ...file, imports: file.valueImports }))
    const reached = reachable(values, ['src/broker/broker.ts'])
    // Both hold the process's own clock and chance beside the interface; nothing here calls them.
    const declared = new Set(['base/clock.ts', 'base/random.ts', 'base/accelerator.ts'])
    const found = Object.keys(SEAMS).filter((name) => reached.has(name) && !declared.has(name))
    expect(found).toEqual([])
  })

  const banned: [RegExp, string][] = [
    [/from 'node:(fs|net|tls|dns|dgram|worker_threads|child_process)(\/\w+)?'/, 'files or network'],
    [/\bDate\b(?!\w)/, 'Date'],
    [/\bperformance\./, 'performance'],
    [/\bprocess\.(hrtime|env|on|once|nextTick)\b/, 'process'],
    [/\b(setTimeout|setInterval|setImmediate|queueMicrotask)\(/, 'timers'],
    [/\bMath\.random\b/, 'Math.random'],
    [/\bcrypto\.(random|getRandom)/, 'crypto.random'],
    [/\bconsole\./, 'console'],
  ]
  test('nothing outside a seam touches files, network, time or chance', () => {
    const wrong = sources
      .filter((file) => SEAMS[file.path] === undefined && !file.path.startsWith('src/cli/'))
      .filter((file) => !OF_A_PAGE.test(file.path))
      .flatMap((file) =>
        banned
          .filter(([pattern, what]) =>
            pattern.test(what === 'files or network' ? file.text : file.code),
          )
          .map(([, what]) => `${file.path}: ${what}`),
      )
    expect(wrong).toEqual([])
  })

  test('every seam listed here exists and still needs its exception', () => {
    for (const [name, needs] of Object.entries(SEAMS)) {
      const file = sources.find((source) => source.path === name)
      if (file !== undefined) expect(file.text).toMatch(needs)
    }
  })
})

describe("Jest's sandbox", () => {
  /** These files test for the Maps that our own JSON parser creates, in their own realm. */
  const parsedJson = /^src\/addons\/(registry\/(formats|serde)|rest-proxy)\//
  const errors = '(?:Aggregate|Eval|Range|Reference|Syntax|Type|URI)?Error'
  const bytes = '\\w*Array|\\w*Buffer|DataView'
  const builtIn = new RegExp(
    `\\binstanceof (${errors}|${bytes}|Promise|Map|Set|Date|RegExp|Object|Function)\\b`,
    'g',
  )

  test('built-in types are checked with base/built-in-types.ts, not with instanceof', () => {
    const wrong = sources
      .filter((file) => file.path !== 'base/built-in-types.ts' && !OF_A_PAGE.test(file.path))
      .flatMap((file) =>
        [...file.code.matchAll(builtIn)]
          .filter(([, type]) => type !== 'Map' || !parsedJson.test(file.path))
          .map(([check]) => `${file.path}: ${check}`),
      )
    expect(wrong).toEqual([])
  })
})

describe('sizes', () => {
  test('files have at most 800 lines', () => {
    const wrong = [...sources.filter((file) => !isTable(file.path)), ...tests]
      .filter((file) => !LONG_FILES[file.path] && lineCount(file.text) > 800)
      .map((file) => `${file.path}: ${lineCount(file.text)}`)
    expect(wrong).toEqual([])
  })

  test('lines have at most 100 columns, but for a string that cannot be broken', () => {
    const wrong = sources
      .filter((file) => !isTable(file.path))
      .flatMap((file) =>
        file.text
          .split('\n')
          .flatMap((line, i) =>
            line.length > 100 && !/^\s*(import|.*['`]).*['`)]/.test(line)
              ? [`${file.path}:${i + 1}`]
              : [],
          ),
      )
    expect(wrong).toEqual([])
  })

  test('functions have at most 70 lines and four positional parameters', () => {
    const wrong = sources
      .filter((file) => !isTable(file.path))
      .flatMap((file) => longFunctions(file))
    expect(wrong).toEqual([])
  })

  test('the lists of exceptions are short and alive', () => {
    const listed = [...Object.keys(LONG_FILES), ...Object.keys(LONG_FUNCTIONS)]
    expect(listed.length).toBeLessThanOrEqual(10)
    for (const key of listed) expect(files).toContain(key.split(':')[0])
  })
})

describe('spreads', () => {
  test('no array of unbounded length is spread into a built-in call: use base/arrays.ts', () => {
    const wrong = sources
      .filter((file) => countSpreadCalls(file.code) > (BOUNDED_SPREADS[file.path] ?? 0))
      .map((file) => file.path)
    expect(wrong).toEqual([])
  })
})

describe('names', () => {
  test('no file or declared name uses a word that says nothing', () => {
    const words = /(Helper|Utils|Util|Impl)\b/
    const declared = /\b(?:class|interface|type|const|let|function)\s+([A-Za-z_$][\w$]*)/g
    const wrong = sources
      .filter((file) => !file.path.startsWith('protocol/'))
      .flatMap((file) =>
        [...file.code.matchAll(declared)]
          .map((match) => match[1]!)
          .filter((name) => words.test(name))
          .map((name) => `${file.path}: ${name}`),
      )
    expect(wrong).toEqual([])
  })

  test('files are kebab-case nouns, and none is called after a layer', () => {
    const wrong = sources
      .map((file) => file.path)
      .filter(
        (name) =>
          !/^([a-z0-9-]+\/)*[a-z0-9-]+\.tsx?$/.test(name) ||
          /\/(types|constants|helpers|utils|util|common|misc)\.ts$/.test(name),
      )
    expect(wrong).toEqual([])
  })

  test('every source file opens with a comment that says what it owns', () => {
    const silent = sources.filter((file) => !/^(\/\/|\/\*)/.test(file.text) && !isTable(file.path))
    expect(silent.map((file) => file.path)).toEqual([])
  })

  test('no escape from the type checker, and no unfinished work', () => {
    const patterns: [RegExp, string][] = [
      [/\bas any\b|: any\b|<any>/, 'any'],
      [/@ts-(ignore|expect-error|nocheck)/, 'ts-ignore'],
      [/\b(TODO|FIXME|XXX)\b/, 'unfinished'],
      [/\bexport default\b/, 'default export'],
      [/\b(enum|namespace)\s+[A-Z]\w*\s*\{/, 'enum or namespace'],
      [/\bnew Function\b/, 'new Function'],
    ]
    const wrong = sources.flatMap((file) =>
      patterns
        .filter(([, what]) => what !== 'new Function' || file.path !== 'protocol/schema/compile.ts')
        // Its enums are Protobuf's, in a text.
        .filter(([, what]) => !what.startsWith('enum') || !file.path.endsWith('/well-known.ts'))
        .filter(([pattern, what]) =>
          pattern.test(/unfinished|ts-ignore/.test(what) ? file.text : file.code),
        )
        .map(([, what]) => `${file.path}: ${what}`),
    )
    expect(wrong).toEqual([])
  })
})

describe('the protocol table', () => {
  test('every handler has the schema of the same name, and is registered once', () => {
    const handlers = numbered('src/broker/handlers')
    const schemas = numbered('protocol/api')
    expect(handlers.filter((name) => !schemas.includes(name))).toEqual([])
    const index = readFileSync(path.join(root, 'src/broker/handlers/index.ts'), 'utf8')
    const missing = handlers.filter((name) => index.split(`'./${name}.ts'`).length !== 2)
    expect(missing).toEqual([])
  })
})

describe('the package', () => {
  test('the lock names no registry and holds every optional platform package', () => {
    const lock = JSON.parse(readFileSync(path.join(root, 'package-lock.json'), 'utf8')) as {
      packages: Record<string, { resolved?: string; optionalDependencies?: Record<string, string> }>
    }
    const missing: string[] = []
    for (const [where, entry] of Object.entries(lock.packages)) {
      expect(entry.resolved ?? '').not.toMatch(/^http/)
      for (const name of Object.keys(entry.optionalDependencies ?? {})) {
        const nested = `${where}/node_modules/${name}`
        if (!lock.packages[`node_modules/${name}`] && !lock.packages[nested])
          missing.push(`${where}: ${name}`)
      }
    }
    expect(missing).toEqual([])
  })

  test('links in the documents lead to files, those of the package into the package', () => {
    const manifest = readFileSync(path.join(root, 'package.json'), 'utf8')
    const { files: parts } = JSON.parse(manifest) as { files: string[] }
    const isPacked = (name: string): boolean =>
      parts.some((part) => name === part || name.startsWith(`${part}/`))
    const broken = files
      .filter((name) => name.endsWith('.md'))
      .flatMap((name) => {
        const text = readFileSync(path.join(root, name), 'utf8')
        return [...text.matchAll(/\]\((?!https?:|mailto:|#)([^)#\s]+)/g)]
          .map((match) => path.posix.join(path.dirname(name), match[1]!).replace(/\/$/, ''))
          .filter((to) => !existsSync(path.join(root, to)) || (isPacked(name) && !isPacked(to)))
          .map((target) => `${name} -> ${target}`)
      })
    expect(broken).toEqual([])
  })
})

function mayImport(from: string, to: string): boolean {
  if (!/^(base|protocol|storage|src)\//.test(to)) return true
  const layer = prefixOf(from)
  if (layer === undefined) return false
  const allowed = LAYERS[layer]!.flatMap((name) =>
    name === 'LOW' ? [...LOW, 'src/telemetry'] : [name],
  )
  return [layer, ...allowed].some((prefix) => to === prefix || to.startsWith(`${prefix}/`))
}

function prefixOf(name: string): string | undefined {
  const prefixes = Object.keys(LAYERS).filter((p) => name === p || name.startsWith(`${p}/`))
  return prefixes.toSorted((a, b) => b.length - a.length)[0]
}

/** Circles in a graph of imports, each as the way around it. */
function cycles(imports: ReadonlyMap<string, readonly string[]>): string[] {
  const done = new Set<string>()
  const found: string[] = []
  const visit = (name: string, trail: readonly string[]): void => {
    if (trail.includes(name)) found.push([...trail.slice(trail.indexOf(name)), name].join(' -> '))
    if (done.has(name) || trail.includes(name)) return
    for (const next of imports.get(name) ?? []) if (imports.has(next)) visit(next, [...trail, name])
    done.add(name)
  }
  for (const name of imports.keys()) visit(name, [])
  return found
}

function reachable(all: readonly SourceFile[], entries: readonly string[]): Set<string> {
  const byPath = new Map(all.map((file) => [file.path, file]))
  const reached = new Set<string>()
  const queue = [...entries]
  for (let name = queue.pop(); name !== undefined; name = queue.pop()) {
    if (reached.has(name)) continue
    reached.add(name)
    queue.push(...(byPath.get(name)?.imports ?? []))
  }
  return reached
}

/** Functions and methods by their indentation: from the line that opens one to the closing brace.
 * */
function longFunctions(file: SourceFile): string[] {
  const lines = file.code.split('\n')
  const opens =
    /^(\s*)(?:export )?(?:async )?(?:function\*? (\w+)|(?:static |override )?(#?\w+))\s*(?:<[^(]*>)?\(/
  const found: string[] = []
  for (const [i, line] of lines.entries()) {
    const match = opens.exec(line)
    if (match === null || /^\s*(if|for|while|switch|return|catch|super|await|expect)\b/.test(line))
      continue
    const name = match[2] ?? match[3]!
    const indent = match[1]!
    const body = lines.findIndex(
      (other, j) => j >= i && new RegExp(`^${indent}\\S.*\\{$|^${indent}\\}.*\\{$`).test(other),
    )
    if (body === -1 || body - i > 12) continue
    const end = lines.findIndex((other, j) => j > body && other.startsWith(`${indent}}`))
    const key = `${file.path}:${name}`
    if (end - i + 1 > 70 && !LONG_FUNCTIONS[key]) found.push(`${key}: ${end - i + 1} lines`)
    const parameters = parameterCount(lines.slice(i, body + 1).join('\n'))
    // The file seam has the shape of read(2) and write(2).
    if (parameters > 4 && !LONG_FUNCTIONS[key] && !/-fs\.ts:/.test(key)) {
      found.push(`${key}: ${parameters} parameters`)
    }
  }
  return found
}

function parameterCount(head: string): number {
  const open = head.indexOf('(')
  let depth = 0
  let commas = 0
  let last = ''
  for (let i = open; i < head.length; i++) {
    const char = head[i]!
    if (char === '=' && head[i + 1] === '>') {
      i++
      continue
    }
    if ('([{<'.includes(char)) depth++
    if (')]}>'.includes(char)) depth--
    if (depth === 0) break
    if (depth === 1 && char === ',') commas++
    if (!/\s/.test(char)) last = char
  }
  return commas + (last === ',' || last === '(' ? 0 : 1)
}

function numbered(folder: string): string[] {
  return files
    .filter((name) => name.startsWith(`${folder}/`) && /\/\d\d-[^/]+\.ts$/.test(name))
    .map((name) => path.basename(name, '.ts'))
}

function lineCount(text: string): number {
  return text.split('\n').length - 1
}

function isTable(name: string): boolean {
  return TABLES.some((pattern) => pattern.test(name))
}
