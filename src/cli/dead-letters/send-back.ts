// Runs `samsa dead-letters send-back`, and says after a failure what was sent and how to continue.
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { AGGREGATED_HEADER } from '../../addons/dead-letters/headers.ts'
import type { LetterQuery } from '../../addons/dead-letters/letters.ts'
import type { Resend } from '../../addons/dead-letters/results.ts'
import { SendBackError } from '../../addons/dead-letters/errors.ts'
import { sendBack } from '../../addons/dead-letters/send-back.ts'
import type { Client } from '../../client/index.ts'
import { toStartFailure } from '../shared/connection.ts'
import type { CommandContext } from '../shared/context.ts'
import { exitForSignal, stopSignalWithHint } from '../shared/signal-exit.ts'
import { formatSendBack } from './format.ts'
import type { Progress } from './progress.ts'

interface SendBackRun {
  readonly query: LetterQuery
  readonly resend: Resend | undefined
  readonly isDryRun: boolean
  /** The values of --drop-header. */
  readonly dropped: readonly string[]
  readonly json: boolean
  readonly progress: Progress
  readonly selection:
    | { readonly mayBacktrack: boolean; finish(isSending: boolean): void }
    | undefined
}

/** Resolves with the exit code. Rejects with StartFailure. */
export async function runSendBack(
  context: CommandContext,
  client: Client,
  run: SendBackRun,
): Promise<number> {
  const { query, resend, isDryRun, dropped, progress, selection } = run
  const { topic } = query
  const stopping = new AbortController()
  // A signal handler cannot run while a regular expression backtracks, so Ctrl-C would do nothing.
  if (selection?.mayBacktrack !== true)
    void stopSignalWithHint(context).then((name) => stopping.abort(name))
  try {
    const counts = await sendBack(client, {
      ...query,
      resend,
      isDryRun,
      random: context.random,
      signal: stopping.signal,
      isDropped: (name) =>
        dropped.some((one) =>
          one.endsWith('*') ? name.startsWith(one.slice(0, -1)) : name === one,
        ),
      onWait: () => context.error(`Waiting for another send-back of ${topic} to end.\n`),
      onPlanned: ({ targets }) => {
        selection?.finish(true)
        progress.plannedCount = targets.reduce((sum, { count }) => sum + count, 0)
      },
      onSent: (count) => progress.sent(count),
    })
    context.out(formatSendBack(counts, { ...run, topic }))
    return 0
  } catch (error) {
    if (stopping.signal.aborted) {
      context.error(`Stopped. ${outcomeOf(run)}\n`)
      return exitForSignal(context, stopping.signal.reason as string)
    }
    const failure =
      error instanceof SendBackError ? error : toStartFailure(error, client.target.bootstrap)
    if (!(failure instanceof SendBackError || failure instanceof StartFailure)) throw error
    const remedy = error instanceof SendBackError ? remedyOf(error) : undefined
    const lines = [failure.message, remedy, outcomeOf(run)]
    throw new StartFailure(lines.filter(Boolean).join('\n'), EXIT_FAILURE, error)
  }
}

function outcomeOf({ progress, resend }: SendBackRun): string {
  if (progress.plannedCount === undefined) return 'Nothing was sent.'
  const next =
    resend === 'all'
      ? 'Another run with --resend all sends those again.'
      : 'Another run sends only the rest.'
  return `Sent at least ${progress.fraction()}. ${next}`
}

export function remedyOf({ kind, letter }: SendBackError): string | undefined {
  const without = (expression: string): string => `pass --filter "${expression}"`
  const withoutLetter = without(`partition != ${letter?.partition} || offset != ${letter?.offset}`)
  switch (kind) {
    case 'no-source':
      return 'Name the source with --to TOPIC, and remove the failure headers with --drop-header.'
    case 'no-target':
      return 'Create the topic, name another with --to TOPIC, or leave such records out with --filter.'
    case 'no-partition':
      return 'Give the topic its partitions back, or leave such records out with --filter.'
    case 'too-many':
      return 'Select fewer with --filter.'
    case 'no-hash':
      return 'Name the hash that your producers use with --partitioner.'
    case 'aggregated':
      return `To leave such records out, ${without(`headers['${AGGREGATED_HEADER}'] == null`)}.`
    case 'no-copy':
      return `To leave such records out, ${without('key != null || value != null')}.`
    case 'rejected':
      return `To leave it out, ${withoutLetter}.`
    case 'unknown':
      return 'Pass --resend unknown to send them anyway, or --resend none to skip them in this run.'
    case 'expired':
    case 'locked':
      return undefined
  }
}
