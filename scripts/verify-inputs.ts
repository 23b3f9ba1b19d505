// Finds the files that a stage of `npm run verify` depends on.
import { readFileSync } from 'node:fs'
import { posix } from 'node:path'
import { workingFiles } from './working-files.ts'
import { NPM_TEST_ONLY, type Stage } from './verify-stages.ts'

const HARNESS = /^(test|bench)\/.*\//
/**
 * References are followed in the harnesses, and between the add-ons, which share code. They are not
 * followed into the broker, because every stage would then depend on every file.
 */
const FOLLOWED = /^(test|bench|src\/addons|src\/simulation)\/.*\.(tsx?|[cm]?js)$/
const REFERABLE = /^(test|bench|src\/addons|src\/simulation|docs)\/|^README\.md$/
const QUOTED_PATH = /['"`]([\w./-]+\.\w+)['"`]/g
/** This file imports every interoperability check, but a stage depends only on those it names. */
const INTEROP_MAIN = 'test/e2e/real-clients/main.ts'
const CHECK_NAME = /: Check = \{\s+name: '([\w-]+)'/g

export function isNpmTestOnly(file: string): boolean {
  return file.endsWith('.test.ts') || matchesAny(file, NPM_TEST_ONLY)
}

/** The inputs of the stages in the current working tree, including uncommitted changes. */
export class Inputs {
  readonly files: readonly string[] = workingFiles()
  readonly #existing = new Set(this.files)
  readonly #references = new Map<string, readonly string[]>()
  readonly #checks = new Map<string, string>()
  readonly #npmScripts: Readonly<Record<string, string>>
  /** The harness files that each stage's commands reach by name, and the add-ons that it uses. */
  readonly #reached: ReadonlyMap<Stage, ReadonlySet<string>>
  /** The harness files that no stage reaches by name, listed under the folder that owns them. */
  readonly #unnamed = new Map<string, string[]>()

  constructor(stages: readonly Stage[]) {
    const manifest = this.#existing.has('package.json')
      ? readFileSync('package.json', 'utf8')
      : '{}'
    this.#npmScripts = (JSON.parse(manifest) as { scripts?: Record<string, string> }).scripts ?? {}
    for (const file of this.files.filter((one) => /^test\/e2e\/real-clients\/.*\.ts$/.test(one))) {
      const text = readFileSync(file, 'utf8')
      for (const [, name] of text.matchAll(CHECK_NAME)) this.#checks.set(name!, file)
    }
    this.#reached = new Map(stages.map((stage) => [stage, this.#reach(stage)]))
    this.#assignUnnamed()
  }

  /** Returns the stage's input files, sorted. */
  of(stage: Stage): string[] {
    const reached = this.#reached.get(stage)!
    const inputs = new Set(reached)
    for (const folder of new Set(modulesOf(reached).map((file) => posix.dirname(file)))) {
      for (const file of this.#unnamed.get(folder) ?? []) inputs.add(file)
    }
    return this.files.filter((file) => inputs.has(file) || matchesAny(file, stage.sources))
  }

  /** Returns whether one of `changed` is an input of the stage, or a deleted source of it. */
  dependsOnAny(stage: Stage, changed: readonly string[]): boolean {
    const inputs = new Set(this.of(stage))
    return changed.some((file) => inputs.has(file) || matchesAny(file, stage.sources))
  }

  #reach({ command, short = '', sources }: Stage): Set<string> {
    const addons = this.files.filter((file) => matchesAny(file, sources) && file.startsWith('src/'))
    const reached = new Set([...this.#namedIn(`${command} ${short}`), ...addons])
    const checks = new Set(this.#checks.values())
    // The iteration also visits the files that are added during it.
    for (const file of reached) {
      for (const next of this.#referencesOf(file)) {
        if (file !== INTEROP_MAIN || !checks.has(next)) reached.add(next)
      }
    }
    return reached
  }

  /** Returns the files that a shell command names, directly or through an npm script. */
  #namedIn(command: string): string[] {
    const words = command
      .replaceAll(/npm run ([\w:-]+)/g, (_, name: string) => this.#npmScripts[name] ?? '')
      .split(/\s+/)
    const checks = words.includes(INTEROP_MAIN) ? words.map((word) => this.#checks.get(word)) : []
    return [...words, ...checks].filter((file): file is string => this.#existing.has(file ?? ''))
  }

  /** Returns the files whose paths appear in quotes in `file`, such as its imports. */
  #referencesOf(file: string): readonly string[] {
    if (!FOLLOWED.test(file)) return []
    let found = this.#references.get(file)
    if (found === undefined) {
      found = Array.from(readFileSync(file, 'utf8').matchAll(QUOTED_PATH), ([, name]) =>
        name!.startsWith('.') ? posix.join(file, '..', name!) : name!,
      ).filter((one) => REFERABLE.test(one) && this.#existing.has(one))
      // Product code mentions documentation pages in messages, but does not read them.
      if (file.startsWith('src/')) found = found.filter((one) => one.startsWith('src/'))
      this.#references.set(file, found)
    }
    return found
  }

  /**
   * Harnesses compute the paths of their client programs and data. Such a file belongs to the
   * nearest enclosing folder with a module that a stage loads, and is an input of every stage that
   * loads a module from that folder.
   */
  #assignUnnamed(): void {
    const reached = new Set([...this.#reached.values()].flatMap(modulesOf))
    const used = new Set(Array.from(reached, (file) => posix.dirname(file)))
    // A new folder directly in test/ or test/e2e/ is a new harness, and needs a stage of its own.
    for (const folder of ['test', 'test/e2e']) used.delete(folder)
    for (const file of this.files) {
      if (!HARNESS.test(file) || reached.has(file) || isNpmTestOnly(file)) continue
      let folder = posix.dirname(file)
      while (folder !== '.' && !used.has(folder)) folder = posix.dirname(folder)
      if (folder !== '.') this.#unnamed.set(folder, [...(this.#unnamed.get(folder) ?? []), file])
    }
  }
}

function modulesOf(files: ReadonlySet<string>): string[] {
  return [...files].filter((file) => file.endsWith('.ts'))
}

/** A pattern is a path prefix, or `FOLDER/*` for the files of a folder without its subfolders. */
export function matchesAny(file: string, patterns: readonly string[]): boolean {
  const siblings = `${file.slice(0, file.lastIndexOf('/'))}/*`
  return patterns.some((pattern) => file.startsWith(pattern) || pattern === siblings)
}
