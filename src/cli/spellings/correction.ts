// Answers a rejected command line in another tool's spelling with Samsa's command. The whole command
// is printed only if every word is understood and safe to repeat. Otherwise options are named.
import { likelyTypo } from '../../../base/nearest.ts'
import { ownValue } from '../../../base/own-value.ts'
import { printable } from '../../../base/printable.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { DEFAULT_ADDRESS } from '../../client/printed-command.ts'
import { echoInto } from '../../platform/shell.ts'
import { subcommandsOf } from '../kafka-tools/options.ts'
import { TOOLS } from '../kafka-tools/tools.ts'
import { type CommandDeclaration, parseArguments, repeatedOptions } from '../shared/arguments.ts'
import type { CommandContext } from '../shared/context.ts'
import { RUN_SERVERS } from '../shared/default-cluster.ts'
import { errorText } from '../shared/error-text.ts'
import { shellWord, withProgramName } from '../shared/hints.ts'
import { findJob, type FoundJob, withGlobalOptionsLast, withoutProgram } from './find-job.ts'
import type { Draft, Job } from './job.ts'
import { type OwnOption, type OwnOptions, translate } from './translate.ts'

export interface Correction {
  /** The whole command without the program's name, if it is certain. */
  readonly words?: readonly string[]
  readonly input?: Draft['input']
  readonly notes: readonly string[]
}

type Commands = readonly {
  readonly name: string
  readonly declaration?: () => Promise<CommandDeclaration>
}[]

interface Surroundings {
  readonly commands: Commands
  /** The address for the tools of `samsa kafka`, which have no default. */
  readonly servers: string
}

/** The options and operands that Samsa's command accepts. */
interface Target {
  readonly own: OwnOptions
  readonly accepts: (draft: Draft, words: readonly string[]) => boolean
}

/** Matches a named secret, a JAAS entry, and a URL or an address with a password. */
const SECRET =
  /(pass|pwd|secret|token|jaas|cred|auth|hmac|keystore|api.?key|user.info).*[=:]|LoginModule|:.*@/is

/** Returns the whole error text, or undefined if the command line has no other tool's spelling. */
export async function correctedError(
  context: CommandContext,
  commands: Commands,
  words: readonly string[],
  error: StartFailure,
): Promise<string | undefined> {
  const servers = context.environment[RUN_SERVERS] || DEFAULT_ADDRESS
  const correction = await correctionOf(words, { commands, servers })
  if (correction === undefined) return undefined
  // The table's advice replaces that of the error, which follows its first sentence.
  const [sentence = ''] = error.message.split(/(?<=\.)\s(?=[A-Z])/)
  const problem = SECRET.test(sentence) ? 'Invalid command line.' : sentence
  const { notes, input } = correction
  if (correction.words === undefined) return errorText(context, [problem, ...notes].join('\n'))
  const [name, ...rest] = correction.words
  const command = [withProgramName(`samsa ${name}`, context.program), ...rest.map(shellWord)]
  if (input?.[0] === '<') command.push('<', shellWord(input[1]))
  if (input?.[0] === '|') command.unshift(echoInto(process.platform, shellWord(input[1])))
  const ending = notes.length === 0 ? '' : errorText(context, notes.join('\n'), '')
  return `${errorText(context, `${problem} Use:`)}  ${command.join(' ')}\n${ending}`
}

export async function correctionOf(
  typed: readonly string[],
  surroundings: Surroundings,
): Promise<Correction | undefined> {
  const { commands } = surroundings
  const words = withoutProgram(typed)
  const [name = '', ...rest] = withGlobalOptionsLast(words)
  const isOwn = commands.some((command) => command.name === name)
  const script = name.replace(/^.*[/\\]/, '').replaceAll(/^kafka-|\.(sh|bat)$/g, '')
  const found =
    findJob(words) ??
    (isOwn || script === 'storage'
      ? { job: { spelling: name, command: isOwn ? name : script }, leading: [name], rest }
      : findJob([script, ...rest]))
  // `kafka-acls --list` is the script, but `consumer-groups list` is not.
  if (!isOwn && ownValue(TOOLS, script) && (script !== name || found === undefined)) {
    const { notes, ...whole } = await toolCorrection(script, rest, surroundings)
    return { ...whole, notes: whole.words ? notes : [toolAdvice(script), ...notes] }
  }
  if (found === undefined || name === 'kafka') return undefined
  const isRespelled = typed[0] !== name || !isOwn
  return jobCorrection(found, { isRespelled, rest }, surroundings)
}

async function jobCorrection(
  { job, leading, rest }: FoundJob,
  typed: { readonly isRespelled: boolean; readonly rest: readonly string[] },
  surroundings: Surroundings,
): Promise<Correction | undefined> {
  const notes = job.note === undefined ? [] : [job.note]
  if (job.command === undefined) return { notes }
  const path = job.command.split(' ')
  const help = [...path.slice(0, path[0] === 'kafka' ? 2 : 1), '--help']
  if (/--(version|help)$/.test(job.command)) return { words: path, notes }
  const isRenamed = typed.isRespelled || leading.some((word, i) => word !== path[i])
  if (isRenamed && rest.some((word) => word === '--help' || word === '-h')) {
    return { words: help, notes }
  }
  const target = await targetOf(path, surroundings.commands)
  const draft = translate(job, target.own, rest)
  const whole = wholeCommand(draft, target, surroundings)
  const isForeign = isRenamed || draft.isForeign
  if (whole !== undefined) {
    return isForeign ? { ...whole, notes: [...new Set([...notes, ...draft.notes])] } : undefined
  }
  const { tool } = job
  if (tool !== undefined && draft.unknown.length > 0) {
    const asScript = await toolCorrection(tool, typed.rest, surroundings)
    if (asScript.words !== undefined) return asScript
  }
  const unknown = await unknownAdvice(draft, job, target.own)
  if (!isForeign && !unknown.some((line) => line.includes('samsa kafka'))) return undefined
  const advice = [...draft.renames, ...draft.notes, ...unknown]
  return {
    notes: [
      ...(isRenamed ? [`Use 'samsa ${draft.command}'.`] : []),
      ...new Set([...notes, ...advice]),
      `Run 'samsa ${help.join(' ')}' for usage.`,
    ],
  }
}

async function unknownAdvice(draft: Draft, { tool }: Job, own: OwnOptions): Promise<string[]> {
  const ofTool = tool === undefined ? undefined : (await targetOf(['kafka', tool], [])).own
  // A word after an unknown option may be its value, so only the first one is surely an option.
  return draft.unknown.slice(0, 1).map((name) => {
    if (name.startsWith('--') && ofTool?.has(name)) return toolAdvice(tool!, name)
    const near = likelyTypo(
      name.slice(2),
      [...own.keys()].map((each) => each.slice(2)),
    )
    return near === undefined
      ? `'samsa ${draft.command}' has no option ${name}.`
      : `Did you mean --${near}?`
  })
}

function toolAdvice(tool: string, what = 'the options'): string {
  return `'samsa kafka ${tool}' takes ${what} of kafka-${tool}.sh.`
}

/** The command for `samsa kafka TOOL` is certain if that tool accepts all the words. */
async function toolCorrection(
  tool: string,
  words: readonly string[],
  surroundings: Surroundings,
): Promise<Correction> {
  const path = ['kafka', tool]
  if (words.length === 0 || words.includes('--help')) {
    return { words: [...path, '--help'], notes: [] }
  }
  const target = await targetOf(path, [])
  const draft = translate({ spelling: tool, command: path.join(' ') }, target.own, words)
  return { ...wholeCommand(draft, target, surroundings), notes: [...draft.notes] }
}

function wholeCommand(
  draft: Draft,
  { own, accepts }: Target,
  { servers }: Surroundings,
): Omit<Correction, 'notes'> | undefined {
  const needsAddress = draft.command.startsWith('kafka ') && own.has('--bootstrap-server')
  if (needsAddress && !draft.has('--bootstrap-server', '--bootstrap-controller', '--broker-list')) {
    draft.add('--bootstrap-server', servers)
  }
  const { operands, options, input } = draft
  const words = [
    ...draft.command.split(' '),
    ...operands,
    // Samsa would read a leading dash as an option, and a shell would expand a leading ~ or =.
    ...options.flatMap(([name, value]) =>
      value === undefined ? name : /^(-\D|[~=])/.test(value) ? `${name}=${value}` : [name, value],
    ),
  ]
  const free = [...operands, ...(input ? [input[1]] : [])]
  const isSafe =
    [...words, ...free].every(isRepeatable) &&
    !options.some(([name, value]) => value !== undefined && isSecret(name, value)) &&
    !free.some((word) => /^[-~=]/.test(word)) &&
    (input?.[0] !== '|' || isEchoed(input[1]))
  return draft.isCertain && isSafe && accepts(draft, words) ? { words, input } : undefined
}

function isSecret(option: string, value: string): boolean {
  return SECRET.test(`${option}=`) || (option === '--user' && value.includes(':'))
}

function isRepeatable(word: string): boolean {
  // No quoting protects these characters in all shells of Windows.
  const isExpanded = process.platform === 'win32' && /[$`"]|%\w+%/.test(word)
  return !SECRET.test(word) && printable(word) === word && !isExpanded
}

/** Some shells' echo interprets backslashes, and that of cmd.exe prints the quotes. */
function isEchoed(text: string): boolean {
  return !text.includes('\\') && (process.platform !== 'win32' || shellWord(text) === text)
}

async function targetOf([name, tool = '']: readonly string[], commands: Commands): Promise<Target> {
  const own = new Map<string, OwnOption>()
  if (name === 'kafka') {
    const { declaration } = await TOOLS[tool]!()
    const kinds = [
      ['command-config', 'value'] as const,
      ...Object.entries(declaration.withoutEffect ?? {}),
      ...Object.entries(declaration.options).map(([option, [kind]]) => [option, kind] as const),
    ]
    for (const [option, kind] of kinds) own.set(`--${option}`, { name: `--${option}`, kind })
    const subcommands = subcommandsOf(declaration)
    const actions = Object.keys(declaration.actions ?? {})
    const accepts: Target['accepts'] = ({ operands }, words) =>
      operands.every((it) => subcommands.includes(it)) &&
      (actions.length === 0 ||
        actions.some((it) => words.includes(it) || words.includes(`--${it}`)))
    return { own, accepts }
  }
  const declaration = await commands.find((command) => command.name === name)!.declaration!()
  for (const [option, { short, type }] of Object.entries(declaration.options)) {
    const entry: OwnOption = { name: `--${option}`, kind: type === 'string' ? 'value' : 'flag' }
    own.set(entry.name, entry)
    if (short !== undefined) own.set(`-${short}`, entry)
  }
  return { own, accepts: (draft, words) => isValid(declaration, draft, words.slice(1)) }
}

function isValid(declaration: CommandDeclaration, draft: Draft, words: readonly string[]): boolean {
  const needsName = /^(topics (create|alter|delete)|groups (describe|reset|delete))$/
  if (needsName.test(draft.command) && draft.operands.length === 0) return false
  const takesTopics = /^(topics|produce|consume)/.test(draft.command) && !draft.has('--regex')
  if (takesTopics && !draft.operands.every((name) => /^[\w.-]+$/.test(name))) return false
  if (draft.command.endsWith(' list') && draft.operands.length > 0) return false
  try {
    parseArguments(declaration, words)
  } catch (error) {
    if (error instanceof StartFailure) return false
    throw error
  }
  return repeatedOptions(declaration, words).length === 0
}
