// Parses the arguments of `samsa COMMAND` into options and operands, using parseArgs from
// node:util. The same declarations generate the help text and docs/reference/commands.md.
import { parseArgs } from 'node:util'
import { TERMINAL_COLUMNS, wrapText } from '../../../base/wrap.ts'
import { likelyTypo } from '../../../base/nearest.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { OptionDeclaration, OptionValues } from '../../project/option-declaration.ts'
import type { Aliases } from './alias.ts'

export { wrapText }

export interface CommandDeclaration {
  readonly name: string
  /** One or more sentences, without the final period. */
  readonly summary: string
  /** Operands as the help shows them: `TOPIC`, `[FILE]`. */
  readonly operands: readonly string[]
  /** The subcommands, which are passed as the first operand, and their descriptions. */
  readonly actions?: Readonly<Record<string, string>>
  readonly options: Readonly<Record<string, OptionDeclaration>>
  /** The actions that delete records or offsets. They name a broker that nobody has chosen. */
  readonly deletes?: readonly string[]
  /** Example command lines for the help. */
  readonly examples?: readonly string[]
  /** Other tools' spellings, which the help does not show. */
  readonly aliases?: Aliases
}

export interface Arguments<D extends Pick<CommandDeclaration, 'options'>> {
  readonly options: OptionValues<D['options']>
  readonly operands: readonly string[]
}

/**
 * Parses `words` according to the declaration. Throws StartFailure with exit code 2 on a usage
 * error.
 */
export function parseArguments<D extends CommandDeclaration>(
  declaration: D,
  words: readonly string[],
): Arguments<D> {
  const values: Record<string, unknown> = {}
  for (const [name, option] of Object.entries(declaration.options)) {
    values[name] = option.multiple ? [] : option.type === 'boolean' ? false : undefined
  }
  const operands: string[] = []
  for (const token of tokensOf(declaration, words)) {
    if (token.kind === 'positional') operands.push(token.value)
    if (token.kind === 'option') takeOption(declaration, values, token)
  }
  checkOperands(declaration, operands)
  return { options: values as Arguments<D>['options'], operands }
}

/** Returns the words that the command takes as its first operand, if it has actions. */
export function actionsOf({ actions, operands }: CommandDeclaration): string[] {
  if (actions) return Object.keys(actions).map((action) => action.split(' ')[0]!)
  return /^\[?([a-z-]+(?:\|[a-z-]+)+)\]?$/.exec(operands[0] ?? '')?.[1]!.split('|') ?? []
}

export function tokensOf({ options }: CommandDeclaration, words: readonly string[]) {
  const args = [...words]
  return parseArgs({ args, options, strict: false, allowPositionals: true, tokens: true }).tokens
}

/** Returns the options that take one value, but are given with different values. */
export function repeatedOptions(
  declaration: CommandDeclaration,
  words: readonly string[],
): string[] {
  const given = tokensOf(declaration, words).filter((token) => token.kind === 'option')
  return Object.keys(declaration.options).filter((option) => {
    const values = given.filter(({ name }) => name === option).map(({ value }) => value)
    return !declaration.options[option]!.multiple && new Set(values).size > 1
  })
}

/** Splits a list whose items have no spaces. PowerShell passes an unquoted `a,b` as `a b`. */
export function splitList(text: string): string[] {
  return text.trim().split(/\s*,\s*|\s+/)
}

interface OptionToken {
  readonly name: string
  readonly rawName: string
  readonly value: string | undefined
  readonly inlineValue: boolean | undefined
}

function takeOption(
  { name: command, options }: CommandDeclaration,
  values: Record<string, unknown>,
  token: OptionToken,
): void {
  if (!Object.hasOwn(options, token.name)) {
    const names = Object.keys(options)
    const longer = names.filter(
      (name) => name.endsWith(`-${token.name}`) && !name.startsWith('no-'),
    )
    const near = longer.length === 1 ? longer[0] : likelyTypo(token.name, names)
    const hint =
      near === undefined ? `Run 'samsa ${command} --help' for usage.` : `Did you mean --${near}?`
    throw usageFailure(`Unknown option ${token.rawName} for samsa ${command}. ${hint}`)
  }
  const option = options[token.name]!
  if (option.type === 'boolean') {
    if (token.value !== undefined)
      throw usageFailure(`Option ${token.rawName} does not take a value.`)
    values[token.name] = true
    return
  }
  const isOption = !token.inlineValue && /^-[^\d]/.test(token.value ?? '')
  if (token.value === undefined || isOption) {
    throw usageFailure(`Option ${token.rawName} requires a value (${option.value ?? 'VALUE'}).`)
  }
  if (option.multiple) (values[token.name] as string[]).push(token.value)
  else values[token.name] = token.value
}

function checkOperands(declaration: CommandDeclaration, operands: readonly string[]): void {
  const { name, operands: declared } = declaration
  const isOpen = declared.at(-1)?.endsWith('...]') ?? false
  if (operands.length > declared.length && !isOpen) {
    throw usageFailure(
      `Unexpected argument '${operands[declared.length]}'. Run 'samsa ${name} --help' for ` +
        'usage.',
    )
  }
  const missing = declared.slice(operands.length).find((operand) => !operand.startsWith('['))
  if (missing !== undefined) {
    throw usageFailure(`Missing argument ${missing}. Run 'samsa ${name} --help' for usage.`)
  }
}

type Row = readonly [name: string, text: string]

const USAGE = 'Usage: '
const REFERENCE_LINE = 'See docs/reference/commands.md in the Samsa package for details.\n'
/** A name that is longer than this is printed on a line of its own. */
const MAX_NAME_COLUMNS = 30
const MAX_OPTION_COLUMNS = 24

/** Returns each option as the help shows it, such as `-p, --port N`, with its description. */
export function optionRows({ options }: Pick<CommandDeclaration, 'options'>): Row[] {
  return Object.entries(options).map(([option, { short, value, type, ...described }]) => {
    const names = `${short ? `-${short}, ` : ''}--${option}`
    return [type === 'boolean' ? names : `${names} ${value ?? 'VALUE'}`, describeOption(described)]
  })
}

/** Returns the usage line of a command, such as `samsa consume TOPIC [OPTIONS]`. */
export function usageOf({ name, operands, options }: CommandDeclaration): string {
  // Arguments after `--` are not options of this command.
  const optionsAt = operands.includes('--') ? operands.indexOf('--') : operands.length
  const hasOptions = Object.keys(options).length > 0
  const shown = hasOptions ? operands.toSpliced(optionsAt, 0, '[OPTIONS]') : operands
  return ['samsa', name, ...shown].join(' ')
}

/** Returns the help text of a command, including the final line break. */
export function helpOf(declaration: CommandDeclaration): string {
  const { summary, actions, options, examples } = declaration
  const usageLines = wrapText(usageOf(declaration), TERMINAL_COLUMNS - USAGE.length)
  const usageText = usageLines.join(`\n${' '.repeat(USAGE.length)}`)
  const parts = [`${wrapText(`${summary}.`).join('\n')}\n\n${USAGE}${usageText}\n`]
  if (actions) parts.push(`Actions:\n${columns(Object.entries(actions))}`)
  for (const section of optionSections(declaration)) parts.push(section)
  if (examples) parts.push(`Examples:\n${examples.map((line) => `  ${line}\n`).join('')}`)
  if (Object.values(options).some(({ brief }) => brief !== undefined)) parts.push(REFERENCE_LINE)
  return parts.join('\n')
}

function optionSections({ options }: CommandDeclaration): string[] {
  const all = Object.entries(options)
  const starts = all.flatMap(([, { heading }], at) => (heading !== undefined || at === 0 ? at : []))
  return starts.map((start, i) => {
    const members = all.slice(start, starts[i + 1])
    const { heading, actions } = members[0]![1]
    const headingNamesActions =
      heading !== undefined && members.every(([, one]) => one.actions?.join() === actions?.join())
    const shown = members.map(([name, option]) => {
      const doc = option.brief ?? option.doc
      return [name, { ...option, doc, ...(headingNamesActions && { actions: [] }) }] as const
    })
    const rows = optionRows({ options: Object.fromEntries(shown) })
    return `${heading ?? 'Options'}:\n${columns(rows, 2, MAX_OPTION_COLUMNS)}`
  })
}

/** Formats rows of name and description as two aligned, wrapped columns. */
export function columns(rows: readonly Row[], indent = 2, maxWidth = MAX_NAME_COLUMNS): string {
  const fitting = rows.map(([name]) => name.length).filter((width) => width <= maxWidth)
  const width = Math.max(0, ...fitting)
  const margin = ' '.repeat(indent + width + 2)
  return rows
    .map(([name, text]) => {
      const lines = wrapText(text, TERMINAL_COLUMNS - margin.length)
      const start = ' '.repeat(indent) + name.padEnd(width)
      const first = name.length > width ? `${start}\n${margin}` : `${start}  `
      return `${first}${lines.join(`\n${margin}`)}\n`
    })
    .join('')
}

export function describeOption({
  actions,
  doc,
}: Pick<OptionDeclaration, 'actions' | 'doc'>): string {
  return actions?.length ? `${actions.join(', ')}: ${doc}` : doc
}
