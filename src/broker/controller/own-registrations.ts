// The registrations of this node with the active controller, wherever that is: as a broker, with
// its listeners and its directories, and as a controller, for clients and tools that look for one.
// Knows the epoch of this process as a broker.
import type { Random } from '../../../base/random.ts'
import { randomUuid, type Uuid } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import type { CallKind, ReplyTo, RequestTo } from './calls.ts'
import {
  assignsDirectories,
  cordonsDirectories,
  metadataVersionOf,
  SUPPORTED_FEATURES,
} from './features.ts'
import type { OpenedIdentity } from './format.ts'
import type { BrokerImage, EndpointImage, MetadataImage } from './image.ts'
import type { Answer } from './active-controller.ts'

export interface OwnRegistrationsOptions {
  readonly identity: OpenedIdentity
  readonly random: Random
  /** Where this node's controller listens; empty where its port is not open. */
  readonly controllerEndpoints: readonly EndpointImage[]
  image(): MetadataImage
  /** Those that could be used at the start. */
  readonly logDirectories: () => readonly {
    readonly id: Uuid
    readonly isOnline: boolean
    readonly isCordoned: boolean
  }[]
  /** This node as the controller's last decision has it, committed or not. */
  decided(): BrokerImage | undefined
  submit<Kind extends CallKind>(
    kind: Kind,
    request: RequestTo<Kind>,
    answer: Answer<ReplyTo<Kind>>,
  ): void
  /** Over the connection for heartbeats: a controller that has heard one over a newer connection
   * refuses those of the older. */
  heartbeat(request: RequestTo<'brokerHeartbeat'>, answer: Answer<ReplyTo<'brokerHeartbeat'>>): void
  /** Syncs what was decided. */
  flushNow(): void
}

export interface SelfRegistration {
  readonly listeners: readonly EndpointImage[]
  readonly rack: string | null
}

export class OwnRegistrations {
  readonly #options: OwnRegistrationsOptions
  #controller: 'unknown' | 'registering' | 'registered' = 'unknown'
  #brokerEpoch = -1
  /** Of this incarnation, as it was sent. */
  #registration: RequestTo<'registerBroker'> | undefined

  constructor(options: OwnRegistrationsOptions) {
    this.#options = options
  }

  get brokerId(): number {
    return this.#options.identity.nodeId
  }

  /** -1 before this process has registered. */
  get brokerEpoch(): number {
    return this.#brokerEpoch
  }

  /** This process is registered with that epoch. */
  registered(brokerEpoch: number): void {
    this.#brokerEpoch = brokerEpoch
  }

  /** The image holds the registration of this process, and so all that was decided before it. */
  get isKnown(): boolean {
    return this.#brokerEpoch >= 0 && this.#options.image().offset >= this.#brokerEpoch
  }

  /** This process as a new incarnation of its broker. */
  registration({ listeners, rack }: SelfRegistration): RequestTo<'registerBroker'> {
    const { identity, random } = this.#options
    this.#registration = {
      brokerId: identity.nodeId,
      clusterId: identity.clusterId,
      incarnationId: randomUuid(random),
      listeners,
      features: supportedRanges(),
      rack,
      isMigratingZkBroker: false,
      logDirs: this.#options.logDirectories().flatMap(({ id, isOnline }) => (isOnline ? [id] : [])),
      previousBrokerEpoch: identity.cleanShutdownEpoch ?? -1,
    }
    return this.#registration
  }

  /** Where this node is the only one: registers and unfences it at once. One sync for all that a
   * start decides, as nobody is served before; `done` gets an error code, before this returns unless
   * room is missing. */
  join(self: SelfRegistration, done: (errorCode: number) => void): void {
    const options = this.#options
    const request = this.registration(self)
    let registered: number = errors.NONE
    options.submit('registerBroker', request, (reply) => {
      registered = 'refused' in reply ? reply.refused : reply.errorCode
    })
    // Applied at once, though it is answered only when it is committed.
    const broker = options.decided()
    if (broker?.incarnationId === request.incarnationId) this.#brokerEpoch = broker.epoch
    this.#heartbeat(false, (reply) => {
      const errorCode = 'refused' in reply ? reply.refused : reply.errorCode
      done(registered === errors.NONE ? errorCode : registered)
    })
    options.flushNow()
  }

  /** Gives leadership away and fences; `done` when nothing keeps this broker any more. `later` asks
   * again where other brokers have not noticed yet. */
  leave(
    done: (errorCode: number) => void,
    later: (again: () => void) => void = (again) => again(),
  ): void {
    this.#heartbeat(true, (reply) => {
      if ('refused' in reply) done(reply.refused)
      else if (reply.errorCode !== 0 || reply.shouldShutDown) done(reply.errorCode)
      else later(() => this.leave(done, later))
    })
  }

  /** Clients and tools learn from the registrations where controllers listen. */
  registerController(): void {
    const { identity, random, controllerEndpoints } = this.#options
    const request = {
      controllerId: identity.nodeId,
      incarnationId: randomUuid(random),
      zkMigrationReady: false,
      listeners: [...controllerEndpoints],
      features: supportedRanges(),
    }
    this.#controller = 'registering'
    // What is refused is tried again with the next leader.
    this.#options.submit('registerController', request, (reply) => {
      const isTaken = 'errorCode' in reply && reply.errorCode === errors.NONE
      this.#controller = isTaken ? 'registered' : 'unknown'
    })
  }

  /** As registerController, unless that was done. */
  ensureController(): void {
    if (this.#controller === 'unknown') this.registerController()
  }

  /** The registrations of brokers have no directories below a certain level. When it is raised
   * while a broker runs, it registers once more, as the same incarnation, as Apache Kafka's brokers
   * do. */
  levelChanged(): void {
    const options = this.#options
    const image = options.image()
    const own = image.brokers.get(options.identity.nodeId)
    if (this.#registration === undefined || own?.epoch !== this.#brokerEpoch) return
    if (own.directories.length > 0 || !assignsDirectories(metadataVersionOf(image))) return
    options.submit('registerBroker', this.#registration, () => undefined)
  }

  /** A log directory may have failed, or cordoned.log.dirs has changed or counts from now on: the
   * controller places no partitions in such a directory. */
  directoriesMayHaveChanged(): void {
    const options = this.#options
    const image = options.image()
    const own = image.brokers.get(options.identity.nodeId)
    const isServing = own?.epoch === this.#brokerEpoch && !own.fenced && !own.inControlledShutdown
    if (!isServing) return
    const { offlineLogDirs, cordonedLogDirs } = this.directories()
    const told = own.cordonedDirectories
    const isCordonKnown =
      !cordonsDirectories(metadataVersionOf(image)) ||
      (told?.length === cordonedLogDirs.length && told.every((id) => cordonedLogDirs.includes(id)))
    const isKnown = isCordonKnown && !offlineLogDirs.some((id) => own.directories.includes(id))
    if (!isKnown) this.#heartbeat(false, () => undefined)
  }

  /** What a heartbeat says of them. */
  directories(): { readonly offlineLogDirs: Uuid[]; readonly cordonedLogDirs: Uuid[] } {
    const all = this.#options.logDirectories()
    return {
      offlineLogDirs: all.filter(({ isOnline }) => !isOnline).map(({ id }) => id),
      cordonedLogDirs: all.filter((one) => one.isOnline && one.isCordoned).map(({ id }) => id),
    }
  }

  #heartbeat(wantShutDown: boolean, answer: Answer<ReplyTo<'brokerHeartbeat'>>): void {
    const options = this.#options
    const request = {
      brokerId: options.identity.nodeId,
      brokerEpoch: this.#brokerEpoch,
      // Our own registration is known here before its image is published.
      currentMetadataOffset: Math.max(options.image().offset, this.#brokerEpoch),
      wantFence: false,
      wantShutDown,
      ...this.directories(),
    }
    options.heartbeat(request, answer)
  }
}

function supportedRanges(): {
  name: string
  minSupportedVersion: number
  maxSupportedVersion: number
}[] {
  return [...SUPPORTED_FEATURES].map(([name, { min, max }]) => ({
    name,
    minSupportedVersion: min,
    maxSupportedVersion: max,
  }))
}
