// Parses the options of Apache Kafka's command line tools, following the rules of their parser,
// JOpt Simple. An option is written as `--name value` or `--name=value`, and a single dash is
// accepted too. Arguments that belong to no option are collected as operands, which most tools
// ignore.
import { ownValue } from '../../../base/own-value.ts'
import { columns, wrapText } from '../shared/arguments.ts'

/** An `optional` option can be given with or without a value. */
type OptionKind = 'flag' | 'value' | 'optional'

export interface ToolDeclaration {
  /** The name of Apache Kafka's script, without `.sh`. */
  readonly name: string
  readonly summary: string
  /**
   * The subcommands, each with the options that belong to it. Apache Kafka's tools with subcommands
   * use a different parser, which has its own error messages.
   */
  readonly actions?: Readonly<Record<string, readonly string[]>>
  /**
   * The supported options with their help texts, in addition to the options that all tools have.
   */
  readonly options: Readonly<Record<string, readonly [OptionKind, string]>>
  /**
   * Options that are accepted but need no help entry, mostly because they only tune the Java client
   * and have no effect here.
   */
  readonly ignored?: Readonly<Record<string, OptionKind>>
}

/** The options that every tool has. */
const COMMON: ToolDeclaration['options'] = {
  help: ['flag', 'Show this help'],
  version: ['flag', 'Show the version'],
}
/**
 * The option that names the client properties file. Every tool accepts it, even if its help does
 * not list it.
 */
const COMMAND_CONFIG = 'command-config'

function kindOf({ options, ignored }: ToolDeclaration, name: string): OptionKind | undefined {
  const declared = options[name] ?? COMMON[name]
  return declared?.[0] ?? ignored?.[name] ?? (name === COMMAND_CONFIG ? 'value' : undefined)
}

/** An error, usually in the command line. The tool prints the message and exits with code 1. */
export class ToolFailure extends Error {
  override readonly name = 'ToolFailure'
  /**
   * Whether to print the message on standard output, as Apache Kafka's tools do for some errors.
   */
  readonly isOutput: boolean

  constructor(text: string, isOutput = false) {
    super(text)
    this.isOutput = isOutput
  }
}

/**
 * An error whose message is printed unchanged. Unlike with ToolFailure, no --help hint is appended.
 * By default it is printed on standard error, and the tool exits with code 1.
 */
export class ToolError extends Error {
  override readonly name = 'ToolError'
}

/** Builds a command line error in the format of the tools that have subcommands. */
export function commandLineError(message: string): ToolError {
  return new ToolError(`Command line error: ${message}. Type --help for help.`)
}

/** One option as it appears on the command line. A flag has no value. */
type GivenOption = readonly [name: string, value: string | undefined]

interface RawArguments {
  /** All arguments, exactly as they were typed. */
  readonly words: readonly string[]
  /** The arguments that are neither options nor option values. */
  readonly operands: readonly string[]
  readonly inOrder: readonly GivenOption[]
}

export class ToolOptions {
  readonly #values: ReadonlyMap<string, readonly string[]>
  readonly typed: RawArguments

  constructor(given: ReadonlyMap<string, readonly string[]>, typed: RawArguments) {
    this.#values = given
    this.typed = typed
  }

  has(name: string): boolean {
    return this.#values.has(name)
  }

  /** Returns all values of a repeatable option. */
  all(name: string): readonly string[] {
    return this.#values.get(name) ?? []
  }

  /** Returns an option's value. Throws ToolFailure if it was given more than once. */
  one(name: string): string | undefined {
    const values = this.all(name)
    if (values.length > 1) {
      throw new ToolFailure(
        `Found multiple arguments for option ${name}, but you asked for only one`,
      )
    }
    return values[0]
  }

  /** Returns an option's value as an integer. Throws ToolFailure if it is not one. */
  number(name: string): number | undefined {
    const text = this.one(name)
    if (text === undefined) return undefined
    if (/^-?\d{1,15}$/.test(text)) return Number(text)
    throw new ToolFailure(`Cannot parse argument '${text}' of option ${name}`)
  }

  /**
   * Collects the pairs from options such as `--property name=value`. If a name is repeated, the
   * last value wins.
   */
  pairs(...names: readonly string[]): Map<string, string> {
    const pairs = new Map<string, string>()
    for (const text of names.flatMap((name) => this.all(name))) {
      const equals = text.indexOf('=')
      if (equals > 0) pairs.set(text.slice(0, equals), text.slice(equals + 1))
    }
    return pairs
  }
}

/** Parses a tool's arguments. Throws for an unknown option or a missing value. */
export function parseToolOptions(tool: ToolDeclaration, words: readonly string[]): ToolOptions {
  const given = new Map<string, string[]>()
  const operands: string[] = []
  const inOrder: GivenOption[] = []
  for (let i = 0; i < words.length; i++) {
    const match = /^--?([^=]+)(?:=([^]*))?$/.exec(words[i]!)
    if (match === null) {
      operands.push(words[i]!)
      continue
    }
    const [, name, inline] = match as unknown as [string, string, string | undefined]
    const kind = kindOf(tool, name)
    if (kind === undefined) {
      if (tool.actions !== undefined) throw unrecognized(words[i]!)
      throw new ToolFailure(`${name} is not a recognized option`)
    }
    const values = given.get(name) ?? []
    given.set(name, values)
    if (kind === 'flag') {
      inOrder.push([name, undefined])
      continue
    }
    const next = words[i + 1]
    if (inline !== undefined) values.push(inline)
    else if (next !== undefined && !isOption(tool, next)) {
      values.push(next)
      i++
    } else if (kind === 'value') {
      if (tool.actions !== undefined) {
        throw commandLineError(`argument --${name}: expected one argument`)
      }
      throw new ToolFailure(`Option ${name} requires an argument`)
    }
    inOrder.push([name, values.at(-1)])
  }
  return new ToolOptions(given, { words, operands, inOrder })
}

/**
 * Returns the subcommand. Throws if it is missing or unknown, or if an option belongs to a
 * different subcommand.
 */
export function actionOf<Tool extends ToolDeclaration & Required<Pick<ToolDeclaration, 'actions'>>>(
  { actions }: Tool,
  { typed }: ToolOptions,
): keyof Tool['actions'] & string {
  const [action, ...others] = typed.operands
  if (action === undefined) throw commandLineError('too few arguments')
  const own = ownValue(actions, action)
  if (own === undefined) {
    const known = Object.keys(actions).map((name) => `'${name}'`)
    throw commandLineError(`invalid choice: '${action}' (choose from ${known.join(', ')})`)
  }
  if (others.length > 0) throw unrecognized(others[0]!)
  const ofActions = new Set(Object.values(actions).flat())
  const wrong = typed.inOrder.find(([name]) => ofActions.has(name) && !own.includes(name))
  if (wrong !== undefined) throw unrecognized(`--${wrong[0]}`)
  return action
}

function unrecognized(word: string): ToolError {
  return commandLineError(`unrecognized arguments: '${word}'`)
}

/**
 * Returns whether an argument is an option. An argument with a single dash, such as the -1 after
 * --shift-by, is a value unless the tool has an option with that name.
 */
function isOption(tool: ToolDeclaration, word: string): boolean {
  const name = /^--?([^=]+)/.exec(word)?.[1]
  if (name === undefined) return false
  return word.startsWith('--') || kindOf(tool, name) !== undefined
}

export function toolHelp({ summary, options }: ToolDeclaration): string {
  const rows = Object.entries({ ...options, ...COMMON }).map(
    ([name, [kind, doc]]) => [`--${name}${VALUES[kind]}`, doc] as const,
  )
  return `${wrapText(summary).join('\n')}\n${columns(rows, 0)}`
}

const VALUES: Readonly<Record<OptionKind, string>> = {
  flag: '',
  value: ' VALUE',
  optional: ' [VALUE]',
}
