// Finds the command that a line's leading words mean, by the aliases in the commands' declarations.
import { ownValue } from '../../base/own-value.ts'
import { usageFailure } from '../../base/start-failure.ts'
import { type Advice, type Alias, TO_LIST_BROKERS } from './shared/alias.ts'
import { actionsOf, type CommandDeclaration } from './shared/arguments.ts'

interface Command {
  readonly name: string
  readonly declaration?: () => Promise<CommandDeclaration>
}

export interface FoundCommand {
  readonly name: string
  readonly words: readonly string[]
  /** The alias that has selected the command, and the words that it has matched. */
  readonly alias?: Alias & { readonly matched: string }
}

/** These are searched first, because loading all commands takes longer than running one. */
const EVERYDAY_COMMANDS = ['topics', 'produce', 'consume', 'groups']
const OTHER_PROGRAMS = ['kcat', 'kafkacat', 'rpk', 'kafkactl']
/** The options with a value that other tools accept before the command or its action. */
const GLOBAL_OPTION = /^(-b|-X|--brokers|--bootstrap-server|--command-config)(=.*)?$/s

/** The jobs that no command with a declaration has. */
const OTHER_JOBS: readonly Advice[] = [
  {
    typed: 'acl|acls|security',
    advice: "Use 'samsa kafka acls', which takes the options of kafka-acls.sh.",
  },
  {
    typed: 'get|list|create|delete acl|acls|access-control-list',
    advice: "Use 'samsa kafka acls', which takes the options of kafka-acls.sh.",
  },
  {
    typed: 'get|list|describe broker|brokers',
    advice: TO_LIST_BROKERS,
  },
  {
    typed: 'broker|brokers|info|metadata',
    advice: TO_LIST_BROKERS,
  },
  { typed: 'dlq|dlt', advice: "Use 'samsa dead-letters'." },
  { typed: '-Q|offsets', advice: "To look up offsets, use 'samsa kafka get-offsets'." },
  { typed: '-t', advice: "To read a topic, use 'samsa consume', and to write, 'samsa produce'." },
  {
    typed: 'exec|shell|pull',
    advice: "Samsa has no container, so run Apache Kafka's scripts as 'samsa kafka TOOL'.",
  },
  {
    typed: 'get|create|describe|alter|delete|rm',
    advice: "Put 'topics' or 'groups' before the action.",
  },
]

/**
 * Returns the first word as the name if it is no alias. Rejects with StartFailure if the spelling
 * has only advice.
 */
export async function findCommand(
  commands: readonly Command[],
  typed: readonly string[],
): Promise<FoundCommand> {
  const line = OTHER_PROGRAMS.includes(typed[0]!) && typed.length > 1 ? typed.slice(1) : typed
  const words = withGlobalOptionsLast(line)
  const [name = '', ...rest] = words
  const own = commands.find((command) => command.name === name)
  // The other commands are loaded only if this line is not Samsa's own.
  if (own && !isUnknownAction(await own.declaration?.(), rest[0]))
    return { name, words: name === typed[0] ? typed.slice(1) : rest }
  const everyday = commands.filter((command) => EVERYDAY_COMMANDS.includes(command.name))
  const found = (await longestMatch(everyday, words)) ?? (await longestMatch(commands, words))
  // A word after an unknown option may be a password, which the error must not repeat.
  if (found === undefined)
    return own
      ? { name, words: rest }
      : ((await scriptNamed(name, rest)) ?? { name: line[0]!, words: rest })
  const { owner, row, matched } = found
  if ('advice' in row) throw usageFailure(`Unknown command '${matched.join(' ')}'. ${row.advice}`)
  // An option that selects the command is also one of its option aliases.
  const remaining = name.startsWith('-') ? words : words.slice(matched.length)
  return {
    name: owner,
    words: [...row.means.split(' ').filter(Boolean), ...remaining],
    alias: { ...row, matched: matched.join(' ') },
  }
}

async function longestMatch(commands: readonly Command[], words: readonly string[]) {
  const declarations = await Promise.all(commands.map(async (each) => each.declaration?.()))
  const rows = declarations.flatMap((each) =>
    (each?.aliases?.commands ?? []).map((row) => ({ owner: each!.name, row })),
  )
  return [...rows, ...OTHER_JOBS.map((row) => ({ owner: '', row }))]
    .flatMap((each) => {
      const matched = matchedWords(each.row.typed, words)
      return matched === undefined ? [] : [{ ...each, matched }]
    })
    .toSorted((a, b) => b.matched.length - a.matched.length)[0]
}

function isUnknownAction(declaration: CommandDeclaration | undefined, word = ''): boolean {
  if (declaration?.aliases === undefined || !/^\w/.test(word)) return false
  const actions = actionsOf(declaration)
  return actions.length > 0 ? !actions.includes(word) : declaration.operands.length === 0
}

function matchedWords(spelling: string, words: readonly string[]): string[] | undefined {
  const choices = spelling.split(' ').map((word) => word.split('|'))
  if (words[0]?.startsWith('-')) {
    const isMode = (mode: string): boolean =>
      mode.startsWith('-') && words.some((word) => word.startsWith(mode))
    const mode = choices[0]!.find(isMode)
    return mode === undefined ? undefined : [mode]
  }
  const leading = words.slice(0, choices.length)
  return choices.every((choice, i) => choice.includes(leading[i]!)) ? leading : undefined
}

/** Accepts `kafka-topics.sh`, `kafka-topics` and `configs` as `kafka TOOL`. */
async function scriptNamed(name: string, rest: readonly string[]) {
  const { TOOLS } = await import('./kafka-tools/tools.ts')
  const tool = name.replaceAll(/^kafka-|\.sh$/g, '')
  return ownValue(TOOLS, tool) && { name: 'kafka', words: [tool, ...rest] }
}

function withGlobalOptionsLast(words: readonly string[]): readonly string[] {
  const leading: string[] = []
  const global: string[] = []
  let at = 0
  for (; at < words.length && leading.length < 2; at++) {
    const word = words[at]!
    const match = GLOBAL_OPTION.exec(word)
    if (match === null && word.startsWith('-')) break
    if (match === null) leading.push(word)
    else global.push(word)
    if (match !== null && match[2] === undefined && at + 1 < words.length) global.push(words[++at]!)
  }
  return [...leading, ...words.slice(at), ...global]
}
