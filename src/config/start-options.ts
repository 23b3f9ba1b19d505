// The options of startBroker as JavaScript passes them, and failures in their words: a program has
// no use for advice to type a flag.
import type { Logger } from '../../base/logger.ts'
import { nearest } from './nearest.ts'
import { usageFailure } from './start-failure.ts'

/** Options of startBroker. */
export interface StartBrokerOptions {
  /** Keeps all data in memory; it ends with the broker. Default: false. */
  readonly memory?: boolean
  /** Port for clients. 0 takes a free port: see RunningBroker.listeners. Default: 9092. */
  readonly port?: number
  /** Data directory for topics and metadata. Default: ./samsa-data. */
  readonly dataDir?: string
  /** Kafka's configuration keys, such as { 'num.partitions': '3' }. */
  readonly config?: Readonly<Record<string, string>>
  /** Receives the broker's log lines. Default: none are written. */
  readonly log?: Logger
  /** Called once if the broker cannot continue and has stopped serving. */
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

/** Without TypeScript a misspelt `memory` would mean a broker on the disk. */
export function givenOptions(options: StartBrokerOptions): StartBrokerOptions {
  return checkedOptions('startBroker', OPTIONS, options)
}

/** The options that are set. `types` has what `typeof` says of each; `caller` is the function that
 * takes them. Throws StartFailure. */
export function checkedOptions<Options extends object>(
  caller: string,
  types: Readonly<Record<string, string>>,
  options: Options,
): Options {
  if (!isObject(options)) {
    throw usageFailure(
      `The options of ${caller} are ${JSON.stringify(options)}: allowed is an object.`,
    )
  }
  const given = Object.entries(options).filter(([, value]) => value !== undefined && value !== null)
  for (const [name, value] of given) {
    if (!Object.hasOwn(types, name)) {
      const near = nearest(name, Object.keys(types))
      const hint = near === undefined ? Object.keys(types).join(', ') : `did you mean ${near}?`
      throw usageFailure(`${caller} has no option ${name}: ${hint}`)
    }
    const type = types[name]
    // A port may come from the environment, as text.
    const isRight = name === 'port' ? isPort(value) : isOfType(value, type)
    if (isRight && (name !== 'log' || isLogger(value))) continue
    throw usageFailure(
      `The option ${name} is ${JSON.stringify(value)}: allowed is ${allowedFor(name, type)}.`,
    )
  }
  return Object.fromEntries(given) as Options
}

function allowedFor(name: string, type: string | undefined): string {
  if (name === 'port') return 'a whole number from 0 to 65535'
  if (name === 'log') return 'a logger, such as createLogger() makes'
  return type === 'object' ? 'an object' : `a ${type}`
}

function isOfType(value: unknown, type: string | undefined): boolean {
  return type === 'object' ? isObject(value) : typeof value === type
}

function isObject(value: unknown): boolean {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

function isLogger(value: unknown): boolean {
  const log = value as Readonly<Record<string, unknown>>
  return ['debug', 'info', 'warn', 'error'].every((level) => typeof log[level] === 'function')
}

function isPort(value: unknown): boolean {
  return /^\d{1,5}$/.test(String(value)) && Number(value) <= 65_535
}

/** Advice that names a flag of `samsa start`, for people who called a function. */
export function inWordsOfOptions(sentence: string): string {
  return sentence
    .replaceAll(/(?<=[ (])--set(?=[ )])/g, 'config')
    .replaceAll(/(?<=[ (])--port (?=\d)/g, 'port: ')
    .replaceAll(/(?<=[ (])--port(?=[ ).,])/g, 'port')
    .replaceAll(/(?<=[ (])--data-dir(?=[ ).,])/g, 'dataDir')
}
