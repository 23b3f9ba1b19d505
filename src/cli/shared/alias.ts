// The types with which a command declares how kcat, rpk, kafkactl, Docker and Apache Kafka's
// scripts spell its job. An alias means the same as in that tool, and is invalid in Samsa's own
// syntax. Any other known spelling gets advice.
//
// A spelling is written as the reference shows it. `a|b` stands for either word, and a word in
// capitals is a placeholder: `-o -N` matches `-o -5`, and `--last N` then means `--last 5`.

export interface Aliases {
  /** The leading words of a command line. An option, such as `-C`, may stand anywhere. */
  readonly commands?: readonly (Alias | Advice)[]
  /** The first row that matches is used, even for one of the command's own options. */
  readonly options?: readonly (Alias | Advice)[]
  /** The tool of `samsa kafka` that has Apache Kafka's other options for this job. */
  readonly tool?: string
  /** Adds to PLACEHOLDERS. */
  readonly placeholders?: Readonly<Record<string, Placeholder>>
}

interface Spelling {
  readonly typed: string
  /** The row applies only to these actions of the command. */
  readonly actions?: readonly string[]
  /** The row applies only if the line has one of these command aliases or options. */
  readonly beside?: readonly string[]
}

export interface Alias extends Spelling {
  /** An action, an operand, options with their values, `< TEXT` for the input, or nothing. */
  readonly means: string
  /** The other tool's defaults, where they differ from Samsa's. */
  readonly defaults?: readonly Default[]
  /** An option that is not added as a default if this alias is used. */
  readonly cancels?: string
  /** The other tool rejects this spelling without one of these words. */
  readonly needs?: readonly string[]
}

export interface Advice extends Spelling {
  /** One sentence. It never repeats a value, which may be a password. */
  readonly advice: string
}

export interface Default {
  readonly adds: string
  /** Samsa's options that replace the default. */
  readonly unless?: readonly string[]
}

export interface Placeholder {
  /** Has no capturing group. */
  readonly pattern: RegExp
  readonly convert?: (text: string) => string
}

/** Stands for the value of an option that takes one in Samsa, but none in the other tool. */
export const WITHOUT_VALUE = '(alone)'

export const PLACEHOLDERS: Readonly<Record<string, Placeholder>> = {
  N: { pattern: /\d+/ },
  NAME: { pattern: /\w[\w.-]*/ },
  TEXT: { pattern: /[^-].*/ },
  PAIR: { pattern: /[\w.]+=.*/ },
  /** Other tools interpret more escapes than \t. */
  SEPARATOR: { pattern: /\\t|-|[^\p{L}\p{N}\\-][^\\]*/u },
  MS: { pattern: /\d{13}/ },
  SECONDS: { pattern: /\d{10}/, convert: (seconds) => `${seconds}000` },
}

const PROPERTY = '-X|--command-property|--consumer-property|--producer-property'

export const CONNECTION_ALIASES: readonly (Alias | Advice)[] = [
  {
    typed: '--brokers|--broker|--broker-list|--bootstrap-servers TEXT',
    means: '--bootstrap-server TEXT',
  },
  { typed: '-X brokers=TEXT|bootstrap.servers=TEXT', means: '--bootstrap-server TEXT' },
  { typed: '--consumer.config|--producer.config TEXT', means: '--command-config TEXT' },
  { typed: '-q', means: '' },
  {
    typed: `${PROPERTY}|-F|--user|--username|--password|--sasl-mechanism|--tls-enabled`,
    advice: 'Put TLS and SASL settings into a Java client properties file, for --command-config.',
  },
  {
    typed: '--zookeeper|--context|--profile|--host|--port',
    advice: 'Name the broker with --bootstrap-server HOST:PORT.',
  },
]

export const TO_LIST_BROKERS =
  "To list the brokers, use 'samsa kafka cluster list-endpoints --bootstrap-server HOST:PORT'."
