// Passwords are stored as salted hashes in a separate topic. login.js is the only service that may read it.
import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto'
import { promisify } from 'node:util'

const hashOf = (password, salt) => promisify(scrypt)(password, salt, 32)

export async function hashPassword(password) {
  const salt = randomBytes(16).toString('hex')
  return { salt, hash: (await hashOf(password, salt)).toString('hex') }
}

/** Checks a password. `stored` is null for an unknown user, and the check takes just as long in that case. */
export async function isPassword(password, stored) {
  const found = await hashOf(password, stored?.salt ?? '')
  return stored !== null && timingSafeEqual(found, Buffer.from(stored.hash, 'hex'))
}
