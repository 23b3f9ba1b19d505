// Parses JAAS configuration in the format of javax.security.auth.login.Configuration: a single
// login module in `sasl.jaas.config`, or the named sections of the file given by
// java.security.auth.login.config. It holds a broker's users and a client's credentials.

export interface LoginModule {
  /** The Java class name, such as org.apache.kafka.common.security.plain.PlainLoginModule. */
  readonly className: string
  readonly options: ReadonlyMap<string, string>
}

/**
 * A JAAS syntax error. The message may name a section, login module or option, but omits option
 * values, which may be passwords.
 */
export class JaasError extends Error {
  override readonly name = 'JaasError'
}

const FLAGS = ['required', 'requisite', 'sufficient', 'optional']

/** Parses the value of `sasl.jaas.config`, which must have exactly one login module. */
export function parseJaasConfig(text: string): LoginModule {
  const words = tokens(text)
  const modules = readModules(words)
  if (words.length > 0) throw new JaasError('unexpected text after the login module')
  if (modules.length !== 1) {
    throw new JaasError(`expected 1 login module, but found ${modules.length}`)
  }
  return modules[0]!
}

/** Parses a JAAS file into its sections, such as KafkaServer, keyed by name. */
export function parseJaasFile(text: string): ReadonlyMap<string, readonly LoginModule[]> {
  const words = tokens(text)
  const sections = new Map<string, readonly LoginModule[]>()
  while (words.length > 0) {
    const name = take(words, 'the name of a section')
    if (sections.has(name)) throw new JaasError(`the section ${name} is defined twice`)
    expectWord(words, '{', `after ${name}`)
    sections.set(name, readModules(words))
    expectWord(words, '}', `at the end of ${name}`)
    expectWord(words, ';', `after the section ${name}`)
  }
  return sections
}

interface Token {
  readonly text: string
  readonly isQuoted: boolean
}

function readModules(words: Token[]): LoginModule[] {
  const modules: LoginModule[] = []
  while (words.length > 0 && !isSign(words[0], '}')) {
    const className = take(words, 'a login module')
    const flag = take(words, `a control flag after ${className}`)
    if (!FLAGS.includes(flag.toLowerCase())) {
      throw new JaasError(`expected one of ${FLAGS.join(', ')} after ${className}`)
    }
    const options = new Map<string, string>()
    while (!isSign(words[0], ';')) {
      const name = take(words, `a semicolon after the options of ${className}`)
      expectWord(words, '=', `after the option ${name}`)
      options.set(name, take(words, `the value of the option ${name}`))
    }
    words.shift()
    modules.push({ className, options })
  }
  return modules
}

function isSign(token: Token | undefined, sign: string): boolean {
  return token !== undefined && !token.isQuoted && token.text === sign
}

function take(words: Token[], what: string): string {
  const word = words.shift()
  const isMissing = word === undefined || (!word.isQuoted && /^[{};=]$/.test(word.text))
  if (isMissing) throw new JaasError(`${what} is missing`)
  return word.text
}

function expectWord(words: Token[], sign: string, where: string): void {
  if (!isSign(words.shift(), sign)) throw new JaasError(`'${sign}' is missing ${where}`)
}

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', b: '\b', f: '\f' }

function tokens(saved: string): Token[] {
  const text = trimInvisibleEnd(saved)
  const pattern =
    /\s+|\/\/.*|#.*|\/\*[\s\S]*?\*\/|"((?:[^"\\\n]|\\.)*)"|'((?:[^'\\\n]|\\.)*)'|([{};=])|([^\s{};="']+)/y
  const found: Token[] = []
  while (pattern.lastIndex < text.length) {
    const match = pattern.exec(text)
    if (match === null) throw new JaasError('a closing quote is missing')
    const [, double, single, sign, bare] = match
    const quoted = double ?? single
    if (bare !== undefined && /^[\u2018\u2019\u201c-\u201f]/.test(bare)) {
      throw new JaasError('a value is in typographic quotes. Use straight quotes (" or \')')
    }
    if (quoted !== undefined) found.push({ text: unescaped(quoted), isQuoted: true })
    else if (sign !== undefined || bare !== undefined) {
      found.push({ text: (sign ?? bare)!, isQuoted: false })
    }
  }
  return found
}

/** Removes invisible characters that old editors and web pages leave at the end of a text. */
function trimInvisibleEnd(text: string): string {
  const end = text.trimEnd()
  return /[\u200B\u2060]$/.test(end) || end.endsWith('\u001A')
    ? trimInvisibleEnd(end.slice(0, -1))
    : text
}

function unescaped(text: string): string {
  return text.replace(/\\([0-7]{1,3}|.)/g, (_, escaped: string) =>
    /^[0-7]/.test(escaped)
      ? String.fromCharCode(Number.parseInt(escaped, 8))
      : (ESCAPES[escaped] ?? escaped),
  )
}
