// Builds the command line that repeats one hazard of `samsa run --chaos`. It ends up in CI logs and
// reports, so passwords are replaced.
import { isSecret } from '../../config/describe.ts'
import { quoted } from '../platform/shell.ts'

/** The arguments of `samsa run`, split at `--`. */
export interface RunArguments {
  /** How the user starts Samsa, already quoted, such as `npx samsa`. */
  readonly program: string
  readonly flags: readonly string[]
  readonly command: readonly string[]
  readonly platform: NodeJS.Platform
}

const PLACEHOLDER = 'PASSWORD'
/** Matches the end of the name of an option or variable whose value is probably a secret. */
const SECRET_NAME = String.raw`(?:password|passwd|secret|token|api[-_.]?key|jaas\.config|user[._]info)`
const SECRET_OPTION = new RegExp(String.raw`^-[\w.-]*${SECRET_NAME}$`, 'i')
/** A word that consists of one assignment, whose value may contain spaces. */
const SECRET_WORD = new RegExp(
  String.raw`^([\w.-]*(?:jaas\.config)=|-[\w.-]*${SECRET_NAME}=).*`,
  'is',
)
/** An assignment anywhere in a word, such as a line for `sh -c`. */
const SECRET_ASSIGNMENT = new RegExp(
  String.raw`(${SECRET_NAME}=|(?<![\w-])--[\w.-]*${SECRET_NAME} +)(?:"[^"]*"|'[^']*'|[^\s&;]+)`,
  'gi',
)
const URL_PASSWORD = /(:\/\/[^\s/:@]*:)[^\s/]+@/g

/** Returns the user's command line, with `--chaos-only hazard` in place of the chaos selection. */
export function repeatCommand(given: RunArguments, hazard: string): string {
  const { flags, command } = withoutPasswords(given)
  const kept = flags.filter(
    (word, i) => !/^--chaos(-only(=.*)?)?$/s.test(word) && flags[i - 1] !== '--chaos-only',
  )
  const words = ['run', '--chaos-only', hazard, ...kept, '--', ...command]
  return [given.program, ...words.map((word) => quoted(given.platform, word))].join(' ')
}

export function withoutPasswords(given: RunArguments): Pick<RunArguments, 'flags' | 'command'> {
  const secrets = new Set<string>()
  const flags = given.flags.map((word, i) => {
    const [, inline, prefix = ''] = /^(?=(--user|--set)=)([^=]*=)/.exec(word) ?? []
    const value = word.slice(prefix.length)
    const start = secretStart(inline ?? given.flags[i - 1], value)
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

/** Returns the index at which the secret in the value of one of Samsa's options starts, if any. */
function secretStart(option: string | undefined, value: string): number | undefined {
  if (option === '--user') return value.indexOf(':') + 1
  if (option !== '--set') return undefined
  const at = value.indexOf('=')
  return at < value.length - 1 && isSecret(value.slice(0, at)) ? at + 1 : undefined
}
