// Tells this broker's launcher what its user would otherwise see only in the log.
import type { LogFields, Logger } from '../../../base/logger.ts'
import { printable } from '../../../base/printable.ts'
import { BACKGROUND_VARIABLE, CLUSTER_NODE_VARIABLE } from '../process/process-life.ts'
import type { CommandContext } from '../shared/context.ts'
import type { PortEnvironment } from './other-ports.ts'

/** Copies the log of a background broker to `samsa start --detach`, while that is listening. */
export function withRelayedLog(context: CommandContext): CommandContext {
  if (context.environment[BACKGROUND_VARIABLE] === undefined) return context
  const log = (text: string): void => {
    context.log(text)
    context.tellLauncher({ log: text })
  }
  return { ...context, log }
}

/**
 * Returns the logger for the broker. In a node of a cluster, it reports all errors, and the
 * warnings until `ready` is called.
 */
export function problemReporter({ context, config, log }: PortEnvironment) {
  let isReady = false
  const ready = (): void => void (isReady = true)
  if (context.environment[CLUSTER_NODE_VARIABLE] === undefined) return { log, ready }
  const reporting = (level: 'warn' | 'error') => (message: string, facts?: LogFields) => {
    log[level](message, facts)
    const text = textOf(message, facts)
    if (level === 'error') context.tellLauncher({ error: text })
    if (isReady) return
    if (config.logDirectories.some((directory) => text.includes(directory)))
      context.tellLauncher({ recordsLost: text })
    else if (level === 'warn') context.tellLauncher({ obstacle: text })
  }
  // The level is a getter, which a spread would freeze.
  const inherited = Object.create(log) as Logger
  return {
    log: Object.assign(inherited, { warn: reporting('warn'), error: reporting('error') }),
    ready,
  }
}

function textOf(message: string, facts: LogFields = {}): string {
  const known = Object.entries(facts).filter(([, value]) => value !== undefined)
  return printable([message, ...known.map(([name, value]) => `${name}=${value}`)].join(' '))
}
