// Creates the state that all connections of a broker share, including the configured limits.
import type { Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { BufferPool } from '../../net/buffer-pool.ts'
import type { ConnectionContext, OnRequest } from '../../net/connection.ts'
import type { FlushQueue } from '../../net/flush-queue.ts'
import { Heartbeats } from '../../net/heartbeats.ts'
import type { PeerLog } from '../../net/peer-log.ts'
import { ReceiveBudget } from '../../net/receive-budget.ts'

/**
 * When receive memory is exhausted, only one connection with a large incomplete request keeps
 * reading. This is its timeout for completing the request.
 */
const RECEIVE_TIMEOUT_MS = 10_000

export interface ConnectionDeps {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly flushQueue: FlushQueue
  readonly peers: PeerLog
  readonly onRequest: OnRequest
}

export function connectionContext(config: BrokerConfig, deps: ConnectionDeps): ConnectionContext {
  const { clock, deadlines, flushQueue, peers, onRequest } = deps
  let lastConnectionId = 0
  return {
    clock,
    deadlines,
    pool: new BufferPool(),
    flushQueue,
    budget: new ReceiveBudget(clock, deadlines, {
      maxBytes: config.get('samsa.in.flight.bytes'),
      patienceMs: RECEIVE_TIMEOUT_MS,
    }),
    log: peers,
    heartbeats: new Heartbeats(),
    nextConnectionId: () => ++lastConnectionId,
    limits: {
      maxFrameBytes: config.get('socket.request.max.bytes'),
      maxQueuedBytes: config.get('samsa.connection.in.flight.bytes'),
      maxUnsentBytes: config.get('samsa.connection.unsent.bytes'),
      maxPendingRequests: config.get('samsa.connection.in.flight.requests'),
      maxIdleMs: config.get('connections.max.idle.ms'),
    },
    onRequest,
  }
}
