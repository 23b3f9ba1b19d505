// Validates the options of startBroker at run time, for JavaScript callers. Also rewrites error
// messages to name these options instead of command-line flags.
import { isObject } from '../../base/built-in-types.ts'
import type { Logger } from '../../base/logger.ts'
import { closestMatch } from '../../base/nearest.ts'
import { usageFailure } from '../../base/start-failure.ts'

/** Options of startBroker. */
export interface StartBrokerOptions {
  /** Keep all data in memory. The data is lost when the broker stops. Default: false. */
  readonly memory?: boolean
  /**
   * The port for clients. Use 0 to pick a free port, and read it from RunningBroker.listeners.
   * Default: 9092.
   */
  readonly port?: number
  /** Data directory for topics and metadata. Default: ./samsa-data. */
  readonly dataDir?: string
  /** Kafka's configuration keys, such as { 'num.partitions': '3' }. */
  readonly config?: Readonly<Record<string, string>>
  /** Receives the broker's log lines. Default: no logging. */
  readonly log?: Logger
  /** Called once if the broker has stopped serving because of a fatal error. */
  readonly failed?: (error: unknown) => void
}

const OPTIONS = {
  memory: 'boolean',
  port: 'number',
  dataDir: 'string',
  config: 'object',
  log: 'object',
  failed: 'function',
} as const satisfies Record<keyof StartBrokerOptions, string>

/**
 * Validates the options of startBroker. In plain JavaScript, a misspelled `memory` would otherwise
 * silently start a broker that writes to disk.
 */
export function checkStartOptions(options: StartBrokerOptions): StartBrokerOptions {
  return checkedOptions('startBroker', OPTIONS, options)
}

/**
 * Validates `options` and returns those that are not null or undefined. `types` maps each option to
 * its expected `typeof` or to 'string[]', and `caller` is the function name for error messages.
 * Throws StartFailure.
 */
export function checkedOptions<Options extends object>(
  caller: string,
  types: Readonly<Record<string, string>>,
  options: Options,
): Options {
  if (!isObject(options)) {
    throw usageFailure(
      `Invalid options for ${caller}: expected an object, but got ${JSON.stringify(options)}.`,
    )
  }
  const given = Object.entries(options).filter(([, value]) => value !== undefined && value !== null)
  for (const [name, value] of given) {
    if (!Object.hasOwn(types, name)) {
      const near = closestMatch(name, Object.keys(types))
      const hint =
        near === undefined
          ? `Valid options are ${Object.keys(types).join(', ')}.`
          : `Did you mean ${near}?`
      throw usageFailure(`Unknown option ${name} for ${caller}. ${hint}`)
    }
    const type = types[name]
    // The port may be a string, for example if it comes from an environment variable.
    const isValid = name === 'port' ? isPort(value) : isOfType(value, type)
    if (isValid && (name !== 'log' || isLogger(value))) continue
    throw usageFailure(
      `Invalid value ${JSON.stringify(value)} for option ${name}: expected ` +
        `${describeExpected(name, type)}.`,
    )
  }
  return Object.fromEntries(given) as Options
}

function describeExpected(name: string, type: string | undefined): string {
  if (name === 'port') return 'an integer from 0 to 65535'
  if (name === 'log') return 'a logger, such as the result of createLogger()'
  if (type === 'string[]') return 'an array of strings'
  return type === 'object' ? 'an object' : `a ${type}`
}

function isOfType(value: unknown, type: string | undefined): boolean {
  if (type === 'string[]')
    return Array.isArray(value) && value.every((one) => isOfType(one, 'string'))
  return type === 'object' ? isObject(value) : typeof value === type
}

function isLogger(value: unknown): boolean {
  const log = value as Readonly<Record<string, unknown>>
  return ['debug', 'info', 'warn', 'error'].every((level) => typeof log[level] === 'function')
}

function isPort(value: unknown): boolean {
  return /^\d{1,5}$/.test(String(value)) && Number(value) <= 65_535
}

/** Replaces the flags of `samsa start` in an error message with the equivalent API options. */
export function replaceFlagsWithOptions(message: string): string {
  return message
    .replaceAll(/(?<=[ (])--set(?=[ )])/g, 'config')
    .replaceAll(/(?<=[ (])--port (?=\d)/g, 'port: ')
    .replaceAll(/(?<=[ (])--port(?=[ ).,])/g, 'port')
    .replaceAll(/(?<=[ (])--data-dir(?=[ ).,])/g, 'dataDir')
}
