// Users, roles and API keys. Kafka stores only the hash of each key, so reading the topic does not
// reveal any key.
import { createHash, randomBytes, timingSafeEqual } from 'node:crypto'
import type { Producer } from 'kafkajs'
import type { Topology } from 'samsa/streams'
import { buildValidTable } from '../../lib/valid-table.ts'
import { fieldsOf, isName, isPositiveInteger, NAME_RULE } from './fields.ts'
import { TOPICS } from './topics.ts'
import { BANK } from './transfer.ts'

/** Each role includes the permissions of the roles before it. */
const ROLES = ['viewer', 'trader', 'admin'] as const
export type Role = (typeof ROLES)[number]

export interface User {
  name: string
  role: Role
  /** The rate limit, in requests. */
  perMinute: number
  keyHash: string
}

export interface Login {
  /** The user's name, a dot and a secret. */
  key: string
  user: User
}

/** Validates the fields of a user, and returns the user's record with its API key. */
export function createLogin(
  fields: unknown,
  secret = randomBytes(16).toString('base64url'),
): Login {
  const given = fieldsOf(fields)
  const key = `${String(given['name'])}.${secret}`
  return { key, user: checkUser({ ...given, keyHash: hashOf(key).toString('hex') }) }
}

export function checkUser(value: unknown): User {
  const { name, role: roleName, perMinute = 60, keyHash } = fieldsOf(value)
  const role = ROLES.find((known) => known === roleName)
  if (!isName(name) || name === BANK) {
    throw new TypeError(`"name" must be ${NAME_RULE}, and must not be "${BANK}"`)
  }
  if (role === undefined) throw new TypeError(`"role" must be one of ${ROLES.join(', ')}`)
  if (!isPositiveInteger(perMinute)) throw new TypeError('"perMinute" must be a positive integer')
  if (typeof keyHash !== 'string' || !/^[\da-f]{64}$/i.test(keyHash)) {
    throw new TypeError('"keyHash" must be the SHA-256 of the API key, in hexadecimal')
  }
  return { name, role, perMinute, keyHash }
}

export function buildValidUsers(): Topology {
  return buildValidTable(TOPICS.users, checkUser, ({ name }) => name)
}

export async function saveUsers(producer: Producer, users: readonly User[]): Promise<void> {
  const messages = users.map((user) => ({ key: user.name, value: JSON.stringify(user) }))
  await producer.send({ topic: TOPICS.users, messages })
}

export function hasRole(user: User, role: Role): boolean {
  return ROLES.indexOf(user.role) >= ROLES.indexOf(role)
}

export function isKeyOf(user: User, key: string): boolean {
  return timingSafeEqual(Buffer.from(user.keyHash, 'hex'), hashOf(key))
}

function hashOf(key: string): Buffer {
  return createHash('sha256').update(key).digest()
}
