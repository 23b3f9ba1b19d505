// How a broker becomes one of its cluster, and how it leaves: registered with its addresses, then
// unfenced when it can serve. A node that is its own and only controller does both at once; others
// keep telling the active controller that they live.
import { assert } from '../../../base/assert.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { ALL_RIGHTS } from '../controller/active-controller.ts'
import type { Metadata } from '../controller/metadata.ts'
import type { SelfRegistration } from '../controller/own-registrations.ts'
import type { EndpointImage } from '../controller/image.ts'
import { BrokerLifecycle } from '../controller/broker-lifecycle.ts'
import type { Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import type { Turn } from '../partition/turn.ts'
import { type Controllers, isBroker, isFirstAlone, PATIENCE_MS, waitingFor } from './cluster.ts'
import { registrationFailure } from './start-failures.ts'

/** Without a controller nobody takes over what this broker leads: it stops after so long anyway. */
const LEAVE_MS = 3000
/** Other brokers have to notice who leads in place of the one that stops. Without others the second
 * question is the last. */
const PROMPT_QUESTIONS = 2
const ASK_AGAIN_MS = 10
/** Where all disks are full, brokers that each see another one serve would take turns for ever. */
const STAY_MS = 30_000

export interface MembershipOptions {
  readonly metadata: Metadata
  readonly turn: Turn
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly config: BrokerConfig
  /** Where clients and other brokers reach this one. */
  readonly endpoints: readonly EndpointImage[]
  readonly controllers: Controllers
  note(level: 'info', line: string): void
  /** This broker cannot write a partition of which others have replicas. */
  readonly lacksReplica: () => boolean
  /** Why the controller itself failed, if it did. */
  readonly controllerFailure: () => unknown
  /** Another process registered as this broker: this one must not serve any more. */
  readonly replaced: () => void
}

export interface Membership {
  /** A new incarnation; resolves when the metadata holds it. Rejects with a StartFailure when the
   * controller refuses. */
  join(): Promise<void>
  /** Everything that this broker leads is open: resolves when clients may be sent here. */
  serve(): Promise<void>
  /** Gives leaderships away; resolves when nothing keeps this broker any more. */
  leave(): Promise<void>
  /** lacksReplica has changed. */
  fitnessChanged(): void
  /** Others take over what this broker leads, so it serves until they have. */
  readonly leavesFirst: boolean
  stop(): void
}

export function membership(options: MembershipOptions): Membership {
  if (!isBroker(options.config)) return onlyController(options)
  const { metadata, controllers } = options
  // Where others have had votes, the controller expects to hear of every broker.
  const wasFirst = isFirstAlone(controllers, metadata.self.brokerId)
  if (!wasFirst || !metadata.isOnlyController()) return oneOfMany(options)
  return metadata.controller.hasOthers() ? aloneAtFirst(options) : alone(options)
}

/** Others may get votes and become the active controller. From then on this broker tells them that
 * it lives, or they would fence it. */
function aloneAtFirst(options: MembershipOptions): Membership {
  const { metadata } = options
  const first = alone(options)
  let now = first
  const look = (): void => {
    if (now !== first || metadata.isOnlyController() || metadata.brokerEpoch() < 0) return
    first.stop()
    now = oneOfMany(options, metadata.brokerEpoch())
  }
  metadata.controller.whenHeartbeatsLost(look)
  metadata.onImage(look)
  return {
    join: () => first.join(),
    serve: () => now.serve(),
    get leavesFirst() {
      look()
      return now.leavesFirst
    },
    leave: () => now.leave(),
    fitnessChanged: () => now.fitnessChanged(),
    stop: () => now.stop(),
  }
}

function selfOf({ endpoints, config }: MembershipOptions): SelfRegistration {
  return { listeners: endpoints, rack: config.get('broker.rack') }
}

function alone(options: MembershipOptions): Membership {
  const { metadata, turn, clock, deadlines, config, controllerFailure } = options
  let isMember = false
  const join = (done: (errorCode: number) => void): void => {
    metadata.self.join(selfOf(options), (errorCode) => {
      isMember = errorCode === errors.NONE
      done(errorCode)
    })
    turn.schedule()
  }
  // UnregisterBroker is for brokers that do not come back. This one is here, and without it the
  // cluster would have none until the next start.
  metadata.onImage((image) => {
    if (!isMember || image.brokers.has(config.nodeId)) return
    isMember = false
    deadlines.set(clock.monotonic(), () =>
      join((errorCode) => {
        if (errorCode !== errors.NONE)
          options.note('info', `cannot register again: ${errorName(errorCode)}`)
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
        const until = clock.monotonic() + LEAVE_MS
        let asked = 0
        const later = (again: () => void): void => {
          if (++asked <= PROMPT_QUESTIONS) return again()
          if (clock.monotonic() >= until) return resolve()
          deadlines.set(clock.monotonic() + ASK_AGAIN_MS, () => {
            again()
            turn.schedule()
          })
        }
        metadata.self.leave(() => resolve(), later)
        turn.schedule()
      }),
    fitnessChanged: () => undefined,
    stop: () => {
      isMember = false
    },
  }
}

/** Registers as no broker, and other nodes lead all partitions. */
function onlyController({ metadata }: MembershipOptions): Membership {
  return {
    join: () => Promise.resolve(),
    serve: () => Promise.resolve(),
    leavesFirst: true,
    leave: () => metadata.handOver(),
    fitnessChanged: () => undefined,
    stop: () => undefined,
  }
}

/** `epoch`: of this process, where it is registered already. */
function oneOfMany(options: MembershipOptions, epoch?: number): Membership {
  const { metadata, clock, deadlines, config, controllerFailure, replaced } = options
  const { brokerId } = metadata.self
  const request = epoch === undefined ? metadata.self.registration(selfOf(options)) : undefined
  let staysUntil = -Infinity
  /** Others lead what this broker cannot write. The last one that serves stays, for those who read
   * and those who delete topics to make room. */
  function givesWay(): boolean {
    if (!options.lacksReplica()) return false
    const brokers = [...metadata.image().brokers.values()]
    const hasOthers = brokers.some(({ id, fenced }) => id !== brokerId && !fenced)
    if (!hasOthers) staysUntil = clock.monotonic() + STAY_MS
    return clock.monotonic() >= staysUntil
  }
  /** Called with each image until this broker is in it. */
  let arrived: (() => void) | undefined
  metadata.onImage(() => {
    if (metadata.self.isKnown) arrived?.()
  })
  const lifecycle = new BrokerLifecycle({
    clock,
    deadlines,
    register(answer) {
      assert(request !== undefined, 'it registers once')
      metadata.controller.submit('registerBroker', request, ALL_RIGHTS, answer)
    },
    heartbeat: (beat, answer) => metadata.controller.heartbeat(beat, answer),
    brokerId,
    appliedOffset: () => metadata.image().offset,
    directories: () => metadata.self.directories(),
    heartbeatMs: config.get('broker.heartbeat.interval.ms'),
    registrationMs: config.get('initial.broker.registration.timeout.ms'),
    isFit: () => !givesWay(),
    replaced,
  })
  metadata.controller.whenHeartbeatsLost(() => lifecycle.beatNow())
  if (epoch !== undefined) lifecycle.adopt(epoch)
  return {
    join: () =>
      new Promise((resolve, reject) => {
        const waiting = deadlines.set(clock.monotonic() + PATIENCE_MS, () =>
          options.note('info', waitingFor(options.controllers)),
        )
        lifecycle.register((errorCode) => {
          deadlines.cancel(waiting)
          if (errorCode !== errors.NONE) {
            reject(registrationFailure(errorCode, controllerFailure()))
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
          deadlines.set(clock.monotonic() + LEAVE_MS, resolve)
          lifecycle.leave(resolve)
        })
      }
      lifecycle.stop()
      await metadata.handOver()
    },
    fitnessChanged: () => lifecycle.beatNow(),
    stop: () => lifecycle.stop(),
  }
}
