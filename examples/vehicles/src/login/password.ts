// Passwords are stored as salted hashes in a topic that only the login service may read.
import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto'
import { promisify } from 'node:util'

export interface PasswordHash {
  salt: string
  hash: string
}

export function isValidPassword(value: unknown): value is string {
  return typeof value === 'string' && value.trim() !== '' && /^.{8,100}$/s.test(value)
}

export async function hashPassword(password: string): Promise<PasswordHash> {
  const salt = randomBytes(16).toString('hex')
  return { salt, hash: (await hashOf(password, salt)).toString('hex') }
}

/** `stored` is null for an unknown user, and the check takes just as long in that case. */
export async function isPassword(password: string, stored: PasswordHash | null): Promise<boolean> {
  const found = await hashOf(password, stored?.salt ?? '')
  return stored !== null && timingSafeEqual(found, Buffer.from(stored.hash, 'hex'))
}

function hashOf(password: string, salt: string): Promise<Buffer> {
  return promisify<string, string, number, Buffer>(scrypt)(password, salt, 32)
}
