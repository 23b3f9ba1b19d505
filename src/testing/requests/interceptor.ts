// Intercepts the requests of clients to a broker under test. It records them, injects faults,
// runs hazards, handles consumers after a reset, and tracks group members. Only hazards see the
// fixture's own requests.
import type { Clock } from '../../../base/clock.ts'
import { errors } from '../../../protocol/errors.ts'
import type {
  ArrivedRequest,
  Interceptor,
  Intervention,
} from '../../broker/handlers/interceptor.ts'
import type { Socket } from '../../net/network.ts'
import { Faults } from '../faults/faults.ts'
import { GroupMembers } from '../groups/group-members.ts'
import { HazardRunner } from '../hazards/hazard-runner.ts'
import { LateAcknowledgements } from '../reset/late-acknowledgements.ts'
import { ConsumerPositions } from '../groups/consumer-positions.ts'
import { RequestLog } from './request-log.ts'
import { ShareReaders } from '../groups/share-readers.ts'
import { SweepSchedule } from '../groups/sweep.ts'
import { rejectPartitions } from '../faults/topic-fields.ts'
import type { RequestTracer } from '../trace/request-tracer.ts'

/** Requests that can make a topic differ from its declaration. */
const CHANGE_TOPICS: ReadonlySet<string> = new Set([
  'AlterConfigs',
  'CreatePartitions',
  'DeleteTopics',
  'IncrementalAlterConfigs',
])

const FETCHES: ReadonlySet<string> = new Set(['Fetch', 'ShareFetch'])
/**
 * Caps the wait of each Fetch. Some clients finish their last Fetch before they disconnect, which
 * takes kafkajs 5 s.
 */
const MAX_FETCH_WAIT_MS = 100

export class TestInterceptor implements Interceptor {
  readonly faults = new Faults()
  readonly requests = new RequestLog()
  readonly readers = new ConsumerPositions()
  readonly members = new GroupMembers(this.readers)
  readonly shares = new ShareReaders()
  readonly hazards: HazardRunner
  /** Present while a trace is being recorded. */
  tracer: RequestTracer | undefined
  /** Takes the place of the fault rules while `samsa exercise check` plays a scenario. */
  script: Interceptor | undefined
  readonly #lateAcks = new LateAcknowledgements()
  readonly #sweeps = new SweepSchedule()
  /** Whether a request since the last reset may have deleted, extended or reconfigured a topic. */
  hasChangedTopics = false
  /** Whether a client other than the fixture has ever sent a request. */
  hasHadClients = false
  /** Whether a reset is restoring the seed. */
  isSeeding = false
  readonly #isInside: (socket: Socket) => boolean
  readonly #interferes: () => void

  /**
   * `interferes` is called when a request meets a fault or is held back during seeding, and while a
   * hazard delays a client.
   */
  constructor(isInside: (socket: Socket) => boolean, interferes: () => void, clock: Clock) {
    const { members, readers } = this
    this.hazards = new HazardRunner(clock, { members, readers }, interferes)
    this.#interferes = interferes
    this.#isInside = isInside
  }

  /** Marks the positions of all consumers as outdated. Called on a reset. */
  markOutdated(): void {
    this.readers.markOutdated()
    this.members.tracker.partitions.restart(true)
    this.shares.markOutdated()
    this.#lateAcks.markOutdated()
  }

  transactionTimedOut(transactionalId: string, timeoutMs: number): void {
    this.tracer?.transactionTimedOut(transactionalId, timeoutMs)
  }

  arrived(request: ArrivedRequest): Intervention | null {
    if (CHANGE_TOPICS.has(request.api.name)) this.hasChangedTopics = true
    if (this.#isInside(request.connection.socket)) {
      const effect = this.hazards.meet(request, true)
      return this.tracer?.inside(request, effect) ?? effect ?? null
    }
    this.hasHadClients = true
    this.#sweepIfDue(request)
    const onResponse = this.requests.add(request)
    const traced = this.tracer?.arrived(request)
    const seen = this.members.observe(request)
    const changed = this.readers.observe(request) ?? this.#lateAcks.observe(request)
    const shared = this.shares.observe(request)
    if (FETCHES.has(request.api.name)) limitWait(request.request as { maxWaitMs: number })
    const planned = this.#rejectWhileSeeding(request) ?? this.script?.arrived(request)
    const fault = planned ?? this.faults.meet(request)
    if (fault) this.#interferes()
    if (fault && !planned) this.tracer?.faultInjected(request, fault)
    const hazard = fault?.reject === undefined ? this.hazards.meet(request, false) : undefined
    return {
      ...fault,
      ...(hazard && { delivery: () => ({ ...hazard.delivery?.(), ...fault }) }),
      response: (response) => {
        const current = changed === undefined ? response : changed(response)
        const served = hazard === undefined ? current : hazard.response(current)
        const sent = fault?.response === undefined ? served : fault.response(served)
        seen?.(sent)
        shared?.(sent)
        onResponse(sent)
        traced?.(sent, fault?.loseResponse === true)
        return sent
      },
    }
  }

  #sweepIfDue(request: ArrivedRequest): void {
    const sweep = this.#sweeps.next(request, this.readers.moment)
    if (sweep === undefined) return
    const isMember = (memberId: string): boolean => this.members.tracker.members.byId.has(memberId)
    this.readers.sweep(sweep, isMember)
    this.members.sweep(sweep)
    this.shares.sweep(sweep)
    this.#lateAcks.sweep(isMember)
  }

  /**
   * Makes clients retry while the seed is incomplete. Otherwise 'latest' could be an offset in the
   * middle of the seed's records, and a topic that a client writes to first would not get them.
   */
  #rejectWhileSeeding(request: ArrivedRequest): Intervention | undefined {
    if (!this.isSeeding) return undefined
    const { name } = request.api
    if (name === 'Metadata') return postponeAutoCreation(request)
    if (name !== 'ListOffsets' && name !== 'Produce') return undefined
    const response = rejectPartitions(request, {}, errors.LEADER_NOT_AVAILABLE)
    return response && { response }
  }
}

/** Reports missing topics as having no leader yet, instead of creating them. */
function postponeAutoCreation({ request }: ArrivedRequest): Intervention | undefined {
  const requested = request as { allowAutoTopicCreation: boolean }
  if (!requested.allowAutoTopicCreation) return undefined
  requested.allowAutoTopicCreation = false
  return {
    response: (response) => {
      const served = response as { readonly topics: readonly { readonly errorCode: number }[] }
      const topics = served.topics.map((topic) =>
        topic.errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION
          ? { ...topic, errorCode: errors.LEADER_NOT_AVAILABLE }
          : topic,
      )
      return { ...served, topics }
    },
  }
}

function limitWait(fetch: { maxWaitMs: number }): void {
  fetch.maxWaitMs = Math.min(fetch.maxWaitMs, MAX_FETCH_WAIT_MS)
}
