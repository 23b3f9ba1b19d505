// Finds the controllers that accept no connection, to explain why a node cannot join its cluster.
//
// Such a broker exits after initial.broker.registration.timeout.ms. It first finishes its current
// attempt, which can take request.timeout.ms.
import { isError } from '../../../base/built-in-types.ts'
import type { Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import type { Logger } from '../../../base/logger.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import type { Address, Network } from '../../net/network.ts'
import { type Controllers, namedControllers } from './cluster.ts'

const CONNECT_TIMEOUT_MS = 1000
/** Nodes that are started together normally listen within this time. */
const WARNING_DELAY_MS = 10_000

export interface ProbeDeps {
  readonly controllers: Controllers
  /** The plain network, without TLS or SASL. */
  readonly network: Network
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly log: Logger
  /** The functions that close the pending probes. They are called when the node stops. */
  readonly probes: Set<() => void>
}

/** Calls `done` with the reason why a TCP connection failed, or with undefined if it succeeded. */
export function probeAddress(
  { network, clock, deadlines, probes }: ProbeDeps,
  address: Address,
  done: (failure: string | undefined) => void,
): void {
  const close = (): void => (cancelConnect ? cancelConnect() : undefined)
  const end = (failure: string | undefined): void => {
    close()
    if (probes.delete(close)) done(failure)
  }
  probes.add(close)
  const timeout = deadlines.set(clock.monotonic() + CONNECT_TIMEOUT_MS, () => end('timed out'))
  const deaf = { bytes: () => undefined, drained: () => undefined, closed: () => undefined }
  const cancelConnect = network.connect(address, deaf, (result) => {
    deadlines.cancel(timeout)
    if (isError(result)) return end(codeOf(result) || result.message)
    result.destroy()
    end(undefined)
  })
}

/**
 * Returns a message that names the unreachable controllers, or '' if there are none. This node is
 * probed too, because its own voter address may be the wrong one.
 */
export async function describeUnreachable(deps: ProbeDeps): Promise<string> {
  const probes = namedControllers(deps.controllers).map(
    ([name, address]) =>
      new Promise<string[]>((resolve) => {
        probeAddress(deps, address, (why) => resolve(why === undefined ? [] : [`${name} (${why})`]))
      }),
  )
  const unreachable = (await Promise.all(probes)).flat()
  if (unreachable.length === 0) return ''
  const rule =
    deps.controllers.voters.size > 1
      ? ' With controller.quorum.voters, a new cluster needs all voters for its first start, and a majority afterwards.'
      : ''
  return (
    `Cannot connect to ${unreachable.join(', ')}. Check that each controller is running, and ` +
    `that its address matches its controller listener.${rule}`
  )
}

/** Warns of unreachable controllers after a delay. Returns a function that cancels the warning. */
export function warnOfUnreachable(deps: ProbeDeps): () => void {
  const { clock, deadlines, log } = deps
  let isCancelled = false
  const warn = async (): Promise<void> => {
    const message = await describeUnreachable(deps)
    if (message !== '' && !isCancelled) log.warn(message)
  }
  const delay = deadlines.set(clock.monotonic() + WARNING_DELAY_MS, () => void warn())
  return () => {
    isCancelled = true
    deadlines.cancel(delay)
  }
}
