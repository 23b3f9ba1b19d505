// Connects to the first of several addresses that responds. The attempts overlap, as in RFC 8305,
// so a paused broker costs little time and a slow one is not given up.
import { isError } from '../../../base/built-in-types.ts'
import type { Alarm, Clock } from '../../../base/clock.ts'
import type { Address } from '../../net/network.ts'
import { PeerError } from '../../net/peer.ts'
import { LoginInterrupted, LoginRejected, TlsFailure } from '../../net/session.ts'
import { type OnSilence, reportingSilence } from '../../net/silence.ts'
import { ClientError } from '../errors.ts'
import { formatAddress } from '../printed-command.ts'
import type { Link } from './link.ts'

/** How long an attempt runs alone before the next address is tried too. */
const HEAD_START_MS = 1000

interface Attempts {
  readonly clock: Clock
  readonly onSilence?: OnSilence | undefined
  readonly open: (address: Address) => Promise<Link>
  /** Called for an address that has used up its head start. */
  readonly onSlow: (address: Address) => void
}

interface Failure {
  readonly address: Address
  readonly error: unknown
}

/** Rejects with the errors that `connectClient` describes. */
export function firstLink(addresses: readonly Address[], attempts: Attempts): Promise<Link> {
  const { clock, open, onSlow } = attempts
  const untried = [...addresses]
  const pending: Address[] = []
  const failures: Failure[] = []
  let alarm: Alarm | undefined
  const first = new Promise<Link>((resolve, reject) => {
    const stop = (): void => {
      untried.length = 0
      alarm?.cancel()
    }
    const tryNext = (): void => {
      alarm?.cancel()
      const address = untried.shift()
      if (address === undefined) return pending.length > 0 ? undefined : reject(errorOf(failures))
      pending.push(address)
      if (untried.length > 0) {
        alarm = clock.at(clock.monotonic() + HEAD_START_MS, () => {
          onSlow(address)
          tryNext()
        })
      }
      open(address).then(
        (link) => {
          stop()
          resolve(link)
        },
        (error: unknown) => {
          pending.splice(pending.indexOf(address), 1)
          failures.push({ address, error })
          if (!isFinal(error)) return tryNext()
          stop()
          reject(error instanceof ClientError ? error : errorOf(failures))
        },
      )
    }
    tryNext()
  })
  const silent = (): string => [...new Set(pending.map(formatAddress))].join(', ')
  return reportingSilence(attempts, silent, first)
}

/** Returns whether the other addresses would fail in the same way. */
function isFinal(error: unknown): boolean {
  if (error instanceof ClientError) return true
  const rejection = rejectionIn(error)
  return rejection !== undefined && !(rejection instanceof LoginInterrupted)
}

function rejectionIn(error: unknown): LoginRejected | undefined {
  return error instanceof PeerError && error.cause instanceof LoginRejected
    ? error.cause
    : undefined
}

function errorOf(failures: readonly Failure[]): ClientError {
  for (const { address, error } of failures.toReversed()) {
    const rejection = rejectionIn(error)
    if (rejection === undefined) continue
    const reason = rejection.message.replace(/^Authentication failed: /, '')
    const step = rejection instanceof TlsFailure ? 'TLS handshake' : 'Authentication'
    const what = `${step} with ${formatAddress(address)} failed: ${reason}`
    return new ClientError('LOGIN_REFUSED', what, error)
  }
  const causes = failures.map(({ error }) => error)
  const reasons = causes.map((error) => (isError(error) ? error.message : String(error)))
  const message = `No broker is reachable (${reasons.join('; ')})`
  const error = new ClientError('NO_BROKER', message, causes.find(isClosedByServer))
  return Object.assign(error, { hasTimedOut: causes.some(isTimeout) })
}

/**
 * Returns whether a server accepted the connection but then closed it or sent an invalid response.
 * For example, a plaintext listener resets the connection during a TLS handshake.
 */
function isClosedByServer(error: unknown): boolean {
  if (!(error instanceof PeerError)) return false
  const { code } = (error.cause ?? {}) as { readonly code?: string }
  return ['CONNECTION_LOST', 'MALFORMED_REPLY'].includes(error.code) || code === 'ECONNRESET'
}

/** CONNECT_FAILED has no cause if the TCP or TLS handshake has timed out. */
function isTimeout(error: unknown): boolean {
  if (!(error instanceof PeerError)) return false
  return error.code === 'REQUEST_TIMED_OUT' || (error.code === 'CONNECT_FAILED' && !error.cause)
}
