// Removes known passwords from traces and reports, which end up in CI artifacts. A failure message
// often quotes a client's configuration or a command line.

export const PASSWORD_PLACEHOLDER = 'PASSWORD'

/** A password such as "test" or "1234", which also occurs in ordinary text. */
const WORD_LIKE_PASSWORD = /^(?:[A-Za-z][a-z]{0,7}|.{1,4})$/
const PASSWORD_LABEL = String.raw`(?:[Pp]assw(?:or)?d|PASSWORD|[Ss]ecret|SECRET)\W{1,6}`
const SECRET_SETTING = /(?:password|passwd|secret)$/i
const JAAS_PASSWORD = /\b(?:password|user_[^\s=]+)\s*=\s*"((?:[^"\\]|\\.)+)"/g
/** Fields with fixed values, which programs compare. */
const FIXED_FIELDS = new Set(['kind', 'outcome', 'verdict', 'hazard'])

export class PasswordMask {
  readonly #pattern: RegExp | undefined
  readonly #spellings: readonly string[]

  /** `settings` has configuration keys or environment variables, which may contain passwords. */
  constructor(
    users: Readonly<Record<string, string>> = {},
    settings: Readonly<Record<string, string>> = {},
  ) {
    const logins = Object.entries(users)
    const passwords = [...Object.values(users), ...Object.entries(settings).flatMap(passwordsIn)]
    const basicAuth = logins.map((login) => Buffer.from(login.join(':')).toString('base64'))
    const labels = [PASSWORD_LABEL, ...logins.map(([name]) => `\\b${escapeRegExp(name)}:`)].join(
      '|',
    )
    this.#spellings = [...passwords.flatMap(spellingsOf), ...basicAuth]
    const patterns = [...new Set(this.#spellings)]
      .filter((text) => text !== '')
      // One password may start with another.
      .sort((one, other) => other.length - one.length)
      .map((text) =>
        WORD_LIKE_PASSWORD.test(text)
          ? `(?<=${labels})${escapeRegExp(text)}(?!\\w)`
          : escapeRegExp(text),
      )
    this.#pattern = patterns.length === 0 ? undefined : new RegExp(patterns.join('|'), 'g')
  }

  text(text: string): string {
    if (this.#pattern === undefined) return text
    const parts = text.replaceAll(this.#pattern, PASSWORD_PLACEHOLDER).split('...')
    return parts.map((part, i) => (i < parts.length - 1 ? this.#maskEnd(part) : part)).join('...')
  }

  /** Masks the start of a password at the end of a truncated text. */
  #maskEnd(text: string): string {
    let longest = 0
    for (const spelling of this.#spellings) {
      for (let length = Math.min(spelling.length, text.length); length > longest; length--) {
        if (text.endsWith(spelling.slice(0, length))) longest = length
      }
    }
    if (longest === 0 || WORD_LIKE_PASSWORD.test(text.slice(-longest))) return text
    return text.slice(0, -longest) + PASSWORD_PLACEHOLDER
  }

  /** Masks the strings in JSON data. */
  data<Data extends object>(data: Data): Data {
    if (this.#pattern === undefined) return data
    const masked = (field: string, value: unknown): unknown =>
      typeof value === 'string' && !FIXED_FIELDS.has(field) ? this.text(value) : value
    return JSON.parse(JSON.stringify(data, masked)) as Data
  }
}

function passwordsIn([name, value]: readonly [string, string]): string[] {
  if (SECRET_SETTING.test(name)) return [value]
  return Array.from(value.matchAll(JAAS_PASSWORD), ([, password]) => password!)
}

/** Returns a password as it appears in plain text, in a quoted string and in a URL. */
function spellingsOf(password: string): string[] {
  const inUrl = encodeURIComponent(password.toWellFormed())
  return [password, JSON.stringify(password).slice(1, -1), inUrl]
}

function escapeRegExp(text: string): string {
  return text.replaceAll(/[\\^$.*+?()[\]{}|]/g, String.raw`\$&`)
}
