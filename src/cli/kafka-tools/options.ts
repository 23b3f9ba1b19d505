// Parses the options of Apache Kafka's command line tools, following the rules of their parser,
// JOpt Simple. An option is written as `--name value` or `--name=value`, and a single dash is
// accepted too. Arguments that belong to no option are collected as operands.
import { ownValue } from '../../../base/own-value.ts'
import { columns, wrapText } from '../shared/arguments.ts'
import { notice } from '../shared/notice.ts'

/** An `optional` option can be given with or without a value. */
type OptionKind = 'flag' | 'value' | 'optional'

export interface ToolDeclaration {
  /** The name of Apache Kafka's script, without `.sh`. */
  readonly name: string
  readonly summary: string
  /**
   * The actions, each with the options that it reads, separated by spaces. An option that no action
   * lists applies to all. An action is an option such as --list, or else a subcommand.
   */
  readonly actions?: Readonly<Record<string, string>>
  /** Follows argparse4j, which has its own messages and rejects the options of other actions. */
  readonly isStrict?: true
  /**
   * The supported options with their help texts, in addition to the options that all tools have.
   */
  readonly options: Readonly<Record<string, readonly [OptionKind, string]>>
  /** Maps other names to the option that they stand for. They need no help entry. */
  readonly aliases?: Readonly<Record<string, string>>
  /** The options that are accepted with a warning, because they have no effect in Samsa. */
  readonly withoutEffect?: Readonly<Record<string, OptionKind>>
  /**
   * The client properties that the tool reads, apart from those for TLS and SASL (default:
   * ADMIN_PROPERTIES). All others cause a warning.
   */
  readonly properties?: readonly string[]
}

export const ADMIN_PROPERTIES: readonly string[] = ['client.id', 'default.api.timeout.ms']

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

export function kindOf(tool: ToolDeclaration, typed: string): OptionKind | undefined {
  const name = ownValue(tool.aliases ?? {}, typed) ?? typed
  const kind = (tool.options[name] ?? COMMON[name])?.[0] ?? ownValue(tool.withoutEffect ?? {}, name)
  return kind ?? (name === COMMAND_CONFIG ? 'value' : undefined)
}

export function subcommandsOf({ actions = {}, options }: ToolDeclaration): string[] {
  return Object.keys(actions).filter((name) => !(name in options))
}

/** Returns the actions that read an option, or undefined if all do. */
export function actionsWith(
  { actions = {} }: ToolDeclaration,
  option: string,
): string[] | undefined {
  const found = Object.keys(actions).filter((name) => actions[name]!.split(' ').includes(option))
  return found.length === 0 ? undefined : found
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

export class UnknownOption extends ToolFailure {
  /** The option's name without dashes. */
  readonly option: string

  constructor(option: string) {
    super(`${option} is not a recognized option`)
    this.option = option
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

/** A parsed command line. It records which options were read, and collects warnings about it. */
export class ToolOptions {
  readonly #tool: ToolDeclaration
  readonly #values: ReadonlyMap<string, readonly string[]>
  readonly #read = new Set<string>()
  readonly #warnings = new Set<string>()
  #print: ((text: string) => void) | undefined
  readonly typed: RawArguments

  constructor(
    tool: ToolDeclaration,
    given: ReadonlyMap<string, readonly string[]>,
    typed: RawArguments,
  ) {
    this.#tool = tool
    this.#values = given
    this.typed = typed
  }

  /** Returns the names under which an option was given, with its own name last. */
  #spellings(name: string): string[] {
    const { aliases = {} } = this.#tool
    const others = Object.keys(aliases).filter((alias) => aliases[alias] === name)
    return [...others, name].filter((each) => this.#values.has(each))
  }

  /** Like `has`, but for validation: it does not count as reading the option. */
  isGiven(name: string): boolean {
    return this.#spellings(name).length > 0
  }

  /** Counts as reading the option only if it has no value. */
  has(name: string): boolean {
    if (this.#values.get(name)?.length === 0) this.#read.add(name)
    return this.isGiven(name)
  }

  /** Returns all values of a repeatable option. */
  all(name: string): readonly string[] {
    const names = this.#spellings(name)
    for (const each of names) this.#read.add(each)
    return names.flatMap((each) => this.#values.get(each)!)
  }

  /** Returns an option's last value, and warns if there are others. */
  last(name: string): string | undefined {
    const values = this.all(name)
    if (new Set(values).size > 1) this.warn(`--${name} is repeated. Only its last value is used.`)
    return values.at(-1)
  }

  /** Returns an option's value. Throws ToolFailure if it was given more than once. */
  one(name: string): string | undefined {
    const [used = name, ...aliases] = this.#spellings(name).reverse()
    for (const alias of aliases) this.ignore(alias, `with --${used}`)
    this.#read.add(used)
    const values = this.#values.get(used) ?? []
    if (values.length > 1) {
      throw new ToolFailure(
        `Found multiple arguments for option ${name}, but you asked for only one`,
      )
    }
    return values[0]
  }

  /** Returns an option's value as an integer. Throws ToolFailure if it is not one. */
  number(name: string, text = this.one(name)): number | undefined {
    if (text === undefined) return undefined
    if (/^-?\d{1,15}$/.test(text)) return Number(text)
    throw new ToolFailure(`Cannot parse argument '${text}' of option ${name}`)
  }

  /** Warns about the properties of a line reader or formatter that are not `known`. */
  warnOfUnknown(properties: ReadonlyMap<string, string>, known: RegExp, owner: string): void {
    const names = [...properties.keys()].filter((name) => !known.test(name))
    if (names.length === 0) return
    this.warn(`The ${owner} ignores ${names.join(', ')}. Set client keys with --command-property.`)
  }

  /**
   * Collects the pairs from options such as `--property name=value`. If a name is repeated, the
   * last value wins.
   */
  pairs(...names: readonly string[]): Map<string, string> {
    const pairs = new Map<string, string>()
    for (const name of names) {
      for (const text of this.all(name)) {
        const equals = text.indexOf('=')
        if (equals > 0) pairs.set(text.slice(0, equals), text.slice(equals + 1))
        else this.warn(`Ignoring a value of --${name} that is not written as NAME=VALUE.`)
      }
    }
    return pairs
  }

  /**
   * Warns, if the option is given, that it has no effect under a condition such as 'with --all'.
   */
  ignore(name: string, condition: string): void {
    if (this.isGiven(name)) this.warn(`--${name} has no effect ${condition}.`)
    this.all(name)
  }

  warn(text: string): void {
    if (!this.#warnings.has(text)) this.#print?.(notice(text))
    this.#warnings.add(text)
  }

  /** Prints the warnings so far, and later ones immediately. */
  printWarnings(print: (text: string) => void): void {
    if (this.#print === undefined) for (const text of this.#warnings) print(notice(text))
    this.#print = print
  }

  /** Returns the given options that were neither read nor warned about. Tests expect none. */
  unread(): string[] {
    return [...this.#values.keys()].filter((name) => !this.#read.has(name))
  }
}

/**
 * Parses a tool's arguments. Throws for an unknown option or a missing value. `typedWords` are the
 * arguments from before --zookeeper was replaced.
 */
export function parseToolOptions(
  tool: ToolDeclaration,
  words: readonly string[],
  typedWords = words,
): ToolOptions {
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
      if (tool.isStrict) throw unrecognized(words[i]!)
      throw new UnknownOption(name)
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
      if (tool.isStrict) {
        throw commandLineError(`argument --${name}: expected one argument`)
      }
      throw new ToolFailure(`Option ${name} requires an argument`)
    }
    inOrder.push([name, values.at(-1)])
  }
  return new ToolOptions(tool, given, { words: typedWords, operands, inOrder })
}

/**
 * Returns the subcommand. Throws if it is missing or unknown, or if an option belongs to a
 * different subcommand.
 */
export function actionOf<Tool extends ToolDeclaration & Required<Pick<ToolDeclaration, 'actions'>>>(
  tool: Tool,
  { typed }: ToolOptions,
): keyof Tool['actions'] & string {
  const [action, ...others] = typed.operands
  if (action === undefined) throw commandLineError('too few arguments')
  if (!Object.hasOwn(tool.actions, action)) {
    const known = Object.keys(tool.actions).map((name) => `'${name}'`)
    throw commandLineError(`invalid choice: '${action}' (choose from ${known.join(', ')})`)
  }
  if (others.length > 0) throw unrecognized(others[0]!)
  const wrong = typed.inOrder.find(([name]) => actionsWith(tool, name)?.includes(action) === false)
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
