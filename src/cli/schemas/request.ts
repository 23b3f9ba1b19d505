// Checks the arguments of `samsa schemas` before the registry is contacted, and prints results.
import { printable } from '../../../base/printable.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { wrapText } from '../../../base/wrap.ts'
import { LEVELS } from '../../addons/registry/config.ts'
import type { RegistryClient, SchemaToRegister } from '../../addons/registry/serde/index.ts'
import { type CommandContext } from '../shared/context.ts'
import { readText } from '../../config/text-file.ts'
import type { Formats } from '../shared/record-schemas.ts'
import { isSchemaText, schemaOfFile } from '../shared/schema-files.ts'

interface Options {
  readonly 'schema-registry': string | undefined
  readonly schema: string | undefined
  readonly type: string | undefined
  readonly reference: readonly string[]
  readonly version: string | undefined
  readonly level: string | undefined
  readonly deleted: boolean
  readonly permanent: boolean
  readonly json: boolean
}

interface Request {
  readonly subjects: readonly string[]
  readonly options: Options
  readonly version: number | 'latest' | undefined
  readonly level: string | undefined
  /** The content of --schema. */
  readonly schema: SchemaToRegister | undefined
}

export interface Run extends Request {
  readonly context: CommandContext
  readonly formats: Formats
  readonly registry: RegistryClient
}

export interface Action {
  /** Resolves with the exit code. */
  readonly run: (run: Run) => Promise<number>
  readonly subjects: 'none' | 'one' | 'some' | 'any'
  readonly needsFile?: true
}

const TYPES = ['AVRO', 'PROTOBUF', 'JSON'] as const

/** Throws StartFailure. */
export function requestOf(
  context: CommandContext,
  action: Action & { readonly name: string },
  subjects: readonly string[],
  options: Options,
): Request {
  checkSubjects(action, subjects)
  if (action.needsFile && options.schema === undefined)
    throw usageFailure(`The ${action.name} action requires --schema FILE.`)
  return {
    subjects,
    options,
    version: versionOf(options.version),
    level: choiceOf('--level', options.level, LEVELS),
    schema: options.schema === undefined ? undefined : schemaOf(context, options.schema, options),
  }
}

function checkSubjects(action: Action & { readonly name: string }, subjects: readonly string[]) {
  const { name, subjects: expected } = action
  // An unset shell variable must not select the whole registry.
  if (subjects.includes('')) throw usageFailure('The name of a subject must not be empty.')
  if (subjects.length === 0 && (expected === 'one' || expected === 'some'))
    throw usageFailure(`The ${name} action requires a subject, such as orders-value.`)
  if (subjects.length > 0 && expected === 'none') {
    throw usageFailure(
      "The list action does not take a subject. To list its versions, use 'samsa schemas versions'.",
    )
  }
  if (subjects.length > 1 && expected === 'one') {
    const advice = action.needsFile ? 'the file with --schema FILE' : 'a version with --version N'
    throw usageFailure(`The ${name} action takes one subject. Pass ${advice}.`)
  }
  const level = subjects.find((subject) => LEVELS.some((each) => each === subject.toUpperCase()))
  if (name === 'compatibility' && level !== undefined)
    throw usageFailure(`To set the level, pass --level ${level.toUpperCase()}.`)
}

function versionOf(text: string | undefined): Request['version'] {
  if (text === undefined) return undefined
  if (text === 'latest') return text
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text)
  throw usageFailure(
    `Invalid value '${text}' for --version: expected a positive integer or latest.`,
  )
}

function choiceOf<Choice extends string>(
  option: string,
  text: string | undefined,
  choices: readonly Choice[],
): Choice | undefined {
  const found = choices.find((choice) => choice === text?.toUpperCase())
  if (text === undefined || found !== undefined) return found
  throw usageFailure(
    `Invalid value '${text}' for ${option}: expected one of ${choices.join(', ')}.`,
  )
}

function schemaOf(context: CommandContext, path: string, options: Options): SchemaToRegister {
  const type = choiceOf('--type', options.type, TYPES)
  if (isSchemaText(path)) return { ...schemaOfFile(context, path), ...(type && { type }) }
  if (type !== undefined) return { type, text: readText(context, path) }
  throw usageFailure(
    `Cannot tell the format of ${path}: expected a file that ends in .avsc, .proto or .json. ` +
      'For any other file, pass --type.',
  )
}

/** Prints the result as JSON lines, or else the lines of text. */
export function print(run: Run, results: readonly object[], lines: readonly string[]): void {
  const shown = run.options.json ? results.map((each) => JSON.stringify(each)) : lines
  // The escapes are also valid in JSON.
  run.context.out(shown.map((line) => `${printable(line)}\n`).join(''))
}

export function printMessage(run: Run, result: object, message: string): void {
  print(run, [result], wrapText(message))
}
