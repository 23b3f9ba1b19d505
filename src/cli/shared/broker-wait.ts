// Waits for a cluster that is still starting, before a command sends its first request.
import { retry } from '../../../base/retry.ts'
import { peekMetadata } from '../../client/admin/cluster.ts'
import { type Client, ClientError } from '../../client/index.ts'
import { PeerError } from '../../net/peer.ts'
import { LoginInterrupted, TlsAlert } from '../../net/session.ts'

export interface BrokerWait {
  /** The maximum time to wait, or Infinity for no timeout. */
  readonly timeoutMs: number
  readonly signal?: AbortSignal | undefined
  /** Called once, with the latest error, if the wait is long enough for a user to notice. */
  readonly onWaiting: (error: Error) => void
}

const QUIET_MS = 2000

/** Resolves when a controller responds or Metadata lists a live broker. Rejects with the latest
 * error on timeout or abort, and at once if a retry cannot help, as with a wrong password. */
export function waitForBroker(client: Client, wait: BrokerWait): Promise<void> {
  const { timeoutMs, signal, onWaiting: onOutage } = wait
  const options = { timeoutMs, signal, isRetriable, maxMs: 100, onOutage, outageMs: QUIET_MS }
  return retry(client.clock, () => probe(client), options)
}

async function probe(client: Client): Promise<void> {
  if (await client.isControllerBootstrap()) return
  // client.metadata() would send later requests to the advertised addresses, which may be wrong.
  const { brokers } = await peekMetadata(client, [])
  if (brokers.length === 0) throw new ClientError('NO_BROKER', 'no broker has registered yet')
}

function isRetriable(error: unknown): error is Error {
  if (error instanceof PeerError) return true
  if (!(error instanceof ClientError)) return false
  const cause = error.cause instanceof PeerError ? error.cause.cause : undefined
  if (cause instanceof TlsAlert) return false
  // A container's published port accepts and closes connections until the broker listens.
  return error.code === 'NO_BROKER' || cause instanceof LoginInterrupted
}
