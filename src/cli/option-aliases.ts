// Rewrites the arguments of a command into its own options, by the aliases in its declaration.
import { ownValue } from '../../base/own-value.ts'
import { usageFailure } from '../../base/start-failure.ts'
import type { FoundCommand } from './command-aliases.ts'
import {
  type Advice,
  type Alias,
  type Aliases,
  PLACEHOLDERS,
  WITHOUT_VALUE,
} from './shared/alias.ts'
import { actionsOf, type CommandDeclaration, tokensOf } from './shared/arguments.ts'

export interface OwnArguments {
  readonly words: readonly string[]
  /** The text that an alias has given instead of standard input. */
  readonly input?: string | undefined
}

/** One option of the line. `value` is its inline value, or else the next word. */
interface TypedOption {
  readonly name: string
  readonly value: string | undefined
  readonly isInline: boolean
}

interface Match {
  readonly row: Alias | Advice
  readonly takesValue: boolean
  /** Replaces the placeholders in a word of `means`. */
  readonly fill: (word: string) => string
}

/** Leaves an unknown option for the parser. Rejects with StartFailure for one that has advice. */
export async function withOwnOptions(
  declaration: CommandDeclaration,
  { words: typed, alias }: Omit<FoundCommand, 'name'>,
): Promise<OwnArguments> {
  const { aliases = {} } = declaration
  const line = new OwnLine(declaration, typed, alias)
  const queue = [...typed]
  for (let word = queue.shift(); word !== undefined; word = queue.shift()) {
    if (word === '--' || aliases.options === undefined) return line.finish([word, ...queue])
    const option = optionIn(word, queue[0])
    if (option === undefined) {
      line.keep(word)
      continue
    }
    const match = line.rows().flatMap((row) => matchOf(row, option, aliases) ?? [])[0]
    const own = ownOption(declaration, option.name)
    if (match === undefined && own === undefined) {
      await rejectOptionOfTool(declaration, option.name)
      return line.finish([word, ...queue])
    }
    const takesValue = match?.takesValue ?? own!.type === 'string'
    const isCluster = !takesValue && option.isInline && !word.startsWith('--')
    const value = takesValue && !option.isInline ? queue.shift() : undefined
    if (isCluster) queue.unshift(`-${option.value}`)
    if (match !== undefined) line.apply(option.name, match)
    else line.keep(isCluster ? option.name : word, value)
  }
  return line.finish([])
}

/** The line in Samsa's own syntax, while it is being built. */
class OwnLine {
  readonly #declaration: CommandDeclaration
  /** The words as they were typed, the names of their options, and the command's alias. */
  readonly #typed: readonly string[]
  readonly #given: readonly string[]
  readonly #used: Alias[] = []
  readonly #words: string[] = []
  #action: string | undefined
  #input: string | undefined

  constructor(
    declaration: CommandDeclaration,
    typed: readonly string[],
    alias: FoundCommand['alias'],
  ) {
    this.#declaration = declaration
    this.#typed = [
      ...typed,
      ...typed.flatMap((word) => optionIn(word, undefined)?.name ?? []),
      ...(alias ? [alias.matched] : []),
    ]
    this.#given = typed
    this.#action = typed.find((word) => actionsOf(declaration).includes(word))
    if (alias) this.#use(alias.matched, alias)
  }

  /** Returns the rows that apply. An option can select the action only if no word has done so. */
  rows(): (Alias | Advice)[] {
    const action = this.#action ?? this.#actionOfOption()
    return this.#declaration.aliases!.options!.filter(
      (row) =>
        (row.actions?.includes(action ?? '') ?? true) &&
        (row.beside?.some((word) => this.#typed.includes(word)) ?? true) &&
        (!this.#isAction(row) || (this.#action === undefined && !this.#hasMisplacedAction())),
    )
  }

  keep(word: string, value?: string): void {
    this.#words.push(word)
    if (value !== undefined) this.#words.push(value)
  }

  apply(name: string, { row, fill }: Match): void {
    const command = `samsa ${this.#declaration.name}`
    if ('advice' in row)
      throw usageFailure(`Cannot use ${name} here with ${command}. ${row.advice}`)
    this.#use(name, row)
    const [first = '', value] = row.means.split(' ')
    if (this.#isAction(row)) {
      this.#action = first
      this.#words.unshift(first)
    } else if (first === '<') this.#input = fill(value!)
    else for (const word of optionWords(row.means, fill)) this.#words.push(word)
  }

  finish(rest: readonly string[]): OwnArguments {
    const cancelled = this.#used.map(({ cancels }) => cancels)
    const added: string[] = []
    for (const { adds, unless = [] } of this.#used.flatMap(({ defaults = [] }) => defaults)) {
      const given = tokensOf(this.#declaration, [...this.#words, ...added])
      if (given.some((token) => token.kind === 'option' && unless.includes(`--${token.name}`)))
        continue
      for (const word of optionWords(adds, String)) if (!cancelled.includes(word)) added.push(word)
    }
    return { words: [...this.#words, ...added, ...rest], input: this.#input }
  }

  #use(name: string, alias: Alias): void {
    const { needs } = alias
    if (needs && !needs.some((word) => this.#typed.some((each) => each.endsWith(word))))
      throw usageFailure(`This use of '${name}' requires ${needs.join(' or ')}.`)
    this.#used.push(alias)
  }

  /** In `topic --delete KEY alter-config TOPIC`, --delete must not select the action. */
  #hasMisplacedAction(): boolean {
    const { commands = [] } = this.#declaration.aliases!
    const verbs = commands.flatMap(({ typed }) => typed.split(' ')[1]?.split('|') ?? [])
    return this.#given.some((word) => verbs.includes(word))
  }

  #isAction(row: Alias | Advice): boolean {
    return 'means' in row && actionsOf(this.#declaration).includes(row.means)
  }

  #actionOfOption(): string | undefined {
    const row = this.#declaration.aliases!.options!.find(
      (each) => this.#isAction(each) && this.#typed.includes(each.typed),
    )
    return row && (row as Alias).means
  }
}

/** Joins each option with its value, which may start with a dash. */
function optionWords(text: string, fill: (word: string) => string): string[] {
  return (text.match(/--\S+ [^-\s]\S*|\S+/g) ?? []).map((word) => fill(word.replace(' ', '=')))
}

function optionIn(word: string, next: string | undefined): TypedOption | undefined {
  const [, long, longValue, short, shortValue] =
    /^(?:(--[^=]+)(?:=(.*))?|(-[a-zA-Z])(.+)?)$/s.exec(word) ?? []
  const name = long ?? short
  const inline = longValue ?? shortValue
  return name === undefined
    ? undefined
    : { name, value: inline ?? next, isInline: inline !== undefined }
}

function ownOption({ options }: CommandDeclaration, name: string) {
  if (name.startsWith('--')) return ownValue(options, name.slice(2))
  return Object.values(options).find(({ short }) => short === name[1])
}

function matchOf(row: Alias | Advice, option: TypedOption, aliases: Aliases): Match | undefined {
  const [names = '', ...valueWords] = row.typed.split(' ')
  if (!names.split('|').includes(option.name)) return undefined
  const spelling = valueWords.join(' ')
  if (spelling === '') {
    const hasValue = option.isInline && option.name.startsWith('--')
    return hasValue && 'means' in row ? undefined : { row, takesValue: false, fill: String }
  }
  if (spelling === WITHOUT_VALUE) {
    const isBare = !option.isInline && /^-[a-zA-Z-]./.test(`${option.value ?? '--'} `)
    return isBare ? { row, takesValue: false, fill: String } : undefined
  }
  const placeholders = { ...PLACEHOLDERS, ...aliases.placeholders }
  const isPlaceholder = (part: string): boolean => Object.hasOwn(placeholders, part)
  for (const choice of spelling.split('|')) {
    const parts = choice.split(/([A-Z_]+)/)
    const source = parts.map((part) =>
      isPlaceholder(part)
        ? `(?<${part}>${placeholders[part]!.pattern.source})`
        : part.replaceAll(/[.\\]/g, '\\$&'),
    )
    const found = new RegExp(`^${source.join('')}$`, 'u').exec(option.value ?? '')
    if (found === null) continue
    const fill = (word: string): string =>
      word.replaceAll(/[A-Z_]+/g, (name) => {
        const { convert = String } = placeholders[name]!
        return convert(found.groups![name]!)
      })
    return { row, takesValue: true, fill }
  }
  return undefined
}

async function rejectOptionOfTool({ name, aliases }: CommandDeclaration, option: string) {
  if (aliases?.tool === undefined || !option.startsWith('--')) return
  const { TOOLS } = await import('./kafka-tools/tools.ts')
  const { options, withoutEffect } = (await TOOLS[aliases.tool]!()).declaration
  if (!Object.hasOwn({ ...options, ...withoutEffect }, option.slice(2))) return
  throw usageFailure(
    `Cannot use ${option} here with samsa ${name}. Use 'samsa kafka ${aliases.tool}', which ` +
      `takes the options of kafka-${aliases.tool}.sh.`,
  )
}
