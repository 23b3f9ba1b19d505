// Merges Redpanda's configuration files and the values of --set into one tree.
import { isMap } from 'node:util/types'
import { parseDocument } from '../../addons/seed/bundled-yaml.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { StartFlags } from './flags.ts'

/** The items of a list have their index as the key. */
export type Section = Map<string, Setting>
export type Setting = Section | string

export interface ConfigTexts {
  /** The text of redpanda.yaml. */
  readonly node?: string | undefined
  /** The text of .bootstrap.yaml. */
  readonly bootstrap?: string | undefined
}

const MAX_TEXT_LENGTH = 256 * 1024
/** The limit also stops an alias that contains itself. */
const MAX_DEPTH = 16

/** The cluster properties of .bootstrap.yaml go into the section `redpanda`. Throws StartFailure. */
export function mergeSettings({ node = '', bootstrap = '' }: ConfigTexts, flags: StartFlags) {
  const root = parseFile(node, 'redpanda.yaml')
  for (const [name, value] of parseFile(bootstrap, '.bootstrap.yaml')) {
    assign(root, ['redpanda', name], value)
  }
  for (const [path, value] of flags.settings()) {
    assign(root, path.match(/\w+/g) ?? [], parseYaml(value, `--set ${path}`))
  }
  return root
}

export function isSection(setting: Setting | undefined): setting is Section {
  return typeof setting === 'object'
}

/** `path` has dots between the names. */
export function settingAt(section: Section, path: string): Setting | undefined {
  let found: Setting | undefined = section
  for (const name of path.split('.')) found = isSection(found) ? found.get(name) : undefined
  return found
}

/** Returns undefined for an empty value or null. */
export function textAt(section: Section, path: string): string | undefined {
  const found = settingAt(section, path)
  return typeof found === 'string' && !/^(|~|null)$/.test(found) ? found : undefined
}

/** Accepts the spellings of YAML 1.1 too. */
export function isEnabled(section: Section, path: string): boolean {
  return /^(true|yes|y|on)$/i.test(textAt(section, path) ?? '')
}

/** Returns the items of a list. As in Redpanda, a single item needs no list around it. */
export function itemsAt(section: Section, path: string): Setting[] {
  const found = settingAt(section, path)
  if (!isSection(found)) return [textAt(section, path) ?? []].flat()
  return [...found.keys()].every((key) => /^\d+$/.test(key)) ? [...found.values()] : [found]
}

function assign(section: Section, [name, ...rest]: readonly string[], value: Setting): void {
  if (name === undefined) return
  if (rest.length === 0) return void section.set(name, value)
  const old = section.get(name)
  const inner = isSection(old) ? old : new Map<string, Setting>()
  section.set(name, inner)
  assign(inner, rest.slice(0, MAX_DEPTH), value)
}

function parseFile(text: string, name: string): Section {
  const parsed = parseYaml(text, name)
  if (isSection(parsed)) return parsed
  if (parsed === '') return new Map()
  throw usageFailure(`Cannot read ${name}: expected a YAML mapping.`)
}

function parseYaml(text: string, source: string): Setting {
  try {
    if (text.length > MAX_TEXT_LENGTH) throw new Error('it is larger than 256 KiB')
    // A module's template can write a property twice. The last value applies.
    const options = { schema: 'failsafe', uniqueKeys: false, prettyErrors: false }
    const document = parseDocument(text, options)
    const [error] = document.errors
    if (error === undefined) return toSetting(document.toJS({ mapAsMap: true }), 0)
    const line = text.slice(0, error.pos[0]).split('\n').length
    throw new Error(`it has a syntax error in line ${line}`)
  } catch (error) {
    // The parser's own messages quote the text, which can be a password.
    const { name, message } = error as Error
    const reason = name === 'ReferenceError' ? "an alias ('*') cannot be resolved" : message
    throw usageFailure(`Cannot read ${source}: ${reason}. Correct the YAML.`)
  }
}

function toSetting(value: unknown, depth: number): Setting {
  if (depth > MAX_DEPTH) throw new Error(`it has more than ${MAX_DEPTH} levels`)
  if (!(isMap(value) || Array.isArray(value))) return typeof value === 'string' ? value : ''
  const entries: Iterable<[unknown, unknown]> = value.entries()
  return new Map(Array.from(entries, ([key, item]) => [String(key), toSetting(item, depth + 1)]))
}
