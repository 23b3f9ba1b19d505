// Builds the command line that repeats one hazard of `samsa run --chaos`. It ends up in CI logs and
// reports, so passwords are replaced.
import { quoteForShell } from '../../../../base/shell-words.ts'
import { isSecret } from '../../../config/describe.ts'
import { PASSWORD_PLACEHOLDER as PLACEHOLDER } from '../../../testing/trace/password-mask.ts'

/** The arguments of `samsa run`, split at `--`. */
export interface RunArguments {
  /** How the user starts Samsa, already quoted, such as `npx samsa`. */
  readonly program: string
  readonly flags: readonly string[]
  readonly command: readonly string[]
  readonly platform: NodeJS.Platform
}

/** Matches the end of the name of an option or variable whose value is probably a secret. */
const SECRET_NAME = String.raw`(?:password|passwd|secret|token|api[-_.]?key|jaas\.config|user[._]info)`
const SECRET_OPTION = new RegExp(String.raw`^-[\w.-]*${SECRET_NAME}$`, 'i')
/** A word that consists of one assignment, whose value may contain spaces. */
const SECRET_WORD = new RegExp(
  String.raw`^([\w.-]*(?:jaas\.config)=|-[\w.-]*${SECRET_NAME}=).*`,
  'is',
)
/**
 * Matches `NAME=VALUE` or `--NAME VALUE` with a secret's name anywhere in a word. A word can be a
 * whole command line, as with `sh -c`.
 */
const SECRET_ASSIGNMENT = new RegExp(
  String.raw`(${SECRET_NAME}=|(?<![\w-])--[\w.-]*${SECRET_NAME} +)(?:"[^"]*"|'[^']*'|[^\s&;]+)`,
  'gi',
)
const SECRET_VARIABLE = new RegExp(String.raw`^([\w.-]*(?:${SECRET_NAME}|jaas_config)=).*`, 'is')
const URL_PASSWORD = /(:\/\/[^\s/:@]*:)[^\s/]+@/g
/**
 * Words that PowerShell changes unless they are quoted. It splits `-Da.b=c` at the dot. When it
 * calls a script, such as the wrappers that npm installs, it drops `--` and splits `-a:b`.
 */
const POWERSHELL_PARAMETER = /^--$|^-[^-].*[.:]/
/** Words for which double quotes mean something else in PowerShell than in cmd.exe. */
const POWERSHELL_SPECIAL = /[$`"\u201C-\u201E]|\\$/

/**
 * Returns the user's command line, with passwords masked and with `--chaos-only hazard` in place of
 * the chaos selection.
 */
export function repeatCommand(given: RunArguments, hazard: string): string {
  const quote = (word: string): string => {
    const text = quoteForShell(given.platform, word)
    const needsMore = given.platform === 'win32' && text === word && POWERSHELL_PARAMETER.test(word)
    return needsMore ? `"${word}"` : text
  }
  return [given.program, ...repeatedWords(given, hazard).map(quote)].join(' ')
}

/**
 * Like `repeatCommand`, for PowerShell on Windows. Returns undefined on other platforms, and if the
 * line from `repeatCommand` works in PowerShell too.
 *
 * The line requires PowerShell 7.3 if an argument is empty, contains a double quote or ends with a
 * backslash.
 */
export function powerShellCommand(given: RunArguments, hazard: string): string | undefined {
  if (given.platform !== 'win32') return undefined
  const words = repeatedWords(given, hazard)
  // PowerShell treats a quoted first word as a string, unless the call operator precedes it.
  const isQuoted = given.program.startsWith('"')
  if (!isQuoted && !words.some((word) => POWERSHELL_SPECIAL.test(word))) return undefined
  return [isQuoted ? `& ${given.program}` : given.program, ...words.map(powerShellWord)].join(' ')
}

function powerShellWord(word: string): string {
  if (quoteForShell('win32', word) === word && !POWERSHELL_PARAMETER.test(word)) return word
  // PowerShell also accepts typographic quotes as delimiters.
  return `'${word.replaceAll(/['\u2018-\u201B]/g, '$&$&')}'`
}

function repeatedWords(given: RunArguments, hazard: string): string[] {
  const { flags, command } = withoutPasswords(given)
  // Only the original selection leads to the combined round. A repetition never accepts anything.
  const others = flags.filter((word) => word !== '--accept')
  if (hazard === 'combined') return ['run', ...others, '--', ...command]
  const kept = others.filter(
    (word, i) =>
      !/^--chaos(-basic|-quick|-only(=.*)?)?$/s.test(word) && others[i - 1] !== '--chaos-only',
  )
  return ['run', '--chaos-only', hazard, ...kept, '--', ...command]
}

export function withoutPasswords(given: RunArguments): Pick<RunArguments, 'flags' | 'command'> {
  const secrets = new Set<string>()
  const flags = given.flags.map((word, i) => {
    const [, inline, prefix = ''] = /^(?=(--user|--set|--env)=)([^=]*=)/.exec(word) ?? []
    const value = word.slice(prefix.length)
    const option = inline ?? given.flags[i - 1]
    if (option === '--env') return prefix + maskedVariable(value)
    const start = secretStart(option, value)
    if (start === undefined) return word
    secrets.add(value.slice(start))
    return prefix + value.slice(0, start) + PLACEHOLDER
  })
  const command = given.command.map((word, i) => {
    if (SECRET_OPTION.test(given.command[i - 1] ?? '') && !word.startsWith('-')) return PLACEHOLDER
    const masked = word
      .replace(SECRET_WORD, `$1${PLACEHOLDER}`)
      .replaceAll(SECRET_ASSIGNMENT, `$1${PLACEHOLDER}`)
      .replaceAll(URL_PASSWORD, `$1${PLACEHOLDER}@`)
    // A password such as "test" can also be an ordinary word, as in `npm test`, so it is replaced
    // only where it is a value.
    const isOptionValue = /^-[^=]+$/.test(given.command[i - 1] ?? '')
    if (isOptionValue && secrets.has(word)) return PLACEHOLDER
    const secret = [...secrets].find(
      (one) => masked.endsWith(`=${one}`) || masked.endsWith(`:${one}`),
    )
    return secret === undefined ? masked : masked.slice(0, -secret.length) + PLACEHOLDER
  })
  return { flags, command }
}

function maskedVariable(assignment: string): string {
  return assignment
    .replace(SECRET_VARIABLE, `$1${PLACEHOLDER}`)
    .replaceAll(SECRET_ASSIGNMENT, `$1${PLACEHOLDER}`)
    .replaceAll(URL_PASSWORD, `$1${PLACEHOLDER}@`)
}

/** Returns the index at which the secret in the value of one of Samsa's options starts, if any. */
function secretStart(option: string | undefined, value: string): number | undefined {
  if (option === '--user') return value.indexOf(':') + 1
  if (option !== '--set') return undefined
  const at = value.indexOf('=')
  return at < value.length - 1 && isSecret(value.slice(0, at)) ? at + 1 : undefined
}
