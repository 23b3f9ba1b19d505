// Creates, renews and expires delegation tokens (KIP-48, KIP-373), and removes expired tokens. The
// log stores each token's owner and expiry but not its secret, which is derived from the token ID
// and delegation.token.secret.key.
import { createHmac, timingSafeEqual } from 'node:crypto'
import type { Random } from '../../../base/random.ts'
import { randomUuid } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Principal } from '../../net/session.ts'
import type { ControllerResult } from './call.ts'
import { metadataVersionOf, supportsDelegationTokens } from './features.ts'
import type {
  CreateDelegationTokenRequest,
  CreateDelegationTokenResponse,
  ExpireDelegationTokenRequest,
  ExpireDelegationTokenResponse,
  RenewDelegationTokenRequest,
  RenewDelegationTokenResponse,
} from './messages.ts'
import { type MetadataRecord, newRecord, type ValueOf } from './records.ts'
import type { MetadataState } from './state.ts'

export type DelegationToken = ValueOf<'DelegationTokenRecord'>

export interface TokenRules {
  /** The value of delegation.token.secret.key. If undefined, tokens are disabled. */
  readonly secretKey: string | undefined
  readonly maxLifetimeMs: number
  /** The value of delegation.token.expiry.time.ms. */
  readonly renewMs: number
  /** The value of delegation.token.expiry.check.interval.ms. */
  readonly sweepMs: number
}

export const NO_TOKENS: TokenRules = {
  secretKey: undefined,
  maxLifetimeMs: 0,
  renewMs: 0,
  sweepMs: Infinity,
}

/** A request with the principal of the original client, even if another broker forwarded it. */
export type WithRequester<Request> = Request & { readonly requester: Principal }

interface TokenContext {
  readonly rules: TokenRules
  /** The wall-clock time in milliseconds. */
  readonly now: number
  readonly random: Random
}

/**
 * Returns the token's secret. Its base64 form is the password for authenticating with the token.
 */
export function tokenHmac(tokenId: string, secretKey: string): Buffer {
  return createHmac('sha512', secretKey).update(tokenId).digest()
}

export function principalText({ type, name }: Principal): string {
  return `${type}:${name}`
}

/** Parses `type:name`. The name may contain colons. */
export function principalOf(text: string): Principal {
  const colon = text.indexOf(':')
  return { type: text.slice(0, colon), name: text.slice(colon + 1) }
}

/** Returns the owner that the request specifies, or else the requester. */
export function requestedOwner(
  { ownerPrincipalType, ownerPrincipalName }: CreateDelegationTokenRequest,
  requester: Principal,
): Principal {
  if (ownerPrincipalName === null || ownerPrincipalName === '') return requester
  return { type: ownerPrincipalType ?? '', name: ownerPrincipalName }
}

const NO_BYTES = Buffer.alloc(0)

export function createToken(
  state: MetadataState,
  request: WithRequester<CreateDelegationTokenRequest>,
  { rules, now, random }: TokenContext,
): ControllerResult<CreateDelegationTokenResponse> {
  const { requester, renewers } = request
  const owner = requestedOwner(request, requester)
  const named = {
    throttleTimeMs: 0,
    principalType: owner.type,
    principalName: owner.name,
    tokenRequesterPrincipalType: requester.type,
    tokenRequesterPrincipalName: requester.name,
  }
  const rejected = (errorCode: number): ControllerResult<CreateDelegationTokenResponse> => {
    const none = { issueTimestampMs: 0, expiryTimestampMs: 0, maxTimestampMs: 0, tokenId: '' }
    return { records: [], response: { ...named, ...none, errorCode, hmac: NO_BYTES } }
  }
  const { secretKey } = rules
  if (secretKey === undefined) return rejected(errors.DELEGATION_TOKEN_AUTH_DISABLED)
  if (!supportsDelegationTokens(metadataVersionOf(state))) {
    return rejected(errors.UNSUPPORTED_VERSION)
  }
  if (renewers.some(({ principalType }) => principalType !== 'User')) {
    return rejected(errors.INVALID_PRINCIPAL_TYPE)
  }
  const maxTimestamp = addSaturating(now, capDuration(rules.maxLifetimeMs, request.maxLifetimeMs))
  const expirationTimestamp = Math.min(maxTimestamp, addSaturating(now, rules.renewMs))
  const tokenId = randomUuid(random)
  const token = {
    owner: principalText(owner),
    requester: principalText(requester),
    renewers: renewers.map(({ principalType: type, principalName: name }) =>
      principalText({ type, name }),
    ),
    issueTimestamp: now,
    maxTimestamp,
    expirationTimestamp,
    tokenId,
  }
  const response = {
    ...named,
    errorCode: errors.NONE,
    issueTimestampMs: now,
    expiryTimestampMs: expirationTimestamp,
    maxTimestampMs: maxTimestamp,
    tokenId,
    hmac: tokenHmac(tokenId, secretKey),
  }
  return { records: [newRecord('DelegationTokenRecord', 0, token)], response }
}

export function renewToken(
  state: MetadataState,
  request: WithRequester<RenewDelegationTokenRequest>,
  { rules, now }: TokenContext,
): ControllerResult<RenewDelegationTokenResponse> {
  const token = findToken(state, request, rules)
  if (typeof token === 'number') return rejectedChange(token)
  if (isExpired(token, now)) return rejectedChange(errors.DELEGATION_TOKEN_EXPIRED)
  if (!mayChange(token, request.requester)) {
    return rejectedChange(errors.DELEGATION_TOKEN_OWNER_MISMATCH)
  }
  return changeExpiry(token, addSaturating(now, capDuration(rules.renewMs, request.renewPeriodMs)))
}

export function expireToken(
  state: MetadataState,
  request: WithRequester<ExpireDelegationTokenRequest>,
  { rules, now }: TokenContext,
): ControllerResult<ExpireDelegationTokenResponse> {
  const token = findToken(state, request, rules)
  if (typeof token === 'number') return rejectedChange(token)
  if (!mayChange(token, request.requester)) {
    return rejectedChange(errors.DELEGATION_TOKEN_OWNER_MISMATCH)
  }
  if (request.expiryTimePeriodMs < 0) {
    const response = { throttleTimeMs: 0, errorCode: errors.NONE, expiryTimestampMs: now }
    return { records: [removalRecord(token)], response }
  }
  if (isExpired(token, now)) return rejectedChange(errors.DELEGATION_TOKEN_EXPIRED)
  return changeExpiry(token, addSaturating(now, request.expiryTimePeriodMs))
}

/** The key of the timer that removes expired tokens. */
export const TOKEN_SWEEP = 'expired delegation tokens'
/**
 * The maximum number of removals per batch. Any remaining tokens are removed shortly afterwards.
 */
const MAX_REMOVALS = 1000
const NEXT_BATCH_MS = 10

export function nextSweep({ secretKey, sweepMs }: TokenRules, monotonic: number): SweepTimer[] {
  return secretKey === undefined ? [] : [sweepAt(monotonic + sweepMs)]
}

/** Removes expired tokens and schedules the next check. */
export function sweepTokens(
  { delegationTokens }: MetadataState,
  rules: TokenRules,
  { now, monotonic }: { readonly now: number; readonly monotonic: number },
): { readonly records: readonly MetadataRecord[]; readonly effects: readonly SweepTimer[] } {
  const records: MetadataRecord[] = []
  for (const token of delegationTokens.values()) {
    if (isExpired(token, now)) records.push(removalRecord(token))
    if (records.length < MAX_REMOVALS) continue
    return { records, effects: [sweepAt(monotonic + NEXT_BATCH_MS)] }
  }
  return { records, effects: nextSweep(rules, monotonic) }
}

interface SweepTimer {
  readonly kind: 'timer'
  readonly key: string
  readonly at: number
}

function sweepAt(at: number): SweepTimer {
  return { kind: 'timer', key: TOKEN_SWEEP, at }
}

/**
 * Finds the token with this HMAC, or returns an error code. Every token is compared even after a
 * match, so that the response time reveals nothing about the secrets.
 */
function findToken(
  state: MetadataState,
  { hmac }: { readonly hmac: Uint8Array },
  { secretKey }: TokenRules,
): DelegationToken | number {
  if (secretKey === undefined) return errors.DELEGATION_TOKEN_AUTH_DISABLED
  if (!supportsDelegationTokens(metadataVersionOf(state))) return errors.UNSUPPORTED_VERSION
  let found: DelegationToken | undefined
  for (const token of state.delegationTokens.values()) {
    const own = tokenHmac(token.tokenId, secretKey)
    if (own.length === hmac.length && timingSafeEqual(own, hmac)) found = token
  }
  return found ?? errors.DELEGATION_TOKEN_NOT_FOUND
}

/**
 * Only the owner and the renewers may change a token. A requester that created it for another owner
 * may not.
 */
function mayChange({ owner, renewers }: DelegationToken, requester: Principal): boolean {
  const text = principalText(requester)
  return owner === text || renewers.includes(text)
}

function isExpired(token: DelegationToken, now: number): boolean {
  return token.maxTimestamp < now || token.expirationTimestamp < now
}

function changeExpiry(
  token: DelegationToken,
  requested: number,
): ControllerResult<RenewDelegationTokenResponse & ExpireDelegationTokenResponse> {
  const expirationTimestamp = Math.min(token.maxTimestamp, requested)
  return {
    records: [newRecord('DelegationTokenRecord', 0, { ...token, expirationTimestamp })],
    response: { throttleTimeMs: 0, errorCode: errors.NONE, expiryTimestampMs: expirationTimestamp },
  }
}

function rejectedChange(
  errorCode: number,
): ControllerResult<RenewDelegationTokenResponse & ExpireDelegationTokenResponse> {
  return { records: [], response: { throttleTimeMs: 0, errorCode, expiryTimestampMs: 0 } }
}

function removalRecord({ tokenId }: DelegationToken): MetadataRecord {
  return newRecord('RemoveDelegationTokenRecord', 0, { tokenId })
}

/** Returns the smaller value, ignoring `requested` unless it is positive. */
function capDuration(longestMs: number, requested: number): number {
  return requested > 0 ? Math.min(longestMs, requested) : longestMs
}

function addSaturating(now: number, ms: number): number {
  return Math.min(now + ms, Number.MAX_SAFE_INTEGER)
}
