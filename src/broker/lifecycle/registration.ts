// Manages a broker's membership in its cluster. The broker registers its addresses and is unfenced
// once it can serve. A node that has been the only controller since it started does both steps at
// once. All other brokers send heartbeats to the active controller.
import { assert } from '../../../base/assert.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import { ALL_PERMISSIONS } from '../controller/active-controller.ts'
import type { Metadata } from '../controller/metadata.ts'
import type { SelfRegistration } from '../controller/own-registrations.ts'
import type { EndpointImage } from '../controller/image.ts'
import { BrokerLifecycleManager, type LifecycleOptions } from '../controller/broker-lifecycle.ts'
import type { TickScheduler } from '../partition/tick-scheduler.ts'
import {
  formatControllers,
  isBroker,
  startedAsSoleVoter,
  WAITING_NOTICE_MS,
  waitingMessage,
} from './cluster.ts'
import { findMismatch, type QueryDeps } from './cluster-id.ts'
import {
  duplicateIdAdvice,
  otherMetadataAdvice,
  registrationFailure,
  SUPER_USER_ADVICE,
} from './start-failures.ts'
import type { Telemetry } from '../../telemetry/telemetry.ts'
import { describeUnreachable, warnOfUnreachable } from './unreachable-controllers.ts'

/**
 * The timeout for a controlled shutdown. The broker must not wait forever, because its leaderships
 * cannot be moved while no controller is available.
 */
const CONTROLLED_SHUTDOWN_TIMEOUT_MS = 3000
/**
 * How many times a broker that is the only controller repeats its controlled shutdown request
 * without a delay. Further requests are delayed while any other brokers learn of the new leaders.
 * Without other brokers, the second request is the last.
 */
const IMMEDIATE_RETRIES = 2
const RETRY_BACKOFF_MS = 10
/**
 * How long a broker that cannot write a partition waits before it asks to be fenced, counted from
 * when it was last the only unfenced broker. Without this delay, brokers whose disks are all full
 * would hand leadership back and forth forever.
 */
const SELF_FENCE_DELAY_MS = 30_000
/** A controller election normally ends within this time. */
const OUTAGE_WARNING_MS = 5000
const CONFLICT_CHECK_MS = 1000

export interface MembershipOptions extends QueryDeps {
  readonly telemetry?: Telemetry | undefined
  readonly clusterId: string
  readonly metadata: Metadata
  readonly scheduler: TickScheduler
  /** The endpoints at which clients and other brokers reach this broker. */
  readonly endpoints: readonly EndpointImage[]
  note(level: 'info', line: string): void
  /** Whether this broker is unable to write a partition that has replicas on other brokers. */
  readonly lacksReplica: () => boolean
  /** Returns the error that made the local controller fail, if any. */
  readonly controllerFailure: () => unknown
  /**
   * Called when this broker was unregistered, or another process has registered with its ID. This
   * broker must then stop serving.
   */
  readonly replaced: () => void
}

export interface Membership {
  /**
   * Registers a new incarnation of this broker. Resolves when the metadata contains the
   * registration, and rejects with StartFailure if the controller rejects it.
   */
  join(): Promise<void>
  /**
   * Call this when all partitions that this broker leads are open. Resolves when the broker is
   * unfenced.
   */
  serve(): Promise<void>
  /** Hands over this broker's leaderships. Resolves when the broker can shut down. */
  leave(): Promise<void>
  /**
   * Sends the next heartbeat immediately, if this broker sends heartbeats. Call this when the
   * result of the `lacksReplica` option has changed, or a log directory has failed.
   */
  healthChanged(): void
  /**
   * True if `leave` runs before the client listeners close, so that the node keeps serving until
   * other nodes have taken over its leaderships.
   */
  readonly leavesFirst: boolean
  stop(): void
}

export function membership(options: MembershipOptions): Membership {
  if (!isBroker(options.config)) return controllerOnlyMembership(options)
  const { metadata, controllers } = options
  // If the quorum has ever had other voters, the controller expects heartbeats from every broker.
  const wasFirst = startedAsSoleVoter(controllers, metadata.self.brokerId)
  if (!wasFirst || !metadata.isOnlyController()) return heartbeatMembership(options)
  return metadata.controller.mayBeRemote()
    ? initiallyStandaloneMembership(options)
    : standaloneMembership(options)
}

/**
 * Membership for a node that starts as the only controller but may be joined by other voters. Once
 * another node can become the active controller, this broker has to send heartbeats to avoid being
 * fenced.
 */
function initiallyStandaloneMembership(options: MembershipOptions): Membership {
  const { metadata } = options
  const first = standaloneMembership(options)
  let now = first
  const checkForOtherVoters = (): void => {
    if (now !== first || metadata.isOnlyController() || metadata.brokerEpoch() < 0) return
    first.stop()
    now = heartbeatMembership(options, metadata.brokerEpoch())
  }
  metadata.controller.whenHeartbeatsLost(checkForOtherVoters)
  metadata.onImage(checkForOtherVoters)
  return {
    join: () => first.join(),
    serve: () => now.serve(),
    get leavesFirst() {
      checkForOtherVoters()
      return now.leavesFirst
    },
    leave: () => now.leave(),
    healthChanged: () => now.healthChanged(),
    stop: () => now.stop(),
  }
}

function selfOf({ endpoints, config }: MembershipOptions): SelfRegistration {
  return { listeners: endpoints, rack: config.get('broker.rack') }
}

function standaloneMembership(options: MembershipOptions): Membership {
  const { metadata, scheduler, clock, deadlines, config, controllerFailure } = options
  let isMember = false
  const join = (done: (errorCode: number) => void): void => {
    metadata.self.join(selfOf(options), (errorCode) => {
      isMember = errorCode === errors.NONE
      done(errorCode)
    })
    scheduler.schedule()
  }
  // UnregisterBroker is meant for brokers that are gone for good. This broker is still running, so
  // it registers again. Otherwise the cluster would have no broker until the next restart.
  metadata.onImage((image) => {
    if (!isMember || image.brokers.has(config.nodeId)) return
    isMember = false
    deadlines.set(clock.monotonic(), () =>
      join((errorCode) => {
        if (errorCode !== errors.NONE)
          options.note('info', `failed to register this broker again: ${errorName(errorCode)}`)
      }),
    )
  })
  return {
    join: () =>
      new Promise((resolve, reject) => {
        join((errorCode) => {
          if (errorCode === errors.NONE) resolve()
          else reject(registrationFailure(errorCode, controllerFailure()))
        })
      }),
    serve: () => Promise.resolve(),
    leavesFirst: false,
    leave: () =>
      new Promise((resolve) => {
        isMember = false
        const until = clock.monotonic() + CONTROLLED_SHUTDOWN_TIMEOUT_MS
        let requested = 0
        const later = (again: () => void): void => {
          if (++requested <= IMMEDIATE_RETRIES) return again()
          if (clock.monotonic() >= until) return resolve()
          deadlines.set(clock.monotonic() + RETRY_BACKOFF_MS, () => {
            again()
            scheduler.schedule()
          })
        }
        metadata.self.leave(() => resolve(), later)
        scheduler.schedule()
      }),
    healthChanged: () => undefined,
    stop: () => {
      isMember = false
    },
  }
}

/**
 * Membership for a controller-only node, which does not register as a broker and leads no
 * partitions.
 */
function controllerOnlyMembership({ metadata }: MembershipOptions): Membership {
  return {
    join: () => Promise.resolve(),
    serve: () => Promise.resolve(),
    leavesFirst: true,
    leave: () => metadata.transferLeadership(),
    healthChanged: () => undefined,
    stop: () => undefined,
  }
}

/** A registration names the previous broker epoch only after a clean shutdown. */
function followsCleanShutdown(request: { previousBrokerEpoch: number } | undefined): boolean {
  return request !== undefined && request.previousBrokerEpoch >= 0
}

/**
 * Membership for a broker that sends heartbeats. `epoch` is the broker epoch if this process is
 * already registered.
 */
function heartbeatMembership(options: MembershipOptions, epoch?: number): Membership {
  const { metadata, clock, deadlines, config, replaced } = options
  const { brokerId } = metadata.self
  const request = epoch === undefined ? metadata.self.registration(selfOf(options)) : undefined
  const shouldYield = createSelfFenceCheck(options)
  /** Called once an image contains this broker's registration. */
  let arrived: (() => void) | undefined
  metadata.onImage(() => {
    if (metadata.self.isKnown) arrived?.()
  })
  let notice = (): string => waitingMessage(options.controllers)
  const lifecycle = new BrokerLifecycleManager({
    clock,
    deadlines,
    register(respond) {
      assert(request !== undefined, 'a broker must register only once')
      metadata.controller.submit('registerBroker', request, ALL_PERMISSIONS, (response) => {
        if ('errorCode' in response && response.errorCode === errors.DUPLICATE_BROKER_REGISTRATION)
          notice = () => takenIdNotice(options)
        respond(response)
      })
    },
    heartbeat: createHeartbeatSender(options),
    brokerId,
    appliedOffset: () => metadata.image().offset,
    directories: () => metadata.self.directories(),
    heartbeatMs: config.get('broker.heartbeat.interval.ms'),
    registrationMs: config.get('initial.broker.registration.timeout.ms'),
    expectsEarlySessionEnd: config.get('samsa.shortcuts') && followsCleanShutdown(request),
    isHealthy: () => !shouldYield(),
    replaced,
  })
  metadata.controller.whenHeartbeatsLost(() => lifecycle.sendHeartbeatNow())
  if (epoch !== undefined) lifecycle.adopt(epoch)
  return {
    join: () =>
      new Promise((resolve, reject) => {
        const waiting = deadlines.set(clock.monotonic() + WAITING_NOTICE_MS, () =>
          options.note('info', notice()),
        )
        const cancelWarning = warnOfUnreachable(options)
        failOnMetadataConflict(options, reject)
        lifecycle.register((errorCode) => {
          deadlines.cancel(waiting)
          cancelWarning()
          if (errorCode !== errors.NONE) {
            void explainedFailure(options, errorCode).then(reject, reject)
            return
          }
          metadata.self.registered(lifecycle.epoch)
          if (metadata.self.isKnown) resolve()
          else arrived = resolve
        })
      }),
    serve: () => new Promise((resolve) => lifecycle.serve(resolve)),
    leavesFirst: true,
    leave: async () => {
      if (config.get('controlled.shutdown.enable')) {
        await new Promise<void>((resolve) => {
          deadlines.set(clock.monotonic() + CONTROLLED_SHUTDOWN_TIMEOUT_MS, resolve)
          lifecycle.leave(resolve)
        })
      }
      lifecycle.stop()
      await metadata.transferLeadership()
    },
    healthChanged: () => lifecycle.sendHeartbeatNow(),
    stop: () => lifecycle.stop(),
  }
}

/**
 * Calls `fail` if the registration timeout has passed, and this broker still has not seen its
 * registration because it cannot use the controller's log. A broker that is only slow keeps
 * waiting. A running broker is never failed, because a deposed leader has a lower epoch too.
 */
function failOnMetadataConflict(options: MembershipOptions, fail: (error: Error) => void): void {
  const { metadata, clock, deadlines, config } = options
  const check = (): void => {
    if (metadata.self.isKnown) return
    const failure = conflictFailure(options)
    if (failure !== undefined) fail(failure)
    else deadlines.set(clock.monotonic() + CONFLICT_CHECK_MS, check)
  }
  deadlines.set(clock.monotonic() + config.get('initial.broker.registration.timeout.ms'), check)
}

function conflictFailure({ metadata, config }: MembershipOptions): StartFailure | undefined {
  const conflict = metadata.conflictWithLeader()
  if (conflict === undefined) return undefined
  return new StartFailure(
    `The metadata in ${config.metadataDirectory} ${conflict}. The controller's data directory ` +
      `was probably emptied or replaced. ${otherMetadataAdvice(config)}.`,
  )
}

/** A registration with this broker's own addresses is most likely that of its previous run. */
function takenIdNotice({ metadata, endpoints }: MembershipOptions): string {
  const { brokerId } = metadata.self
  const registered = metadata.image().brokers.get(brokerId)?.endpoints.values() ?? []
  const other = [...registered].find(
    ({ host, port }) => !endpoints.some((own) => own.host === host && own.port === port),
  )
  return other === undefined
    ? `Waiting for an earlier session of broker ${brokerId} to expire. After a restart, this ` +
        "takes about as long as the controller's broker.session.timeout.ms (default: 9 seconds)."
    : `Waiting for another broker with ID ${brokerId}, registered at ${other.host}:${other.port}, ` +
        'to stop or its session to expire. To run both, give this broker its own ID and an ' +
        'empty data directory.'
}

/** Returns a function that sends a heartbeat, and logs a long controller outage and its end. */
function createHeartbeatSender(options: MembershipOptions): LifecycleOptions['heartbeat'] {
  const { metadata, clock, log, controllers, telemetry } = options
  let warnAt: number | undefined
  const logOutage = (hasFailed: boolean): void => {
    if (!hasFailed && warnAt === Infinity) log.info('The active controller responds again')
    warnAt = hasFailed ? (warnAt ?? clock.monotonic() + OUTAGE_WARNING_MS) : undefined
    const isDue = clock.monotonic() >= (warnAt ?? Infinity)
    if (telemetry) telemetry.lacksController = isDue || warnAt === Infinity
    if (!isDue) return
    warnAt = Infinity
    telemetry?.onActivity?.()
    log.warn(
      'No active controller responds, so this broker cannot create topics or learn of new leaders. ' +
        `It needs a majority of the controllers ${formatControllers(controllers)}`,
    )
  }
  // The response that unfences a broker waits for a commit. If it timed out, the closed connection
  // would fence the broker again, and a slow cluster would never finish starting.
  let timeoutMs: number | undefined = options.config.get('request.timeout.ms')
  return (beat, respond) => {
    const onResponse: typeof respond = (response) => {
      logOutage('rejected' in response || response.errorCode === errors.NOT_CONTROLLER)
      if ('isFenced' in response && !response.isFenced) timeoutMs = undefined
      respond(response)
    }
    metadata.controller.heartbeat(beat, onResponse, timeoutMs)
  }
}

/** Explains a duplicate node ID, another cluster ID, or which controllers are unreachable. */
async function explainedFailure(options: MembershipOptions, errorCode: number): Promise<Error> {
  const cause = options.controllerFailure()
  if (errorCode === errors.DUPLICATE_BROKER_REGISTRATION) {
    const { config, metadata } = options
    return registrationFailure(errorCode, cause, duplicateIdAdvice(config, metadata.self.brokerId))
  }
  const lacksLeader = errorCode === errors.NOT_CONTROLLER || errorCode === errors.REQUEST_TIMED_OUT
  // A broker that may not fetch the metadata never learns which controller is the active one.
  const denied = errors.CLUSTER_AUTHORIZATION_FAILED
  if (errorCode === denied || (lacksLeader && options.metadata.server.raft.isFetchDenied())) {
    return registrationFailure(denied, cause, SUPER_USER_ADVICE)
  }
  const isForeign = errorCode === errors.INCONSISTENT_CLUSTER_ID
  if (cause || !(lacksLeader || isForeign)) return registrationFailure(errorCode, cause)
  const [mismatch, advice] = await Promise.all([
    findMismatch(options, options.clusterId),
    describeUnreachable(options),
  ])
  if (mismatch !== undefined && (isForeign || advice === '')) return mismatch.failure
  return conflictFailure(options) ?? registrationFailure(errorCode, cause, advice)
}

/**
 * Returns a check for whether this broker should ask to be fenced, so that others lead the
 * partitions it cannot write. The last unfenced broker keeps serving, so that clients can still
 * read and can delete topics to free space.
 */
function createSelfFenceCheck(options: MembershipOptions): () => boolean {
  const { metadata, clock } = options
  const { brokerId } = metadata.self
  let staysUntil = -Infinity
  return () => {
    if (!options.lacksReplica()) return false
    const brokers = [...metadata.image().brokers.values()]
    const hasOthers = brokers.some(({ id, fenced }) => id !== brokerId && !fenced)
    if (!hasOthers) staysUntil = clock.monotonic() + SELF_FENCE_DELAY_MS
    return clock.monotonic() >= staysUntil
  }
}
