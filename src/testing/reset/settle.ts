// Waits until the application has finished the records that it has received (client-activity.ts),
// and explains a wait that has timed out.
import { joinShortened } from '../../../base/number-text.ts'
import { printable } from '../../../base/printable.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import type { Client } from '../../client/client.ts'
import type { StartedCluster } from '../brokers/started.ts'
import { progressOf } from '../groups/group-lag.ts'
import { until } from '../waits/waits.ts'
import type { Cluster } from './part.ts'
import type { RunnerTerms } from './runner-terms.ts'

const MAX_NAMES = 5
const FETCH_TIMEOUT_MS = 2000
/**
 * With several brokers, kafkajs sleeps for up to five seconds after it has lost a connection, and
 * again after NOT_COORDINATOR.
 */
const RECONNECT_TIMEOUT_MS = 12_000

/** The groups and clients for which a wait has timed out. */
export interface Unsettled {
  readonly names: string
  readonly waitedMs: number
  /** Whether their requests prove that a handler is still running. */
  readonly isProven: boolean
}

/** Waits until the running consumers have fetched and handled the records of a set-up. */
export async function untilSetUpIsHandled(
  { started, client }: Cluster,
  awaitsHandlers = true,
): Promise<Unsettled | undefined> {
  const { activity, hasHadClients } = started.instruments.traffic
  if (!hasHadClients) return undefined
  await untilFetched(started, client())
  // From now on, consumers get no new records, which a continuous producer would never stop.
  activity.resetStarts(false)
  return untilSettled(started, awaitsHandlers).finally(() => activity.resetEnded())
}

/** Waits until the running consumers have fetched the records, unless they are paused. */
async function untilFetched({ instruments }: StartedCluster, client: Client): Promise<void> {
  const source = { client, codecs: new Codecs(), seen: instruments.traffic }
  const { activity, clients } = instruments.traffic
  const haveFetched = async (): Promise<true | undefined> => {
    for (const group of clients.groups()) {
      const progress = await progressOf(source, group, 'upper bound')
      if (!progress?.lags.every(({ lag, isFetched }) => lag === 0 || isFetched)) return undefined
    }
    return !activity.isWorking || undefined
  }
  await until(haveFetched, { timeoutMs: FETCH_TIMEOUT_MS })
}

/** `awaitsHandlers` extends the wait while requests show that a handler is running. */
export async function untilSettled(
  { instruments }: StartedCluster,
  awaitsHandlers = true,
): Promise<Unsettled | undefined> {
  const { traffic, machineClock } = instruments
  const { activity } = traffic
  if (!traffic.hasHadClients) return undefined
  // Each attempt first reads the sockets, because this process may have been busy meanwhile.
  const isSettled = async (): Promise<true | undefined> => {
    await new Promise<void>((resolve) => machineClock.endOfTurn(resolve))
    // After an error, kafkajs waits for its other fetches before it recovers.
    if (!activity.isRecovering && activity.busy().length > 0) return undefined
    traffic.completeFetches()
    return activity.busy().length === 0 || undefined
  }
  const { timeoutMs, handlerTimeoutMs } = activity
  const startedAt = machineClock.monotonic()
  const endsAt = startedAt + (awaitsHandlers ? handlerTimeoutMs : 0)
  const wasReconnecting = activity.isReconnecting
  const hasReconnected = async () => (await isSettled()) ?? (!activity.isReconnecting || undefined)
  if (wasReconnecting) await until(hasReconnected, { timeoutMs: RECONNECT_TIMEOUT_MS })
  if (await until(isSettled, { timeoutMs })) return undefined
  const hasExtended = wasReconnecting || (awaitsHandlers && activity.isHandling)
  // After a handler has returned, its consumer gets the usual time to commit and fall silent.
  while (activity.isHandling && machineClock.monotonic() < endsAt) {
    const hasReturned = (): Promise<true | undefined> =>
      Promise.resolve(!activity.isHandling || undefined)
    if (!(await until(hasReturned, { timeoutMs: Math.ceil(endsAt - machineClock.monotonic()) })))
      break
    if (await until(isSettled, { timeoutMs })) return undefined
  }
  traffic.completeFetches()
  const blocked = activity.blocked()
  const busy = blocked.length > 0 ? blocked : activity.busy()
  if (busy.length === 0) return undefined
  const names = printable(joinShortened(busy, MAX_NAMES))
  const isProven = blocked.length > 0
  const waitedMs = hasExtended ? Math.round(machineClock.monotonic() - startedAt) : timeoutMs
  return { names, isProven, waitedMs: isProven ? handlerTimeoutMs : waitedMs }
}

export function blockedHandlerFailure({ names, waitedMs }: Unsettled): Error {
  return usageFailure(
    `A handler of ${names} was still running after ${waitedMs / 1000} s, so its output could ` +
      'reach the next test. If a test blocks the handler on purpose, release it or disconnect ' +
      'its consumer before that test ends.',
  )
}

/** Only a reset passes `terms`, because only its wait can be skipped. */
export function unsettledWarning({ names, waitedMs }: Unsettled, terms?: RunnerTerms): string {
  return (
    `${terms ? 'reset()' : 'saveState()'} stopped waiting for ${names} after ${waitedMs} ms, so ` +
    'unfinished work may affect the next test. Let the application finish first, for example with ' +
    'waitForNoLag(), and close the consumers that a test no longer polls.' +
    (terms ? ` If every test waits for its last output, ${terms.skipWait}.` : '')
  )
}
