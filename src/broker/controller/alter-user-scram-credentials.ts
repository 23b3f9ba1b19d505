// Handles AlterUserScramCredentials (KIP-554), which sets and deletes user credentials. Each user
// gets one result, and a user that appears twice is left unchanged. The client sends the salted
// password, and the log stores the two keys that are derived from it for authentication (RFC 5802).
import { createHash, createHmac } from 'node:crypto'
import { errors } from '../../../protocol/errors.ts'
import { scramKey } from './access.ts'
import { apiError, NO_ERROR, type ApiError } from './api-error.ts'
import { metadataVersionOf, supportsScram } from './features.ts'
import type {
  AlterUserScramCredentialsRequest,
  AlterUserScramCredentialsResponse,
} from './messages.ts'
import { newRecord, type MetadataRecord } from './records.ts'
import type { MetadataState } from './state.ts'

type Upsertion = AlterUserScramCredentialsRequest['upsertions'][number]
type Deletion = AlterUserScramCredentialsRequest['deletions'][number]

const HASHES = new Map([
  [1, 'sha256'],
  [2, 'sha512'],
])
const MIN_ITERATIONS = 4096
const MAX_ITERATIONS = 16_384

export function alterUserScramCredentials(
  state: MetadataState,
  { deletions, upsertions }: AlterUserScramCredentialsRequest,
): {
  readonly records: readonly MetadataRecord[]
  readonly response: AlterUserScramCredentialsResponse
} {
  const outcomes = new Map<string, ApiError | MetadataRecord>()
  const note = (name: string, outcome: ApiError | MetadataRecord): void => {
    const before = outcomes.get(name)
    if (before === undefined) outcomes.set(name, outcome)
    else if (!('code' in before)) outcomes.set(name, DUPLICATE_USER_ERROR)
  }
  for (const deletion of deletions) note(deletion.name, deletionRecord(state, deletion))
  for (const upsertion of upsertions) note(upsertion.name, upsertionRecord(state, upsertion))
  const results = Array.from(outcomes, ([user, outcome]) => {
    const { code, message } = 'code' in outcome ? outcome : NO_ERROR
    return { user, errorCode: code, errorMessage: message }
  })
  const records = [...outcomes.values()].flatMap((one) => ('code' in one ? [] : one))
  return { records, response: { throttleTimeMs: 0, results } }
}

function deletionRecord(
  state: MetadataState,
  { name, mechanism }: Deletion,
): ApiError | MetadataRecord {
  const error = userError(state, name, mechanism)
  if (error !== undefined) return error
  if (!state.scramCredentials.has(scramKey(name, mechanism))) {
    const text = 'Attempt to delete a user credential that does not exist'
    return apiError(errors.RESOURCE_NOT_FOUND, text)
  }
  return newRecord('RemoveUserScramCredentialRecord', 0, { name, mechanism })
}

function upsertionRecord(state: MetadataState, upsertion: Upsertion): ApiError | MetadataRecord {
  const { name, mechanism, iterations, salt, saltedPassword } = upsertion
  const error = userError(state, name, mechanism)
  if (error !== undefined) return error
  if (iterations < MIN_ITERATIONS) {
    return apiError(errors.UNACCEPTABLE_CREDENTIAL, 'Too few iterations')
  }
  if (iterations > MAX_ITERATIONS) {
    return apiError(errors.UNACCEPTABLE_CREDENTIAL, 'Too many iterations')
  }
  const hash = HASHES.get(mechanism)!
  const keyFor = (words: string): Buffer => createHmac(hash, saltedPassword).update(words).digest()
  const storedKey = createHash(hash).update(keyFor('Client Key')).digest()
  const serverKey = keyFor('Server Key')
  // Copy the salt, because the request buffer is reused.
  const kept = Buffer.from(salt)
  const credential = { name, mechanism, salt: kept, storedKey, serverKey, iterations }
  return newRecord('UserScramCredentialRecord', 0, credential)
}

function userError(state: MetadataState, name: string, mechanism: number): ApiError | undefined {
  if (!supportsScram(metadataVersionOf(state))) {
    const text = 'The current metadata.version does not support SCRAM'
    return apiError(errors.UNSUPPORTED_VERSION, text)
  }
  if (name === '') return apiError(errors.UNACCEPTABLE_CREDENTIAL, 'Username must not be empty')
  if (HASHES.has(mechanism)) return undefined
  return apiError(errors.UNSUPPORTED_SASL_MECHANISM, 'Unknown SCRAM mechanism')
}

const DUPLICATE_USER_ERROR = apiError(
  errors.DUPLICATE_RESOURCE,
  'A user credential cannot be altered twice in the same request',
)
