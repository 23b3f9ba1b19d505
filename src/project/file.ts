// Reads samsa.yaml, whose keys are the options of `samsa start`. The form of each value follows
// from the option's declaration.
import { closestMatch } from '../../base/nearest.ts'
import { printableLines } from '../../base/printable.ts'
import { StartFailure, usageFailure } from '../../base/start-failure.ts'
import { join, plainPath } from '../../storage/fs/path.ts'
import { type Field, parseYaml } from '../addons/seed/field.ts'
import { brokerKey } from '../config/keys/index.ts'
import { checkAssignment, type ProjectSetting } from '../config/load.ts'
import type { StartOption } from './option-declaration.ts'
import { portNumber } from '../config/port-number.ts'
import { readText } from '../config/text-file.ts'
import { PROJECT_FILE, type ProjectHost } from './folder.ts'
import { confinedPath, confinedSetting, rejectRemoteHost, rejectRemoteUrl } from './limits.ts'
import { START_OPTIONS, type StartOptionName, type StartOptions } from './options.ts'

export interface ProjectFile {
  readonly path: string
  readonly folder: string
  /** The options that set no configuration key. Paths are relative to the working directory. */
  readonly options: Partial<StartOptions>
  /** The configuration keys from `set`, `override`, and options such as `like`. */
  readonly settings: readonly ProjectSetting[]
  /** The field of each value of an option, for error messages. */
  readonly fields: ReadonlyMap<StartOptionName, readonly Field[]>
}

/** The options that stand for one configuration key. */
export const OPTION_KEYS = {
  like: 'samsa.like',
  'log-level': 'samsa.log.level',
  'log-format': 'samsa.log.format',
} as const satisfies Partial<Record<StartOptionName, string>>

const DECLARATIONS = new Map(Object.entries<StartOption>(START_OPTIONS))
/** As in Compose files and seeds, these keys only hold anchors. */
const ANCHOR_KEY = /^x-/
const SEED_SECTIONS = ['topics', 'schemas', 'groups', 'users', 'acls']

/** Returns the declarations of the options that are keys of the file. */
export function fileKeys(): Map<string, StartOption> {
  return new Map([...DECLARATIONS].filter(([, { notInFile }]) => notInFile === undefined))
}

/** Rejects with a StartFailure that names the line. */
export async function readProjectFile(host: ProjectHost, folder: string): Promise<ProjectFile> {
  const path = plainPath(join(folder, PROJECT_FILE))
  try {
    return readKeys(host, { path, folder }, await parseYaml(path, readText(host, path)))
  } catch (error) {
    // The message can quote the file.
    throw error instanceof StartFailure ? usageFailure(printableLines(error.message)) : error
  }
}

/** Runs `check`, and puts the place of `field` in front of its StartFailure. */
export function checkAt<Result>(field: Field | undefined, check: () => Result): Result {
  try {
    return check()
  } catch (error) {
    if (field === undefined || !(error instanceof StartFailure)) throw error
    return field.fail(printableLines(error.message))
  }
}

function readKeys(
  host: ProjectHost,
  place: Pick<ProjectFile, 'path' | 'folder'>,
  root: Field,
): ProjectFile {
  const options: Record<string, unknown> = {}
  const fields = new Map<StartOptionName, readonly Field[]>()
  const settings = new Map<string, ProjectSetting>()
  const add = (name: string, text: string, field: Field, isLenient = false): void => {
    const origin = field.place
    if (settings.has(name)) field.fail(`${name} is also set at ${settings.get(name)!.origin}.`)
    const value = checkAt(field, () => confinedSetting(host, place.folder, name, text))
    if (!isLenient) checkAssignment(name, value, origin)
    settings.set(name, { name, value, origin })
  }
  for (const [key, field] of root.entries()) {
    if (ANCHOR_KEY.test(key)) continue
    const declaration = declarationOf(key, field)
    const name = key as StartOptionName
    if (declaration.holds === 'settings') {
      for (const entry of assignmentsIn(field)) add(...entry, name === 'override')
    } else if (Object.hasOwn(OPTION_KEYS, name)) {
      add(OPTION_KEYS[name as keyof typeof OPTION_KEYS], field.text(), field)
    } else {
      const items = declaration.multiple ? field.items() : [field]
      const values = items.map((item) => valueOf(host, place.folder, name, item))
      options[name] = declaration.multiple ? values : values[0]
      fields.set(name, items)
    }
  }
  return { ...place, options, fields, settings: [...settings.values()] }
}

function declarationOf(key: string, field: Field): StartOption {
  const declaration = DECLARATIONS.get(SEED_SECTIONS.includes(key) ? 'topic' : key)
  if (declaration === undefined) field.fail(`Unknown key. ${hintFor(key)}`)
  if (declaration.notInFile === undefined) return declaration
  const advice = declaration.notInFile.replace('topics', key === 'topic' ? 'topics' : key)
  return field.fail(`This is not a key of ${PROJECT_FILE}. ${advice}`)
}

function hintFor(key: string): string {
  if (brokerKey(key) !== undefined) return 'Put configuration keys below the key set.'
  const known = [...fileKeys().keys()]
  const typed = key.toLowerCase().replace(/^-+/, '')
  const near =
    closestMatch(typed, known) ??
    known.find((name) => name === `${typed}-port`) ??
    known.find((name) => name.split('-').includes(typed) || name.endsWith(`-${typed}`))
  if (near !== undefined) return `Did you mean ${near}?`
  return "The keys are the options in 'samsa start --help', such as port, seed and set."
}

function valueOf(
  host: ProjectHost,
  folder: string,
  name: StartOptionName,
  field: Field,
): string | boolean {
  const { type, holds } = DECLARATIONS.get(name)!
  if (type === 'boolean') return field.oneOf(['true', 'false']) === 'true'
  const text = field.text()
  return checkAt(field, () => {
    if (holds === 'path') return confinedPath(host, folder, text)
    if (holds === 'host') rejectRemoteHost(text, `--${name}`)
    if (holds === 'url') rejectRemoteUrl(text, `--${name}`)
    if (holds === 'port') portNumber(name, text)
    return text
  })
}

/** Reads a map of configuration keys, or a list of KEY=VALUE as on the command line. */
function assignmentsIn(field: Field): [name: string, value: string, Field][] {
  if (field.isMap) {
    return field.entries().map(([name, value]) => {
      const items = value.isEmpty ? [value] : value.items()
      return [name, items.map((item) => item.text()).join(','), value]
    })
  }
  return field.items().map((item) => {
    const [, name, value] = /^([^=]+)=(.*)$/s.exec(item.isMap ? '' : item.text()) ?? []
    if (name === undefined) return item.fail('Expected a map, such as { num.partitions: 3 }.')
    return [name.trim(), value!, item]
  })
}
