// Handles broker registration, fencing and controlled shutdown (KIP-631), and the resulting leader
// changes. A newly registered broker is fenced, and its broker epoch is the offset of its
// registration record.
import { pushAll } from '../../../base/arrays.ts'
import { assert } from '../../../base/assert.ts'
import type { Uuid } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import {
  assignsDirectories,
  cordonsDirectories,
  METADATA_VERSION,
  metadataVersionOf,
  registerBrokerRecordVersion,
  supportsControllerRegistration,
  supportsControllerUnregistration,
} from './features.ts'
import type { BrokerImage } from './image.ts'
import type {
  BrokerHeartbeatRequest,
  BrokerHeartbeatResponse,
  BrokerRegistrationRequest,
  BrokerRegistrationResponse,
  ControllerRegistrationRequest,
  ControllerRegistrationResponse,
  UnregisterBrokerRequest,
  UnregisterBrokerResponse,
  UnregisterControllerRequest,
  UnregisterControllerResponse,
} from './messages.ts'
import { handleUncleanShutdown, electOnUnfence, removeBrokerFromIsrs } from './partition-change.ts'
import { newRecord, type ValueOf, type MetadataRecord } from './records.ts'
import type { MetadataState } from './state.ts'
import type { ConfigValidators } from './validators.ts'

type BrokerRecord = Extract<
  MetadataRecord,
  {
    readonly name:
      | 'RegisterBrokerRecord'
      | 'UnregisterBrokerRecord'
      | 'FenceBrokerRecord'
      | 'UnfenceBrokerRecord'
      | 'BrokerRegistrationChangeRecord'
      | 'RegisterControllerRecord'
      | 'UnregisterControllerRecord'
  }
>

const UNFENCE = -1
const FENCE = 1
const IN_CONTROLLED_SHUTDOWN = 1

export function replayBroker(state: MetadataState, record: BrokerRecord): void {
  switch (record.name) {
    case 'RegisterBrokerRecord':
      setBroker(state, brokerOf(record.value))
      return
    case 'UnregisterBrokerRecord': {
      const { brokerId, brokerEpoch } = record.value
      requireBroker(state, brokerId, brokerEpoch)
      state.brokers.delete(brokerId)
      state.touched?.brokers.add(brokerId)
      return
    }
    case 'FenceBrokerRecord':
      setBroker(state, {
        ...requireBroker(state, record.value.id, record.value.epoch),
        fenced: true,
      })
      return
    case 'UnfenceBrokerRecord':
      setBroker(state, {
        ...requireBroker(state, record.value.id, record.value.epoch),
        fenced: false,
      })
      return
    case 'BrokerRegistrationChangeRecord':
      changeBroker(state, record.value)
      return
    case 'RegisterControllerRecord':
      state.controllers.set(record.value.controllerId, record.value)
      return
    case 'UnregisterControllerRecord':
      state.controllers.delete(record.value.controllerId)
  }
}

function brokerOf(body: ValueOf<'RegisterBrokerRecord'>): BrokerImage {
  const endpoints = body.endPoints.map((endpoint) => [endpoint.name, endpoint] as const)
  const features = body.features.map(
    ({ name, minSupportedVersion: min, maxSupportedVersion: max }) => [name, { min, max }] as const,
  )
  return {
    id: body.brokerId,
    epoch: body.brokerEpoch,
    incarnationId: body.incarnationId,
    endpoints: new Map(endpoints),
    features: new Map(features),
    rack: body.rack,
    fenced: body.fenced,
    inControlledShutdown: body.inControlledShutdown,
    directories: body.logDirs,
    cordonedDirectories: body.cordonedLogDirs,
  }
}

function changeBroker(state: MetadataState, body: ValueOf<'BrokerRegistrationChangeRecord'>): void {
  const before = requireBroker(state, body.brokerId, body.brokerEpoch)
  setBroker(state, {
    ...before,
    fenced: body.fenced === 0 ? before.fenced : body.fenced === FENCE,
    inControlledShutdown: before.inControlledShutdown || body.inControlledShutdown !== 0,
    directories: body.logDirs.length > 0 ? body.logDirs : before.directories,
    cordonedDirectories: body.cordonedLogDirs ?? before.cordonedDirectories,
  })
}

function requireBroker(state: MetadataState, id: number, epoch: number): BrokerImage {
  const broker = state.brokers.get(id)
  assert(broker?.epoch === epoch, `broker ${id} is not registered with epoch ${epoch}`)
  return broker
}

function setBroker(state: MetadataState, broker: BrokerImage): void {
  state.brokers.set(broker.id, broker)
  state.touched?.brokers.add(broker.id)
}

export interface RegistrationContext {
  readonly clusterId: string
  /** The offset at which the registration's first record will be written. */
  readonly nextOffset: number
  readonly validators: ConfigValidators
  /**
   * Whether the previous incarnation of the broker may still be running. If the broker is on the
   * controller's own node, the previous incarnation was an earlier process that has exited.
   */
  hasLiveSession(broker: BrokerImage): boolean
}

export interface BrokerOutcome<Response> {
  readonly records: readonly MetadataRecord[]
  readonly response: Response
}

export function registerBroker(
  state: MetadataState,
  request: BrokerRegistrationRequest,
  context: RegistrationContext,
): BrokerOutcome<BrokerRegistrationResponse> {
  const existing = state.brokers.get(request.brokerId)
  const error = registrationError(state, request, context)
  if (error !== 0) {
    return { records: [], response: { throttleTimeMs: 0, errorCode: error, brokerEpoch: -1 } }
  }
  const records: MetadataRecord[] = []
  const amends = existing?.incarnationId === request.incarnationId
  if (!amends) {
    const isClean = existing?.epoch === request.previousBrokerEpoch
    const leave = isClean ? removeBrokerFromIsrs : handleUncleanShutdown
    pushAll(records, leave(state, request.brokerId, context.validators))
  }
  const brokerEpoch = amends ? existing.epoch : context.nextOffset + records.length
  const metadataVersion = metadataVersionOf(state)
  const body = {
    brokerId: request.brokerId,
    isMigratingZkBroker: false,
    incarnationId: request.incarnationId,
    brokerEpoch,
    endPoints: request.listeners,
    features: request.features,
    rack: request.rack,
    fenced: amends ? existing.fenced : true,
    inControlledShutdown: amends ? existing.inControlledShutdown : false,
    logDirs: assignsDirectories(metadataVersion) ? request.logDirs : [],
    cordonedLogDirs: null,
  }
  const version = registerBrokerRecordVersion(metadataVersion)
  records.push(newRecord('RegisterBrokerRecord', version, body))
  return { records, response: { throttleTimeMs: 0, errorCode: 0, brokerEpoch } }
}

/** Registers the endpoints of a controller, so that clients and tools can find it. */
export function registerController(
  state: MetadataState,
  request: ControllerRegistrationRequest,
): BrokerOutcome<ControllerRegistrationResponse> {
  if (!supportsControllerRegistration(state)) {
    const errorMessage =
      'The current MetadataVersion is too old to support controller registrations.'
    const errorCode = errors.UNSUPPORTED_VERSION
    return { records: [], response: { throttleTimeMs: 0, errorCode, errorMessage } }
  }
  const { controllerId, incarnationId, listeners: endPoints, features } = request
  const body = { controllerId, incarnationId, zkMigrationReady: false, endPoints, features }
  const records = [newRecord('RegisterControllerRecord', 0, body)]
  return { records, response: { throttleTimeMs: 0, errorCode: errors.NONE, errorMessage: null } }
}

/** Removes the registration of a controller that has left permanently. */
export function unregisterController(
  state: MetadataState,
  { controllerId }: UnregisterControllerRequest,
  ownId: number,
): BrokerOutcome<UnregisterControllerResponse> {
  function reject(errorCode: number, errorMessage: string) {
    return { records: [], response: { throttleTimeMs: 0, errorCode, errorMessage } }
  }
  if (controllerId === ownId) {
    const text = 'Controller cannot unregister itself while it is active.'
    return reject(errors.INVALID_REQUEST, text)
  }
  if (!supportsControllerUnregistration(state)) {
    const text = 'The current MetadataVersion is too old to support controller unregistration.'
    return reject(errors.UNSUPPORTED_VERSION, text)
  }
  if (!state.controllers.has(controllerId)) {
    const text = `Controller ID ${controllerId} is not currently registered.`
    return reject(errors.CONTROLLER_ID_NOT_REGISTERED, text)
  }
  const records = [newRecord('UnregisterControllerRecord', 0, { controllerId })]
  return { records, response: { throttleTimeMs: 0, errorCode: errors.NONE, errorMessage: null } }
}

function registrationError(
  state: MetadataState,
  request: BrokerRegistrationRequest,
  context: RegistrationContext,
): number {
  if (request.clusterId !== context.clusterId) return errors.INCONSISTENT_CLUSTER_ID
  const existing = state.brokers.get(request.brokerId)
  const other = existing !== undefined && existing.incarnationId !== request.incarnationId
  if (other && context.hasLiveSession(existing)) return errors.DUPLICATE_BROKER_REGISTRATION
  if (request.isMigratingZkBroker) return errors.BROKER_ID_NOT_REGISTERED
  if (assignsDirectories(metadataVersionOf(state))) {
    const { logDirs } = request
    if (logDirs.length === 0 || logDirs.some(isReservedDirectory))
      return errors.INVALID_REGISTRATION
    if (new Set(logDirs).size !== logDirs.length) return errors.INVALID_REGISTRATION
    for (const broker of state.brokers.values()) {
      if (broker.id === request.brokerId) continue
      if (broker.directories.some((id) => logDirs.includes(id))) return errors.INVALID_REGISTRATION
    }
  }
  const ranges = new Map(request.features.map((feature) => [feature.name, feature]))
  if (!ranges.has(METADATA_VERSION)) return errors.INVALID_REGISTRATION
  for (const [name, level] of state.features) {
    const range = ranges.get(name)
    const min = range?.minSupportedVersion ?? 0
    const max = range?.maxSupportedVersion ?? 0
    if (level < min || level > max) return errors.UNSUPPORTED_VERSION
  }
  return 0
}

const RESERVED_DIRECTORY_IDS = 100n

/**
 * Whether the directory ID is reserved, as in Apache Kafka's `DirectoryId.reserved`: its high 64
 * bits are zero, and its low 64 bits, read as a signed integer, are below 100.
 */
export function isReservedDirectory(id: Uuid): boolean {
  // Ten characters hold the first 60 bits, so ordinary IDs need not be decoded.
  if (!id.startsWith('AAAAAAAAAA')) return false
  const bytes = Buffer.from(id, 'base64url')
  return bytes.readBigInt64BE(0) === 0n && bytes.readBigInt64BE(8) < RESERVED_DIRECTORY_IDS
}

export interface HeartbeatContext {
  readonly validators: ConfigValidators
  /**
   * Whether the other brokers have learned the new leaders of this broker's partitions during its
   * shutdown.
   */
  readonly isNoticed: () => boolean
}

/**
 * Handles a heartbeat. Fences, unfences or shuts down the broker as it requests, if the metadata
 * allows it.
 */
export function brokerHeartbeat(
  state: MetadataState,
  request: BrokerHeartbeatRequest,
  { validators, isNoticed }: HeartbeatContext,
): BrokerOutcome<BrokerHeartbeatResponse> {
  const broker = state.brokers.get(request.brokerId)
  const error = brokerEpochError(state, request.brokerId, request.brokerEpoch)
  if (broker === undefined || error !== 0) {
    const draft = { isCaughtUp: false, isFenced: true, shouldShutDown: false }
    return { records: [], response: { throttleTimeMs: 0, errorCode: error, ...draft } }
  }
  const isCaughtUp = request.currentMetadataOffset >= broker.epoch
  const next = nextBrokerState(state, broker, request, isNoticed)
  const records: MetadataRecord[] = []
  if (next === 'unfenced' && broker.fenced) {
    records.push(registrationChange(broker, { fenced: UNFENCE }))
    pushAll(records, electOnUnfence(state, broker.id, validators))
  } else if ((next === 'fenced' || next === 'shutdown-now') && !broker.fenced) {
    pushAll(records, removeBrokerFromIsrs(state, broker.id, validators))
    records.push(registrationChange(broker, { fenced: FENCE }))
  } else if (next === 'controlled-shutdown' && !broker.inControlledShutdown) {
    records.push(registrationChange(broker, { inControlledShutdown: IN_CONTROLLED_SHUTDOWN }))
    pushAll(records, removeBrokerFromIsrs(state, broker.id, validators))
  }
  const failed = broker.directories.filter((id) => request.offlineLogDirs.includes(id))
  if (failed.length > 0) {
    const directories = broker.directories.filter((id) => !failed.includes(id))
    pushAll(records, removeBrokerFromIsrs(state, broker.id, validators, failed))
    records.push(registrationChange(broker, { directories }))
  }
  const { cordonedLogDirs: cordoned } = request
  const isNews = cordoned !== null && !isSameSet(cordoned, broker.cordonedDirectories)
  if (isNews && cordonsDirectories(metadataVersionOf(state))) {
    records.push(registrationChange(broker, { cordoned }))
  }
  const response = {
    throttleTimeMs: 0,
    errorCode: 0,
    isCaughtUp,
    isFenced: next === 'fenced' || next === 'shutdown-now',
    shouldShutDown: next === 'shutdown-now',
  }
  return { records, response }
}

type BrokerState = 'fenced' | 'unfenced' | 'controlled-shutdown' | 'shutdown-now'

function nextBrokerState(
  state: MetadataState,
  broker: BrokerImage,
  request: BrokerHeartbeatRequest,
  isNoticed: () => boolean,
): BrokerState {
  if (broker.fenced) {
    if (request.wantShutDown) return 'shutdown-now'
    if (request.wantFence || request.currentMetadataOffset < broker.epoch) return 'fenced'
    return 'unfenced'
  }
  if (request.wantFence) return request.wantShutDown ? 'shutdown-now' : 'fenced'
  if (!request.wantShutDown && !broker.inControlledShutdown) return 'unfenced'
  const mayLeave = !hasLeaderships(state, broker.id) && isNoticed()
  return mayLeave ? 'shutdown-now' : 'controlled-shutdown'
}

function hasLeaderships(state: MetadataState, id: number): boolean {
  for (const topic of state.topicsById.values()) {
    if (topic.partitions.some(({ leader }) => leader === id)) return true
  }
  return false
}

export function unregisterBroker(
  state: MetadataState,
  request: UnregisterBrokerRequest,
  validators: ConfigValidators,
): BrokerOutcome<UnregisterBrokerResponse> {
  const { brokerId } = request
  const broker = state.brokers.get(brokerId)
  if (broker === undefined) {
    const errorMessage = `Broker ID ${brokerId} is not currently registered`
    const errorCode = errors.BROKER_ID_NOT_REGISTERED
    return { records: [], response: { throttleTimeMs: 0, errorCode, errorMessage } }
  }
  const records = removeBrokerFromIsrs(state, brokerId, validators)
  const body = { brokerId, brokerEpoch: broker.epoch }
  records.push(newRecord('UnregisterBrokerRecord', 0, body))
  return { records, response: { throttleTimeMs: 0, errorCode: 0, errorMessage: null } }
}

/**
 * Returns the records that fence a broker whose session has expired and move its leaderships to
 * other brokers.
 */
export function fenceExpiredBroker(
  state: MetadataState,
  id: number,
  validators: ConfigValidators,
): readonly MetadataRecord[] {
  const broker = state.brokers.get(id)
  if (broker === undefined || broker.fenced) return []
  return [
    ...removeBrokerFromIsrs(state, id, validators),
    registrationChange(broker, { fenced: FENCE }),
  ]
}

/**
 * Returns STALE_BROKER_EPOCH unless the broker is registered with this epoch, and 0 otherwise. Used
 * to validate a registered broker's requests, such as heartbeats and AlterPartition.
 */
export function brokerEpochError(state: MetadataState, id: number, epoch: number): number {
  const broker = state.brokers.get(id)
  return broker === undefined || broker.epoch !== epoch ? errors.STALE_BROKER_EPOCH : 0
}

function registrationChange(
  broker: BrokerImage,
  change: {
    readonly fenced?: number
    readonly inControlledShutdown?: number
    readonly directories?: readonly Uuid[]
    readonly cordoned?: readonly Uuid[]
  },
): MetadataRecord {
  const ofFencing = change.inControlledShutdown === undefined ? 0 : 1
  const ofDirectories = change.directories === undefined ? ofFencing : 2
  const version = change.cordoned === undefined ? ofDirectories : 3
  return newRecord('BrokerRegistrationChangeRecord', version, {
    brokerId: broker.id,
    brokerEpoch: broker.epoch,
    fenced: change.fenced ?? 0,
    inControlledShutdown: change.inControlledShutdown ?? 0,
    logDirs: change.directories ?? [],
    cordonedLogDirs: change.cordoned ?? null,
  })
}

function isSameSet(ids: readonly Uuid[], others: readonly Uuid[] | null): boolean {
  return others?.length === ids.length && ids.every((id) => others.includes(id))
}
