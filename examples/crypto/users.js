// Users, roles and API keys. Kafka stores only the hash of each key, so reading the topic does not reveal any key.
//   users.js NAME ROLE    Create a user without the gateway, such as the first admin, and print the API key
import { createHash, randomBytes, timingSafeEqual } from 'node:crypto'
import { isMain } from '../lib/is-main.js'
import { connectProducer } from '../lib/kafka.js'
import { BANK, isName, TOPICS } from './market.js'

/** Each role includes the permissions of the roles before it. */
const ROLES = ['viewer', 'trader', 'admin']
export const hasRole = (user, role) => ROLES.indexOf(user.role) >= ROLES.indexOf(role)

const hashOf = (key) => createHash('sha256').update(key).digest()
export const isKeyOf = (user, key) => timingSafeEqual(Buffer.from(user.keyHash, 'hex'), hashOf(key))

/** Returns a new API key and the user record for it. The key starts with the user's name. */
export function newUser({ name, role, perMinute = 60 }) {
  if (!isName(name) || name === BANK) throw new TypeError(`"name" must be 1 to 40 letters, digits, underscores or hyphens, and must not be "${BANK}"`)
  if (!ROLES.includes(role)) throw new TypeError(`"role" must be one of ${ROLES.join(', ')}`)
  if (!Number.isSafeInteger(perMinute) || perMinute < 1) throw new TypeError('"perMinute" must be a positive integer')
  const key = `${name}.${randomBytes(16).toString('base64url')}`
  return { key, user: { name, role, perMinute, keyHash: hashOf(key).toString('hex') } }
}

if (isMain(import.meta)) {
  const { key, user } = newUser({ name: process.argv[2], role: process.argv[3] })
  const producer = await connectProducer()
  await producer.send({ topic: TOPICS.users, messages: [{ key: user.name, value: JSON.stringify(user) }] })
  await producer.disconnect()
  console.log(key)
}
