// Connects the broker of `samsa start` to its problem log, and to `samsa findings` and `samsa
// flow`. The code for both is loaded on first use, so that it does not delay the startup.
import { isLogged } from '../../../base/logger.ts'
import { type CommandTarget, printedCommand } from '../../client/printed-command.ts'
import { watchLeniencies } from '../../diagnostics/findings/leniencies.ts'
import { formatFinding } from '../../telemetry/finding.ts'
import type { Inquire } from '../../telemetry/inquiry.ts'
import type { Query, Reports } from '../../telemetry/report.ts'
import type { Telemetry } from '../../telemetry/telemetry.ts'
import { withProgramName } from '../shared/hints.ts'
import type { PortEnvironment } from './other-ports.ts'
import { whyNotWatched } from './findings.ts'

interface ReadyBroker {
  readonly report: (query: Query) => Promise<Reports[keyof Reports] | undefined>
  readonly consoleUrl: string | undefined
  readonly target: CommandTarget
}

export class Diagnostics {
  readonly #environment: PortEnvironment
  readonly #telemetry: Telemetry | undefined
  /** False if findings are off. The log then has only the broker's own faults. */
  readonly #isWatched: boolean
  #broker: ReadyBroker | undefined
  #watching: Promise<() => Promise<void>> | undefined

  constructor(environment: PortEnvironment, telemetry: Telemetry | undefined, isWatched: boolean) {
    this.#environment = environment
    this.#telemetry = telemetry
    this.#isWatched = isWatched
  }

  readonly inquire: Inquire = async (about, password) => {
    const { config, token } = this.#environment
    const broker = this.#broker
    if (!this.#isWatched) return { unavailable: disabledReason(this.#environment) }
    const { isSameSecret } = await import('../../../base/same-secret.ts')
    if (token !== undefined && !isSameSecret(password ?? '', token.text)) {
      return { isPasswordRequired: true }
    }
    if (broker === undefined) return { unavailable: 'The broker is still starting. Try again.' }
    const isKnown = about === 'problems' || about === 'flow'
    const report = isKnown ? await broker.report({ about }) : undefined
    if (report === undefined) return { unavailable: 'The broker does not have this report.' }
    // In a container, the console's port may be published under another number.
    const hasLinks = about === 'problems' && !config.get('samsa.container')
    return hasLinks ? { ...report, consoleUrl: broker.consoleUrl } : report
  }

  readonly leniencies = watchLeniencies(
    { now: () => this.#environment.context.clock.now() },
    (warning) => {
      const { context, config, log } = this.#environment
      const { message, ...facts } = warning
      context.tellLauncher({ warning })
      if (config.get('samsa.log.format') === 'json') log.warn(message, facts)
      else if (isLogged('warn', log.level ?? 'info')) {
        const [heading, ...details] = formatFinding(warning, '').split('\n')
        log.warn(heading!)
        context.log(`${details.join('\n')}\n`)
      }
    },
  )

  /** Call this after the banner. In the development profile, it starts printing problems. */
  start(broker: ReadyBroker): void {
    this.#broker = broker
    const telemetry = this.#telemetry
    if (telemetry === undefined) return
    if (this.#environment.config.get('samsa.profile') !== 'development') return
    telemetry.onActivity = () => {
      this.#watching ??= this.#watch(broker, telemetry)
    }
    if (telemetry.opened.size > 0) telemetry.onActivity()
  }

  async stop(): Promise<void> {
    const stopWatching = await this.#watching
    if (this.#telemetry !== undefined) this.#telemetry.onActivity = undefined
    await stopWatching?.()
  }

  async #watch({ report, consoleUrl, target }: ReadyBroker, telemetry: Telemetry) {
    const { context, config, log } = this.#environment
    const { watchProblems } = await import('./problem-watch.ts')
    const isJson = config.get('samsa.log.format') === 'json'
    return watchProblems({
      clock: context.clock,
      log,
      write: isJson ? undefined : context.log,
      consoleUrl,
      tell: (change) => context.tellLauncher({ change }),
      listCommand: withProgramName(printedCommand(target, 'findings'), context.program),
      telemetry,
      problems: async () => {
        const found = await report({ about: 'problems' })
        if (found !== undefined && 'faults' in found) return { problems: found.faults }
        if (found === undefined || !('problems' in found)) return { problems: [] }
        // The text log already has the line "Created topic".
        const problems = found.problems.filter(
          ({ kind }) => isJson || kind !== 'topic-auto-created',
        )
        return { ...found, problems }
      },
    })
  }
}

function disabledReason({ config, context }: PortEnvironment): string {
  return (
    whyNotWatched(config, context.environment) ??
    'This broker does not watch its clients, because it has no console. Restart it without ' +
      '--no-console, or with --console-port.'
  )
}
