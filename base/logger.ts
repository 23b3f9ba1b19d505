// The broker's log: one line for each event, as text or JSON. Output and clock are passed in. Names
// and values may come from clients, so both formats escape control characters: they can neither
// start a new line nor control the terminal.
import { type Clock, isoTime, systemClock } from './clock.ts'
import { printable } from './printable.ts'

export type LogLevel = 'debug' | 'info' | 'warn' | 'error'

/** Details of an event. Printed as name=value, or as JSON properties. */
export type LogFields = Readonly<Record<string, string | number | boolean | null | undefined>>

/** Receives a broker's log lines. Use `createLogger`, or pass any object of this shape. */
export interface Logger {
  /** Whether debug lines are written. If false, callers need not build them. */
  readonly isDebug: boolean
  /** The least severe level that is written, if the logger knows it. */
  readonly level?: LogLevel
  /** Called when an administrator changes the level of a running broker. */
  setLevel?(level: LogLevel): void
  debug(message: string, facts?: LogFields): void
  info(message: string, facts?: LogFields): void
  warn(message: string, facts?: LogFields): void
  error(message: string, facts?: LogFields): void
}

/** Options of createLogger. */
export interface LogOptions {
  /** Least severe level that is written. Default: info. */
  readonly level?: LogLevel
  /** Human-readable text, or one JSON object per line. Default: text. */
  readonly format?: 'text' | 'json'
  /** Source of the timestamps. Default: the system clock. */
  readonly clock?: Clock
  /** Receives each line, including its newline. Default: writes to standard error. */
  readonly write?: (line: string) => void
}

const SEVERITY: Readonly<Record<LogLevel, number>> = { debug: 0, info: 1, warn: 2, error: 3 }

/** Whether a line of that level is written by a logger at `threshold`. */
export function isLogged(level: LogLevel, threshold: LogLevel): boolean {
  return SEVERITY[level] >= SEVERITY[threshold]
}

/** Creates a logger. By default it writes text at level info to standard error. */
export function createLogger(options: LogOptions = {}): Logger {
  const { format = 'text', clock = systemClock(), write = toStderr } = options
  let { level = 'info' } = options
  const line = format === 'json' ? jsonLine : textLine
  function at(own: LogLevel): Logger['info'] {
    return (message, facts) => {
      if (isLogged(own, level)) write(line(clock.now(), own, message, facts))
    }
  }
  return {
    get isDebug() {
      return level === 'debug'
    },
    get level() {
      return level
    },
    setLevel(next) {
      level = next
    },
    debug: at('debug'),
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
  }
}

/** A logger that discards everything. It is the default for embedded brokers. */
export const silentLogger: Logger = {
  isDebug: false,
  debug: ignore,
  info: ignore,
  warn: ignore,
  error: ignore,
}

function ignore(): void {}

function toStderr(line: string): void {
  process.stderr.write(line)
}

function textLine(time: number, level: LogLevel, message: string, facts?: LogFields): string {
  const stamp = isoTime(time).slice(11, 23)
  let line = `${stamp} ${level.toUpperCase().padEnd(5)} ${printable(message)}`
  for (const [name, value] of Object.entries(facts ?? {})) {
    if (value !== undefined) line += ` ${name}=${fieldText(value)}`
  }
  return `${line}\n`
}

function fieldText(value: string | number | boolean | null): string {
  if (typeof value !== 'string') return String(value)
  const text = printable(value)
  return /^[^\s"=]+$/.test(text) ? text : JSON.stringify(text)
}

function jsonLine(time: number, level: LogLevel, message: string, facts?: LogFields): string {
  // JSON.stringify leaves some control characters unescaped. Their \u escapes are valid JSON.
  return `${printable(JSON.stringify({ time: isoTime(time), level, message, ...facts }))}\n`
}
