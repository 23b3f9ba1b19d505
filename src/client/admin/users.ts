// Lists SCRAM users and changes their credentials. Passwords are salted and hashed here, so the
// plain password never reaches a broker (RFC 5802).
import type { Random } from '../../../base/random.ts'
import { DescribeUserScramCredentials } from '../../../protocol/api/50-describe-user-scram-credentials.ts'
import { AlterUserScramCredentials } from '../../../protocol/api/51-alter-user-scram-credentials.ts'
import { errors } from '../../../protocol/errors.ts'
import { Client } from '../client.ts'
import { KafkaError } from '../errors.ts'
import {
  MIN_ITERATIONS,
  saltedPassword,
  SCRAM_TYPES,
  type ScramMechanism,
} from '../../security/scram.ts'
import { type AdminResult, firstFailure } from './requests.ts'
import { requireWhole, sendAdmin } from './retries.ts'

const SALT_BYTES = 20
export const SCRAM_MECHANISMS = Object.keys(SCRAM_TYPES) as readonly ScramMechanism[]

export interface CredentialChange {
  readonly user: string
  readonly mechanism: ScramMechanism
  /** Null deletes the credential. */
  readonly password: string | null
  readonly iterations?: number
}

/** Describes the user `name`, or all users. Users without credentials are omitted. */
export async function describeUsers(client: Client, name?: string) {
  const draft = { users: name === undefined ? null : [{ name }] }
  const { results, ...result } = await sendAdmin(client, DescribeUserScramCredentials, draft)
  const users = requireWhole(results, 'Failed to describe users')
    .filter(({ errorCode }) => errorCode === errors.NONE)
    .map(({ user, credentialInfos }) => ({
      user,
      credentials: credentialInfos.map(({ mechanism: type, iterations }) => {
        return { mechanism: SCRAM_MECHANISMS.find((one) => SCRAM_TYPES[one] === type), iterations }
      }),
    }))
  return { ...result, users }
}

/** Returns the first failure, if any. A broker rejects a call with two changes for one user. */
export async function alterCredentials(
  client: Client,
  random: Random,
  changes: readonly CredentialChange[],
): Promise<(AdminResult & { readonly user: string }) | undefined> {
  const deletions = []
  const upsertions = []
  for (const { user, mechanism, password, iterations = MIN_ITERATIONS } of changes) {
    const credential = { name: user, mechanism: SCRAM_TYPES[mechanism] }
    if (password === null) deletions.push(credential)
    else {
      const salt = random.bytes(SALT_BYTES)
      const salted = saltedPassword(mechanism, password, salt, iterations)
      upsertions.push({ ...credential, iterations, salt, saltedPassword: salted })
    }
  }
  const { results } = await sendAdmin(
    client,
    AlterUserScramCredentials,
    { deletions, upsertions },
    { isOnce: deletions.length > 0 },
  )
  return firstFailure(results)
}

/** Creates or replaces the users' credentials for one mechanism. Rejects with KafkaError. */
export async function setPasswords(
  client: Client,
  random: Random,
  mechanism: ScramMechanism,
  users: readonly (readonly [name: string, password: string])[],
): Promise<void> {
  const changes = users.map(([user, password]) => ({ user, mechanism, password }))
  const failed = await alterCredentials(client, random, changes)
  if (failed !== undefined) throw new KafkaError(failed.errorCode, `add the user ${failed.user}`)
}
