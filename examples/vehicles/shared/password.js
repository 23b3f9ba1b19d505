// Passwords are kept as salted hashes, in a topic of their own that only login.js may read.
import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto'
import { promisify } from 'node:util'

const hashOf = (password, salt) => promisify(scrypt)(password, salt, 32)

export async function hashPassword(password) {
  const salt = randomBytes(16).toString('hex')
  return { salt, hash: (await hashOf(password, salt)).toString('hex') }
}

/** `kept` is null for an unknown name, whose check takes just as long. */
export async function isPassword(password, kept) {
  const found = await hashOf(password, kept?.salt ?? '')
  return kept !== null && timingSafeEqual(found, Buffer.from(kept.hash, 'hex'))
}
