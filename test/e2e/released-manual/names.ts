// Finds the commands, options, configuration keys and exports that a release's manual names and the
// present build lacks, and the defaults that have changed.
import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { kindOf } from '../../../src/cli/kafka-tools/options.ts'
import { TOOLS } from '../../../src/cli/kafka-tools/tools.ts'
import { cliPage } from '../../cli/cli-page.ts'
import { configurationPage } from '../../config/configuration-page.ts'
import { exportsOf } from './exports.ts'
import { commandsIn, differencesOf, keysIn } from './references.ts'
import type { Release } from './release.ts'

/** A call of one of Kafka's tools, up to the end of its command line or code span. */
const TOOL_CALL = /(?:kafka-([a-z-]+)\.sh|samsa kafka ([a-z-]+))((?:\\\n|[^\n`|])*)/g

export async function compareNames(release: Release): Promise<string[]> {
  const commands = commandsIn(release.pages.get('docs/reference/commands.md'))
  const keys = keysIn(release.pages.get('docs/reference/configuration.md'))
  const manual = [...release.pages.values()].join('\n')
  const tools = toolsIn(manual, release)
  const exported = exportsIn(manual, release)
  const counts = {
    'commands and options': commands.size,
    'configuration keys': keys.size,
    "Kafka's scripts and their options": tools.length,
    exports: exported.length,
  }
  for (const [kind, count] of Object.entries(counts)) {
    assert.ok(count > 0, `Found no ${kind} in the manual. Its format may have changed.`)
    console.log(`        ${count} ${kind}`)
  }
  return [
    ...differencesOf(commands, commandsIn(await cliPage())),
    ...differencesOf(keys, keysIn(configurationPage())),
    ...(await missingTools(tools)),
    ...missingExports(exported),
  ]
}

interface ToolName {
  readonly tool: string
  readonly option?: string
}

/** The manual also names scripts and options that only Apache Kafka has, which are left out. */
function toolsIn(manual: string, { files, read }: Release): ToolName[] {
  const sources = files.filter((file) => file.startsWith('src/cli/kafka-tools/'))
  const known = new Set(sources.flatMap((file) => read(file).match(/[\w-]+/g)))
  const names = new Map<string, ToolName>()
  for (const [, script, tool = script, words] of manual.matchAll(TOOL_CALL)) {
    if (!files.includes(`bin/kafka-${tool}.sh`)) continue
    names.set(tool, { tool })
    for (const option of words.match(/(?<= --)[a-z-]+(?![\w.])/g) ?? []) {
      if (known.has(option)) names.set(`${tool} ${option}`, { tool, option })
    }
  }
  return [...names.values()]
}

async function missingTools(names: readonly ToolName[]): Promise<string[]> {
  const missing: string[] = []
  for (const { tool, option } of names) {
    const script = `kafka-${tool}.sh`
    if (option === undefined) {
      if (!existsSync(`bin/${script}`)) missing.push(`${script} is missing`)
      continue
    }
    // The other scripts, such as kafka-storage.sh, run a command that commands.md describes.
    if (!Object.hasOwn(TOOLS, tool)) continue
    const { declaration } = await TOOLS[tool]()
    if (kindOf(declaration, option) === undefined) missing.push(`${script} --${option} is missing`)
  }
  return missing
}

interface Export {
  readonly entry: string
  readonly name: string
}

/** Returns the release's exports that appear in a code block or code span. */
function exportsIn(manual: string, { read }: Release): Export[] {
  const code = manual.match(/^```.*?^```|`[^`\n]+`/gms).join(' ')
  const named = new Set(code.match(/\w+/g))
  return [...entriesOf(read('package.json'))].flatMap(([entry, module]) =>
    exportsOf(module, (file) => read(`${file}.ts`))
      .filter((name) => named.has(name))
      .map((name) => ({ entry, name })),
  )
}

function missingExports(documented: readonly Export[]): string[] {
  const read = (module: string) => readFileSync(`dist/types/${module}.d.ts`, 'utf8')
  const entries = [...entriesOf(readFileSync('package.json', 'utf8'))]
  const built = new Map(entries.map(([entry, module]) => [entry, exportsOf(module, read)]))
  return documented
    .filter(({ entry, name }) => built.get(entry)?.includes(name) !== true)
    .map(({ entry, name }) => `the export ${name} of ${entry} is missing`)
}

/** Returns the module of each entry point, such as `src/testing/index` for `samsa/testing`. */
function entriesOf(manifest: string): Map<string, string> {
  const entries = new Map<string, string>()
  const exports: Record<string, { require?: { types: string } }> = JSON.parse(manifest).exports
  for (const [subpath, { require }] of Object.entries(exports)) {
    const module = /^\.\/dist\/types\/(.+)\.d\.ts$/.exec(require?.types ?? '')?.[1]
    if (module !== undefined) entries.set(subpath.replace('.', 'samsa'), module)
  }
  return entries
}
