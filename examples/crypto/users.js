// Users, their roles and their keys. Kafka has only the hash of a key, so reading the topic gives nobody a login.
//   users.js NAME ROLE    makes a user without the gateway, such as the first admin, and prints the key
import { createHash, randomBytes, timingSafeEqual } from 'node:crypto'
import { connectProducer } from '../lib/kafka.js'
import { BANK, isName, TOPICS } from './market.js'

/** Each role may do all that the roles before it may. */
const ROLES = ['viewer', 'trader', 'admin']
export const hasRole = (user, role) => ROLES.indexOf(user.role) >= ROLES.indexOf(role)

const hashOf = (key) => createHash('sha256').update(key).digest()
export const isKeyOf = (user, key) => timingSafeEqual(Buffer.from(user.keyHash, 'hex'), hashOf(key))

/** The record of a user with a new key. A key begins with the name of its user. */
export function newUser({ name, role, perMinute = 60 }) {
  if (!isName(name) || name === BANK) throw new TypeError(`a name has 1 to 40 letters, digits or dashes, and is not ${BANK}`)
  if (!ROLES.includes(role)) throw new TypeError(`role is one of ${ROLES.join(', ')}`)
  if (!Number.isSafeInteger(perMinute) || perMinute < 1) throw new TypeError('perMinute is a whole number above 0')
  const key = `${name}.${randomBytes(16).toString('base64url')}`
  return { key, user: { name, role, perMinute, keyHash: hashOf(key).toString('hex') } }
}

if (import.meta.filename === process.argv[1]) {
  const { key, user } = newUser({ name: process.argv[2], role: process.argv[3] })
  const producer = await connectProducer()
  await producer.send({ topic: TOPICS.users, messages: [{ key: user.name, value: JSON.stringify(user) }] })
  await producer.disconnect()
  console.log(key)
}
