// The logger of a node, with a level that administrators can read and change while the node runs
// (the BROKER_LOGGER resource, KIP-412). Apache Kafka has a logger for each Java class; Samsa has
// only `root`.
import { type LogFields, isLogged, type Logger, type LogLevel } from '../../base/logger.ts'

/** Maps each of Apache Kafka's level names to the lowest Samsa log level that it enables. */
const LEVELS = {
  TRACE: 'debug',
  DEBUG: 'debug',
  INFO: 'info',
  WARN: 'warn',
  ERROR: 'error',
  FATAL: 'error',
} as const satisfies Record<string, LogLevel>

export type RootLevel = keyof typeof LEVELS

export const ROOT_LOGGER = 'root'
export const ROOT_LEVELS = Object.keys(LEVELS) as readonly RootLevel[]

export class RootLogger implements Logger {
  readonly #target: Logger
  /**
   * Undefined until a level is set. Until then, the target logger alone decides which lines to
   * write.
   */
  #level: RootLevel | undefined

  constructor(target: Logger) {
    this.#target = target
  }

  get rootLevel(): RootLevel {
    const { isDebug, level = isDebug ? 'debug' : 'info' } = this.#target
    return this.#level ?? (level.toUpperCase() as Uppercase<LogLevel>)
  }

  /**
   * Changes the log level. If the target logger has no `setLevel`, it receives every line that the
   * new level allows, but its own level may still filter them out.
   */
  setRootLevel(level: RootLevel): void {
    this.warn(`Changing the log level from ${this.rootLevel} to ${level}`)
    this.#level = level
    this.#target.setLevel?.(LEVELS[level])
  }

  get isDebug(): boolean {
    return this.#level === undefined ? this.#target.isDebug : LEVELS[this.#level] === 'debug'
  }

  readonly debug = this.#writer('debug')
  readonly info = this.#writer('info')
  readonly warn = this.#writer('warn')
  readonly error = this.#writer('error')

  #writer(level: LogLevel): Logger['info'] {
    return (...line: [message: string, facts?: LogFields]) => {
      if (this.#level === undefined || isLogged(level, LEVELS[this.#level])) {
        this.#target[level](...line)
      }
    }
  }
}
