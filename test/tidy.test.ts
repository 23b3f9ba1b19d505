// Structural rules that the linter cannot check: layers, import cycles, unreachable files, names,
// the handler table and the lock file. support/layers.ts has the tables of allowed imports, and
// .oxlintrc.json has the size limits and banned APIs.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { describe, expect, test } from 'vitest'
import {
  BROKER_ENTRY_POINTS,
  COMMAND_IMPORTS,
  LAYERS,
  LOW,
  ORDER,
  TESTING_ORDER,
} from './support/layers.ts'
import { listFiles, readSource, root, type SourceFile } from './support/source-tree.ts'
import { BOUNDED_SPREADS, countSpreadCalls } from './support/spreads.ts'

const MAX_FILES_IN_CYCLE = 10

/** Matches files that run in a browser, where the injected interfaces do not exist. */
const BROWSER_FILE = /(^|\/)(page|worker)\//

/** Files that contain only data. */
const TABLES = [/^protocol\/errors\.ts$/, /^src\/config\/keys\//, /^protocol\/(api|state)\//]

const files = listFiles()
const sources = files
  .filter((name) => /^(base|protocol|storage|src)\/.*(?<!\.d)\.tsx?$/.test(name))
  .map((name) => readSource(name))
const tests = files
  .filter((name) => /^(test|bench)\/.*\.ts$/.test(name))
  .map((name) => readSource(name))

describe('layers', () => {
  test('every file belongs to a top-level layer and imports from no higher layer', () => {
    const rank = (name: string): number => ORDER.findIndex((line) => line.test(name))
    expect(orderViolations(sources, rank)).toEqual([])
  })

  test('a file imports only from its own folder and the layers below it', () => {
    const violations = sources.flatMap((file) =>
      file.imports
        .filter((target) => !mayImport(file.path, target))
        .map((to) => `${file.path} -> ${to}`),
    )
    expect(violations).toEqual([])
  })

  test('other folders import exactly the listed broker files', () => {
    const used = sources
      .filter((file) => !file.path.startsWith('src/broker/'))
      .flatMap((file) => file.imports.filter((target) => target.startsWith('src/broker/')))
      .map((target) => target.slice('src/broker/'.length))
    expect([...new Set(used)].toSorted()).toEqual(BROKER_ENTRY_POINTS)
  })

  test('there are no import cycles, including type imports outside src/', () => {
    const importsOf = (file: SourceFile): readonly string[] =>
      file.path.startsWith('src/') ? file.valueImports : file.imports
    expect(findCycles(new Map(sources.map((file) => [file.path, importsOf(file)])))).toEqual([])
  })

  test.each(['storage/', 'src/cli/'])(
    'the folders of %s have no import cycles, even of types',
    (top) => {
      expect(findCycles(folderImports(top))).toEqual([])
    },
  )

  test('outside the streams DSL, no import cycle has more than ten files, with types counted', () => {
    const large = cyclicGroups(sources).filter(
      (group) =>
        group.length > MAX_FILES_IN_CYCLE &&
        group.some((name) => !name.startsWith('src/addons/streams/dsl/')),
    )
    expect(large).toEqual([])
  })

  test('every folder of src/testing is a layer and imports from no higher one, even types', () => {
    const rank = (name: string): number =>
      /^src\/testing\/(?!kafka\.ts)[^/]+$/.test(name)
        ? TESTING_ORDER.length
        : TESTING_ORDER.findLastIndex((layer) => name.startsWith(`src/testing/${layer}`))
    const own = sources.filter((file) => file.path.startsWith('src/testing/'))
    expect(orderViolations(own, rank)).toEqual([])
  })

  test('the command line has its shared code below the commands', () => {
    const upward = [...folderImports('src/cli/')].flatMap(([from, targets]) =>
      targets
        .filter((to) => from !== '.' && !/^(process|shared)$/.test(to))
        .map((to) => `${from} -> ${to}`),
    )
    expect(upward.toSorted()).toEqual(COMMAND_IMPORTS)
  })

  test('the MQTT bridge and the MQTT port do not import each other', () => {
    const imports = folderImports('src/addons/mqtt/')
    for (const product of ['bridge', 'port'])
      expect(imports.get(product)!.toSorted()).toEqual(['.', 'protocol'])
  })

  test('only the numbered handlers and their index are at the top of their folder', () => {
    const others = files.filter((name) => /^src\/broker\/handlers\/\D[^/]*$/.test(name))
    expect(others).toEqual(['src/broker/handlers/index.ts'])
  })

  test('only the entry points and kafka.ts are at the top of src/testing', () => {
    const top = files.filter((name) => path.posix.dirname(name) === 'src/testing')
    const names = top.map((name) => path.basename(name, '.ts')).toSorted()
    expect(names).toEqual(['index', 'jest', 'kafka', 'node', 'remote', 'vitest'])
  })

  test('every source file is reachable from an entry point of the product', () => {
    const reached = reachable(sources, [
      'src/index.ts',
      'src/cli/main.ts',
      'src/addons/console/page/main.tsx',
      'src/addons/lab/page/main.tsx',
      'src/addons/lab/worker/worker.ts',
      'src/addons/trace/page/main.tsx',
      // These replace Node's modules in the lab's worker (see scripts/pages.mjs).
      ...files.filter((name) => name.startsWith('src/addons/lab/worker/node/')),
      'src/addons/streams/index.ts',
      'src/testing/index.ts',
      'src/testing/jest.ts',
      'src/testing/node.ts',
      'src/testing/remote.ts',
      'src/testing/vitest.ts',
      'protocol/index.ts',
      'storage/index.ts',
    ])
    expect(sources.map((file) => file.path).filter((name) => !reached.has(name))).toEqual([])
  })
})

describe('the fixture hooks', () => {
  const matching = (folder: RegExp, pattern: RegExp): string[] =>
    sources
      .filter((file) => folder.test(file.path) && pattern.test(file.text))
      .map((file) => file.path)

  test("the fixture reaches the broker's components only through FixtureControls", () => {
    const wider = /\bBrokerInternals\b|\/dispatch\/(node|dispatch)\.ts'/
    expect(matching(/^src\/(testing|grader|docker-api)\//, wider)).toEqual([
      // It only passes a callback of `samsa start` on to the broker.
      'src/testing/brokers/environment.ts',
    ])
  })

  test('neither the wiring nor the fixture assigns to a component after its construction', () => {
    const patch = /\b(node|parts|controls|broker)(\.\w+){2,} (\?\?)?= /
    expect(matching(/^src\/(testing\/|broker\/(broker\.ts|assembly\/))/, patch)).toEqual([])
  })

  test('every hook has a comment for its reason', () => {
    const { text } = readSource('src/broker/lifecycle/fixture-hooks.ts')
    expect(text.match(/(?<!\*\/)\n +(readonly \w+|\w+\()/g)).toBeNull()
  })

  test('an intercepted request is narrowed by its apiName, not cast to the type of an API', () => {
    const cast = /\brequest as (Partial<\s*)?RequestOf</
    expect(matching(/^src\/(testing|grader)\//, cast)).toEqual([])
  })
})

describe('the injected interfaces', () => {
  const adapters = listHostAdapters()

  test('the broker does not import an adapter that accesses the host', () => {
    const values = sources.map((file) => ({ ...file, imports: file.valueImports }))
    const reached = reachable(values, ['src/broker/broker.ts'])
    // These files also declare interfaces that the broker needs. It never calls their host adapters.
    const declared = new Set(['base/clock.ts', 'base/random.ts', 'base/accelerator.ts'])
    expect(adapters.filter((name) => reached.has(name) && !declared.has(name))).toEqual([])
  })

  test('every adapter that the linter exempts exists and still accesses the host', () => {
    const usesHost =
      /node:(fs|net|tls|dns|crypto|worker_threads|child_process)|process\.env|\bperformance\b/
    expect(adapters).toContain('base/clock.ts')
    expect(adapters.filter((name) => !usesHost.test(readSource(name).text))).toEqual([])
  })
})

describe("Jest's sandbox", () => {
  /** These files test for the Maps that our own JSON parser creates, in their own realm. */
  const parsedJson = /^src\/addons\/(registry\/(formats|generator|serde)|rest-proxy)\//
  const errors = '(?:Aggregate|Eval|Range|Reference|Syntax|Type|URI)?Error'
  const bytes = '\\w*Array|\\w*Buffer|DataView'
  const builtIn = new RegExp(
    `\\binstanceof (${errors}|${bytes}|Promise|Map|Set|Date|RegExp|Object|Function)\\b`,
    'g',
  )

  test('built-in types are checked with base/built-in-types.ts, not with instanceof', () => {
    const violations = sources
      .filter((file) => file.path !== 'base/built-in-types.ts' && !BROWSER_FILE.test(file.path))
      .flatMap((file) =>
        [...file.code.matchAll(builtIn)]
          .filter(([, type]) => type !== 'Map' || !parsedJson.test(file.path))
          .map(([check]) => `${file.path}: ${check}`),
      )
    expect(violations).toEqual([])
  })
})

describe('sizes', () => {
  test('lines have at most 100 columns, except for strings that cannot be wrapped', () => {
    const violations = sources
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
    expect(violations).toEqual([])
  })

  test("at most ten places are exempt from the linter's size limits", () => {
    const exemptions = [...sources, ...tests].flatMap((file) =>
      [...file.text.matchAll(/\/[/*] (?:ox|es)lint-disable.* max-/g)].map(() => file.path),
    )
    expect(exemptions.length, exemptions.join('\n')).toBeLessThanOrEqual(10)
  })
})

test('no declaration passes several names through a temporary array', () => {
  // An array with a spread, or one on which a method is called, is more than a list of values.
  const declaration =
    /^( *)(?:for \(|export )?(?:const|let) \[.*\] = \[(?:(?!.*(?:\.\.\.|\]\.\w+\()).+\](?: as .*|;.*)?|\n(?:\1 +(?![ .]).*\n)+\1\](?: as .*)?)$/m
  const violations = sources.filter(({ text }) => declaration.test(text))
  expect(violations.map((file) => file.path)).toEqual([])
})

describe('spreads', () => {
  test('no array of unbounded length is spread into a built-in call: use base/arrays.ts', () => {
    const violations = sources
      .filter((file) => countSpreadCalls(file.code) > (BOUNDED_SPREADS[file.path] ?? 0))
      .map((file) => file.path)
    expect(violations).toEqual([])
  })
})

describe('shortened texts', () => {
  test('no text is cut by hand before an ellipsis, which can split an emoji: use base/printable.ts', () => {
    const violations = sources.filter((file) => /\.slice\(0, [^)]+\)\} ?(\.\.\.|…)/.test(file.text))
    expect(violations.map((file) => file.path)).toEqual([])
  })
})

describe('printed commands', () => {
  const connecting =
    'topics|groups|transactions|produce|consume|seed|export|findings|flow|ready|console|mqtt|' +
    'mirror|schema-registry|rest-proxy'
  const command = new RegExp(
    `(?<!for )(?:samsa|[pP]rogram\\}) (?:${connecting})\\b(?: [^'"\`<\\n]*)?`,
    'g',
  )
  /** A command that cannot run without further arguments, or the subject of a sentence. */
  const nameOnly =
    /^samsa (produce|consume|export|seed|groups reset|transactions describe)$|^samsa [\w-]+ (with|lists?|and) /
  /** These texts name an option to add to the user's own command, or the form of a command. */
  const aboutUsage = [
    'samsa consume --json',
    'samsa groups ${action} GROUP',
    'samsa mirror --overwrite to copy it again',
    'samsa mirror --overwrite to discard their records',
    'samsa mqtt --client-id ID',
    'samsa mqtt --client-id ${groupId}',
    'samsa mqtt --connect mqtt://USER@HOST, and the password in the environment',
    'samsa produce --compression',
    'samsa produce --generate',
    'samsa produce --partitioner ${name}',
    'samsa rest-proxy --schema-registry URL',
    'samsa topics empty NAME',
  ]
  /** Lessons have their own brokers, and a Compose file is read before its broker exists. */
  const exempt = /^src\/(addons\/lab|grader|cli\/compose)\//

  test('a command that connects is built by printedCommand, which adds the address', () => {
    const found = sources
      .filter((file) => !exempt.test(file.path))
      .flatMap(({ path: name, text }) =>
        (
          text
            .replaceAll(/^ *(\/\/|\/?\*).*|\bexamples: \[(.*\],$|[^]*?^ *\],$)/gm, '')
            .match(command) ?? []
        )
          .map((words) => words.trim())
          .filter((words) => !nameOnly.test(words) && !aboutUsage.includes(words))
          .map((words) => `${name}: ${words}`),
      )
    expect(found).toEqual([])
  })
})

test('commands, add-ons and the fixture leave admin requests to src/client/admin', () => {
  const sent = sources
    .filter((file) => /^src\/(cli|addons|testing|docker-api)\//.test(file.path))
    .flatMap((file) =>
      [...file.text.matchAll(/(?:\.send\(\s*|\bapi: )((?:[A-Z][a-z]+)+)\s*[,}]/g)]
        .filter(() => file.imports.some((target) => target.startsWith('protocol/api/')))
        .map(([, api]) => `${file.path}: ${api}`),
    )
  expect(sent.toSorted()).toEqual([
    // The lab is a client of the simulation, and its browser bundle stays smaller this way.
    ...['CreatePartitions', 'CreateTopics', 'UpdateFeatures'].map(
      (api) => `src/addons/lab/topic-admin.ts: ${api}`,
    ),
    // The mirror replicates like a follower, with leader epochs.
    'src/addons/mirror/source.ts: ListOffsets',
    // Registries elect their leader in a group with a protocol of its own.
    ...['Heartbeat', 'JoinGroup', 'LeaveGroup', 'SyncGroup'].map(
      (api) => `src/addons/registry/election.ts: ${api}`,
    ),
  ])
})

describe('names', () => {
  test('no declared name ends in Helper, Util, Utils or Impl', () => {
    const words = /(Helper|Utils|Util|Impl)\b/
    const declared = /\b(?:class|interface|type|const|let|function)\s+([A-Za-z_$][\w$]*)/g
    const violations = sources
      .filter((file) => !file.path.startsWith('protocol/'))
      .flatMap((file) =>
        [...file.code.matchAll(declared)]
          .map((match) => match[1]!)
          .filter((name) => words.test(name))
          .map((name) => `${file.path}: ${name}`),
      )
    expect(violations).toEqual([])
  })

  test('paths are kebab-case, and no file has a generic name such as utils.ts', () => {
    const violations = sources
      .map((file) => file.path)
      .filter(
        (name) =>
          !/^([a-z0-9-]+\/)*[a-z0-9-]+\.tsx?$/.test(name) ||
          /\/(types|constants|helpers|utils|util|common|misc)\.ts$/.test(name),
      )
    expect(violations).toEqual([])
  })

  test('every source file starts with a comment that describes it', () => {
    const undocumented = sources.filter(
      (file) => !/^(\/\/|\/\*)/.test(file.text) && !isTable(file.path),
    )
    expect(undocumented.map((file) => file.path)).toEqual([])
  })
})

describe('the protocol table', () => {
  test('every handler has a schema with the same file name and is registered once', () => {
    const handlers = listApiFiles('src/broker/handlers')
    const schemas = listApiFiles('protocol/api')
    expect(handlers.filter((name) => !schemas.includes(name))).toEqual([])
    const index = readFileSync(path.join(root, 'src/broker/handlers/index.ts'), 'utf8')
    const missing = handlers.filter((name) => index.split(`'./${name}.ts'`).length !== 2)
    expect(missing).toEqual([])
  })
})

describe('the package', () => {
  test('the lock file has no registry URLs and lists every optional platform package', () => {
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
})

/** Returns the files that have no rank (-1), and the imports from a higher rank. */
function orderViolations(all: readonly SourceFile[], rank: (name: string) => number): string[] {
  return all.flatMap((file) =>
    rank(file.path) === -1
      ? [file.path]
      : file.imports
          .filter((to) => rank(to) > rank(file.path))
          .map((to) => `${file.path} -> ${to}`),
  )
}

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

/** Returns the imports between the folders directly in `top`, whose own files count as '.'. */
function folderImports(top: string): Map<string, string[]> {
  const folderOf = (name: string) => path.posix.dirname(name.slice(top.length)).split('/')[0]!
  const folders = new Map<string, string[]>()
  for (const file of sources.filter(({ path: name }) => name.startsWith(top))) {
    const folder = folderOf(file.path)
    const targets = file.imports.filter((name) => name.startsWith(top)).map(folderOf)
    const all = new Set([...(folders.get(folder) ?? []), ...targets])
    folders.set(
      folder,
      [...all].filter((to) => to !== folder),
    )
  }
  return folders
}

/** Returns the cycles in an import graph, each formatted as `a -> b -> a`. */
function findCycles(imports: ReadonlyMap<string, readonly string[]>): string[] {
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

/** Groups the files that all reach one another through imports (Tarjan's algorithm). */
function cyclicGroups(all: readonly SourceFile[]): string[][] {
  const imports = new Map(all.map((file) => [file.path, file.imports]))
  const depths = new Map<string, number>()
  const stack: string[] = []
  const groups: string[][] = []
  const visit = (name: string): number => {
    if (depths.has(name)) return depths.get(name)!
    const depth = stack.push(name) - 1
    depths.set(name, depth)
    const lowest = Math.min(depth, ...(imports.get(name) ?? []).map(visit))
    if (lowest < depth) return lowest
    const group = stack.splice(depth)
    for (const member of group) depths.set(member, Infinity)
    groups.push(group)
    return Infinity
  }
  for (const name of imports.keys()) visit(name)
  return groups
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

/** Returns the individual files that .oxlintrc.json allows to access the host. */
function listHostAdapters(): string[] {
  const text = readFileSync(path.join(root, '.oxlintrc.json'), 'utf8')
  const { overrides } = JSON.parse(text.replaceAll(/^\s*\/\/.*$/gm, '')) as {
    overrides: { files: string[]; rules: Record<string, unknown> }[]
  }
  return overrides
    .filter(({ rules }) => rules['no-restricted-imports'] === 'off')
    .flatMap((override) => override.files.filter((name) => !name.includes('*')))
}

function listApiFiles(folder: string): string[] {
  return files
    .filter((name) => name.startsWith(`${folder}/`) && /\/\d\d-[^/]+\.ts$/.test(name))
    .map((name) => path.basename(name, '.ts'))
}

function isTable(name: string): boolean {
  return TABLES.some((pattern) => pattern.test(name))
}
