// Works out from the command declarations what may be typed next on a command line.
import { ownValue } from '../../../base/own-value.ts'
import { LEVELS } from '../../addons/registry/config.ts'
import { describeOption, type CommandDeclaration } from '../shared/arguments.ts'
import { type OptionDeclaration } from '../../project/option-declaration.ts'

export interface DeclaredCommand {
  readonly name: string
  readonly summary: string
  readonly declaration?: () => Promise<CommandDeclaration>
}

/** A fixed word, such as a command or an option, with its description or ''. */
export type Choice = readonly [word: string, description: string]

export type Expectation =
  | { readonly kind: 'words'; readonly choices: readonly Choice[] }
  | { readonly kind: 'files' | 'directories' }
  | {
      readonly kind: 'topics' | 'groups' | 'subjects'
      /** The values of the options that were typed before, by long name. */
      readonly options: ReadonlyMap<string, string>
    }

const NOTHING: Expectation = { kind: 'words', choices: [] }
const HELP: Choice = ['--help', 'Show the help']

/**
 * Returns what may be typed at the cursor. `before` holds the complete words after the program
 * name, and `current` is the word being typed.
 */
export async function expectationOf(
  commands: readonly DeclaredCommand[],
  before: readonly string[],
  current: string,
): Promise<Expectation> {
  const [name, ...rest] = before
  if (name === undefined && current.startsWith('-')) {
    return { kind: 'words', choices: [HELP, ['--version', 'Print the version']] }
  }
  if (name === undefined || (name === 'help' && rest.length === 0)) {
    return { kind: 'words', choices: commands.map((each) => [each.name, each.summary]) }
  }
  if (name === 'kafka') return inKafkaTool(rest, current)
  const declaration = await commands.find((each) => each.name === name)?.declaration?.()
  return declaration === undefined ? NOTHING : inCommand(declaration, rest, current)
}

async function inKafkaTool([name, ...rest]: readonly string[], current: string) {
  const { TOOLS } = await import('../kafka-tools/tools.ts')
  if (name === undefined) return wordsOf(Object.keys(TOOLS))
  const tool = (await ownValue(TOOLS, name)?.())?.declaration
  if (tool === undefined) return NOTHING
  const options: Record<string, OptionDeclaration> = {}
  for (const [option, [kind, doc]] of Object.entries(tool.options)) {
    const value = /(^|-)file$/.test(option) ? 'FILE' : option.toUpperCase()
    options[option] = { type: kind === 'flag' ? 'boolean' : 'string', value, doc }
  }
  options['command-config'] = { type: 'string', value: 'FILE', doc: 'Read client properties' }
  const subcommands = (await import('../kafka-tools/options.ts')).subcommandsOf(tool)
  const operands = subcommands.length === 0 ? [] : [subcommands.join('|')]
  return inCommand({ name, summary: tool.summary, operands, options }, rest, current)
}

function inCommand(
  declaration: CommandDeclaration,
  before: readonly string[],
  current: string,
): Expectation {
  const { options, operandCount, awaiting, isAfterDashes } = scan(declaration, before)
  const valueOf = (placeholder = ''): Expectation =>
    forPlaceholder(declaration, placeholder, options)
  if (awaiting !== undefined) return valueOf(awaiting.value)
  const { operands } = declaration
  if (isAfterDashes && operands.includes('--')) return { kind: 'files' }
  if (!isAfterDashes && current.startsWith('-')) {
    const inline = /^--([^=]+)=/.exec(current)?.[1]
    if (inline !== undefined) return valueOf(ownValue(declaration.options, inline)?.value)
    return optionsOf(declaration)
  }
  const repeated = operands.at(-1)?.includes('...') ? operands.at(-1) : undefined
  const operand = operands[operandCount] ?? repeated
  if (operand === undefined || operand === '--') return optionsOf(declaration)
  return valueOf(operand)
}

/** Reads an incomplete command line. Unlike parseArguments, it ignores every mistake. */
function scan(declaration: CommandDeclaration, words: readonly string[]) {
  const options = new Map<string, string>()
  let operandCount = 0
  for (let at = 0; at < words.length; at++) {
    const word = words[at]!
    if (word === '--') {
      return { options, operandCount: operandCount + words.length - at - 1, isAfterDashes: true }
    }
    if (!word.startsWith('-')) operandCount++
    const [, long, longValue, short, shortValue] = OPTION.exec(word) ?? []
    const [name, option] =
      Object.entries(declaration.options).find(([each, declared]) => {
        return each === long || (short !== undefined && declared.short === short)
      }) ?? []
    if (name === undefined || option?.type !== 'string') continue
    const value = longValue ?? shortValue ?? words[++at]
    if (value === undefined) return { options, operandCount, awaiting: option }
    options.set(name, value)
  }
  return { options, operandCount }
}

/** `--name`, `--name=value`, `-n` or `-nvalue`. */
const OPTION = /^(?:--([^=]+)(?:=(.*))?|-([^-])(.+)?)$/s

/** Interprets a placeholder of the help, such as `FILE`, `[TOPIC...]` or `list|describe`. */
function forPlaceholder(
  { actions = {}, options: declared }: CommandDeclaration,
  placeholder: string,
  options: ReadonlyMap<string, string>,
): Expectation {
  const name = placeholder.replace(/^\[|\]$/g, '').replace(/\.\.\.$/, '')
  const described = new Map(Object.entries(actions).map(([key, doc]) => [key.split(' ')[0]!, doc]))
  if (name === 'ACTION') return { kind: 'words', choices: [...described] }
  if (/^[a-z][a-z|-]*$/.test(name)) {
    const choices = name.split('|').map((word): Choice => [word, described.get(word) ?? ''])
    return { kind: 'words', choices }
  }
  if (name === 'DIR' || name === 'FOLDER') return { kind: 'directories' }
  if (/^(FILE|PATH|COMMAND)$|\.[a-z]+$/.test(name)) return { kind: 'files' }
  if (name === 'LEVEL' && 'schema-registry' in declared) return wordsOf(LEVELS)
  if (name === 'SUBJECT') return { kind: 'subjects', options }
  if (!('bootstrap-server' in declared)) return NOTHING
  if (name === 'TOPIC') return { kind: 'topics', options }
  return name === 'GROUP' ? { kind: 'groups', options } : NOTHING
}

function optionsOf({ options }: CommandDeclaration): Expectation {
  const choices = Object.entries(options).map(([name, option]): Choice => [
    `--${name}`,
    describeOption(option),
  ])
  return { kind: 'words', choices: [...choices, HELP] }
}

function wordsOf(words: readonly string[]): Expectation {
  return { kind: 'words', choices: words.map((word) => [word, '']) }
}
