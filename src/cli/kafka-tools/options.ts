// The options of Apache Kafka's command line tools, parsed by the rules of the library those use:
// long names only, `--name value` or `--name=value`, words that belong to no option are ignored.
import { ownValue } from '../../../base/own-value.ts'
import { columns, wrapped } from '../arguments.ts'

/** `optional`: the value may be left out. */
type OptionKind = 'flag' | 'value' | 'optional'

export interface ToolDeclaration {
  /** As Apache's script is called, without `.sh`. */
  readonly name: string
  readonly summary: string
  /** What the first word may be, and the options that belong to it. Apache's tools with actions
   * have another parser, with its own sentences for what is wrong. */
  readonly actions?: Readonly<Record<string, readonly string[]>>
  /** Options that do what they say, beside those that all tools have. */
  readonly options: Readonly<Record<string, readonly [OptionKind, string]>>
  /** Options that configure Java or its buffers: accepted, without effect. */
  readonly ignored?: Readonly<Record<string, OptionKind>>
}

/** Every tool has them. */
const COMMON: ToolDeclaration['options'] = {
  help: ['flag', 'Prints this.'],
  version: ['flag', 'Prints the version.'],
}
/** How to log in: every tool takes it, and the help of some says so. */
const LOGIN = 'command-config'

function kindOf({ options, ignored }: ToolDeclaration, name: string): OptionKind | undefined {
  const declared = options[name] ?? COMMON[name]
  return declared?.[0] ?? ignored?.[name] ?? (name === LOGIN ? 'value' : undefined)
}

/** The tool ends with exit code 1 after these lines. */
export class ToolFailure extends Error {
  override readonly name = 'ToolFailure'
  /** Whether the text stands in the ordinary output, where Apache's tools print some errors. */
  readonly isOutput: boolean

  constructor(text: string, isOutput = false) {
    super(text)
    this.isOutput = isOutput
  }
}

/** The tool was called rightly and could not do it: it ends with exit code 1 after these lines. */
export class ToolRefusal extends Error {
  override readonly name = 'ToolRefusal'
}

/** What the parser of the tools with actions says. */
export function commandLineError(sentence: string): ToolRefusal {
  return new ToolRefusal(`Command line error: ${sentence}. Type --help for help.`)
}

/** An option as it was given, in the order of the command line; a flag has no value. */
type GivenOption = readonly [name: string, value: string | undefined]

interface GivenWords {
  /** All words, as they were typed. */
  readonly words: readonly string[]
  /** Words that are neither options nor their values. */
  readonly operands: readonly string[]
  readonly inOrder: readonly GivenOption[]
}

export class ToolOptions {
  readonly #given: ReadonlyMap<string, readonly string[]>
  readonly typed: GivenWords

  constructor(given: ReadonlyMap<string, readonly string[]>, typed: GivenWords) {
    this.#given = given
    this.typed = typed
  }

  has(name: string): boolean {
    return this.#given.has(name)
  }

  /** Values of an option that may be given several times. */
  all(name: string): readonly string[] {
    return this.#given.get(name) ?? []
  }

  /** Throws ToolFailure when it was given twice. */
  one(name: string): string | undefined {
    const values = this.all(name)
    if (values.length > 1) {
      throw new ToolFailure(
        `Found multiple arguments for option ${name}, but you asked for only one`,
      )
    }
    return values[0]
  }

  /** Throws ToolFailure for what is no whole number. */
  number(name: string): number | undefined {
    const text = this.one(name)
    if (text === undefined) return undefined
    if (/^-?\d{1,15}$/.test(text)) return Number(text)
    throw new ToolFailure(`Cannot parse argument '${text}' of option ${name}`)
  }

  /** Pairs of options such as `--property name=value`, the last of a name wins. */
  pairs(...names: readonly string[]): Map<string, string> {
    const pairs = new Map<string, string>()
    for (const text of names.flatMap((name) => this.all(name))) {
      const equals = text.indexOf('=')
      if (equals > 0) pairs.set(text.slice(0, equals), text.slice(equals + 1))
    }
    return pairs
  }
}

/** Throws ToolFailure. */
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

/** The action that was asked for. Throws ToolRefusal, also for an option of another one. */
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

function unrecognized(word: string): ToolRefusal {
  return commandLineError(`unrecognized arguments: '${word}'`)
}

/** A value may begin with a dash, such as `--shift-by -1`, if no option is called so. */
function isOption(tool: ToolDeclaration, word: string): boolean {
  const name = /^--?([^=]+)/.exec(word)?.[1]
  if (name === undefined) return false
  return word.startsWith('--') || kindOf(tool, name) !== undefined
}

export function toolHelp({ summary, options }: ToolDeclaration): string {
  const rows = Object.entries({ ...options, ...COMMON }).map(
    ([name, [kind, doc]]) => [`--${name}${VALUES[kind]}`, doc] as const,
  )
  return `${wrapped(summary).join('\n')}\n${columns(rows, 0)}`
}

const VALUES: Readonly<Record<OptionKind, string>> = {
  flag: '',
  value: ' VALUE',
  optional: ' [VALUE]',
}
