// Registers this node with the active controller: as a broker, with its listeners and directories,
// and as a controller, so that clients and tools can find it. It also tracks this process's broker
// epoch.
import type { Random } from '../../../base/random.ts'
import { randomUuid, type Uuid } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import type { CallKind, ResponseTo, RequestTo } from './calls.ts'
import {
  assignsDirectories,
  cordonsDirectories,
  metadataVersionOf,
  SUPPORTED_FEATURES,
} from './features.ts'
import type { OpenedIdentity } from './format.ts'
import type { BrokerImage, EndpointImage, MetadataImage } from './image.ts'
import type { ControllerCallback } from './active-controller.ts'

export interface OwnRegistrationsOptions {
  readonly identity: OpenedIdentity
  readonly random: Random
  /** The endpoints of this node's controller. Empty if it has no listener. */
  readonly controllerEndpoints: readonly EndpointImage[]
  image(): MetadataImage
  /** Returns the log directories that were usable at startup. */
  readonly logDirectories: () => readonly {
    readonly id: Uuid
    readonly isOnline: boolean
    readonly isCordoned: boolean
  }[]
  /**
   * Returns this broker's registration in the local controller's state, which may be uncommitted.
   */
  latestRegistration(): BrokerImage | undefined
  submit<Kind extends CallKind>(
    kind: Kind,
    request: RequestTo<Kind>,
    respond: ControllerCallback<ResponseTo<Kind>>,
  ): void
  /**
   * Sends a heartbeat over the heartbeat connection. After receiving a heartbeat on a newer
   * connection, a controller rejects heartbeats from an older one.
   */
  heartbeat(
    request: RequestTo<'brokerHeartbeat'>,
    respond: ControllerCallback<ResponseTo<'brokerHeartbeat'>>,
  ): void
  /** Syncs the metadata log immediately. */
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
  /** The registration request of this incarnation. */
  #registration: RequestTo<'registerBroker'> | undefined

  constructor(options: OwnRegistrationsOptions) {
    this.#options = options
  }

  get brokerId(): number {
    return this.#options.identity.nodeId
  }

  /** The broker epoch, or -1 before this process has registered. */
  get brokerEpoch(): number {
    return this.#brokerEpoch
  }

  /** Records the broker epoch that the controller assigned. */
  registered(brokerEpoch: number): void {
    this.#brokerEpoch = brokerEpoch
  }

  /**
   * Whether the published image contains this process's registration, and therefore all earlier
   * metadata.
   */
  get isKnown(): boolean {
    return this.#brokerEpoch >= 0 && this.#options.image().offset >= this.#brokerEpoch
  }

  /** Builds the request that registers this process as a new incarnation of the broker. */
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

  /**
   * Registers and unfences a standalone node in one step. Both changes share one fsync of the
   * metadata log, which is safe because no clients are served yet. `done` receives the error code
   * before this method returns, unless the disk is full.
   */
  join(self: SelfRegistration, done: (errorCode: number) => void): void {
    const options = this.#options
    const request = this.registration(self)
    let registered: number = errors.NONE
    options.submit('registerBroker', request, (response) => {
      registered = 'rejected' in response ? response.rejected : response.errorCode
    })
    // The registration is applied immediately, although the response waits for the commit.
    const broker = options.latestRegistration()
    if (broker?.incarnationId === request.incarnationId) this.#brokerEpoch = broker.epoch
    this.#heartbeat(false, (response) => {
      const errorCode = 'rejected' in response ? response.rejected : response.errorCode
      done(registered === errors.NONE ? errorCode : registered)
    })
    options.flushNow()
  }

  /**
   * Performs a controlled shutdown, and calls `done` when the broker may stop. `later` schedules a
   * retry while other brokers have not yet seen the new leaders.
   */
  leave(
    done: (errorCode: number) => void,
    later: (again: () => void) => void = (again) => again(),
  ): void {
    this.#heartbeat(true, (response) => {
      if ('rejected' in response) done(response.rejected)
      else if (response.errorCode !== 0 || response.shouldShutDown) done(response.errorCode)
      else later(() => this.leave(done, later))
    })
  }

  /** Registers this node's controller endpoints, so that clients and tools can find them. */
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
    // A failed registration is retried with the next leader.
    this.#options.submit('registerController', request, (response) => {
      const isTaken = 'errorCode' in response && response.errorCode === errors.NONE
      this.#controller = isTaken ? 'registered' : 'unknown'
    })
  }

  /** Registers the controller unless it is already registered or registering. */
  ensureController(): void {
    if (this.#controller === 'unknown') this.registerController()
  }

  /**
   * Registers the broker again, as the same incarnation, if metadata.version was raised to a level
   * at which registrations include directories. Apache Kafka's brokers do the same.
   */
  levelChanged(): void {
    const options = this.#options
    const image = options.image()
    const own = image.brokers.get(options.identity.nodeId)
    if (this.#registration === undefined || own?.epoch !== this.#brokerEpoch) return
    if (own.directories.length > 0 || !assignsDirectories(metadataVersionOf(image))) return
    options.submit('registerBroker', this.#registration, () => undefined)
  }

  /**
   * Sends a heartbeat if the controller has outdated information about failed or cordoned log
   * directories, so that it places no new partitions there.
   */
  directoriesMayHaveChanged(): void {
    const options = this.#options
    const image = options.image()
    const own = image.brokers.get(options.identity.nodeId)
    const isServing = own?.epoch === this.#brokerEpoch && !own.fenced && !own.inControlledShutdown
    if (!isServing) return
    const { offlineLogDirs, cordonedLogDirs } = this.directories()
    const registeredCordons = own.cordonedDirectories
    const isCordonKnown =
      !cordonsDirectories(metadataVersionOf(image)) ||
      (registeredCordons?.length === cordonedLogDirs.length &&
        registeredCordons.every((id) => cordonedLogDirs.includes(id)))
    const isKnown = isCordonKnown && !offlineLogDirs.some((id) => own.directories.includes(id))
    if (!isKnown) this.#heartbeat(false, () => undefined)
  }

  /** Returns the offline and cordoned directories to report in a heartbeat. */
  directories(): { readonly offlineLogDirs: Uuid[]; readonly cordonedLogDirs: Uuid[] } {
    const all = this.#options.logDirectories()
    return {
      offlineLogDirs: all.filter(({ isOnline }) => !isOnline).map(({ id }) => id),
      cordonedLogDirs: all.filter((one) => one.isOnline && one.isCordoned).map(({ id }) => id),
    }
  }

  #heartbeat(
    wantShutDown: boolean,
    respond: ControllerCallback<ResponseTo<'brokerHeartbeat'>>,
  ): void {
    const options = this.#options
    const request = {
      brokerId: options.identity.nodeId,
      brokerEpoch: this.#brokerEpoch,
      // This node knows its own registration before the image that contains it is published.
      currentMetadataOffset: Math.max(options.image().offset, this.#brokerEpoch),
      wantFence: false,
      wantShutDown,
      ...this.directories(),
    }
    options.heartbeat(request, respond)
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
