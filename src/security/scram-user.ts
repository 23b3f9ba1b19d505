// Parses SCRAM users in the format of `kafka-storage.sh format --add-scram`:
//   SCRAM-SHA-256=[name=alice,password=secret]
//   SCRAM-SHA-512=[name=alice,iterations=8192,salt="N3E=",saltedpassword="YCE="]
import type { Random } from '../../base/random.ts'
import {
  credentialOfSalted,
  MAX_ITERATIONS,
  MIN_ITERATIONS,
  saltedPassword,
  type ScramCredential,
  type ScramMechanism,
} from './scram.ts'
import { placeholderProblem } from '../config/placeholder.ts'
import { SaslError } from './sasl-listener.ts'

const MECHANISMS: readonly ScramMechanism[] = ['SCRAM-SHA-256', 'SCRAM-SHA-512']
const SALT_BYTES = 24
const PARTS = ['name', 'password', 'iterations', 'salt', 'saltedpassword']
const PLAIN_NAME = /^[\w.@-]+$/
const BASE64 = /^[A-Za-z0-9+/]+={0,2}$/

export interface ScramUser extends ScramCredential {
  readonly name: string
  /** The mechanism's number, as used in requests and metadata records. */
  readonly mechanism: number
  readonly salt: Buffer
  readonly storedKey: Buffer
  readonly serverKey: Buffer
}

/**
 * Parses several users, optionally separated by whitespace, commas or semicolons. Throws SaslError.
 */
export function scramUsers(text: string, random: Random): ScramUser[] {
  const parts = text.split(/(?<=\])[\s,;]*(?=SCRAM-SHA-)/)
  return parts.map((part) => scramUser(part, random))
}

/**
 * Parses one user. Throws SaslError. After a mistyped separator, any value may include the
 * password, so the message quotes only a name without special characters and a numeric
 * `iterations`.
 */
export function scramUser(text: string, random: Random): ScramUser {
  const match = /^(SCRAM-SHA-(?:256|512))=\[(.*)\]$/s.exec(text.trim())
  if (match === null) {
    throw invalid(
      'expected ' + MECHANISMS.map((name) => name + '=[name=NAME,password=PASSWORD]').join(' or '),
    )
  }
  const mechanism = match[1] as ScramMechanism
  const parts = partsOf(match[2]!)
  const name = parts.get('name')
  if (name === undefined || name === '') throw invalid('name=NAME is missing')
  const iterations = iterationsOf(parts.get('iterations'))
  const by = { salt: bytesOf(parts, 'salt') ?? random.bytes(SALT_BYTES), iterations }
  const password = parts.get('password')
  const problem = placeholderProblem(password ?? '', 'The password of a SCRAM user')
  if (problem !== undefined) throw new SaslError(problem)
  const salted =
    password === undefined
      ? bytesOf(parts, 'saltedpassword')
      : saltedPassword(mechanism, password, by.salt, iterations)
  const user = PLAIN_NAME.test(name) ? name : 'the user'
  if (salted === undefined) {
    throw invalid(
      `${user} needs password=PASSWORD or saltedpassword=BASE64. Separate the pairs with commas`,
    )
  }
  if (password === undefined && !parts.has('salt')) {
    throw invalid(`${user} needs salt=BASE64 in addition to saltedpassword`)
  }
  const { salt, storedKey, serverKey } = credentialOfSalted(mechanism, salted, by)
  return {
    name,
    mechanism: MECHANISMS.indexOf(mechanism) + 1,
    salt: Buffer.from(salt),
    storedKey: Buffer.from(storedKey),
    serverKey: Buffer.from(serverKey),
    iterations,
  }
}

function partsOf(text: string): Map<string, string> {
  const parts = new Map<string, string>()
  for (const part of text.split(',')) {
    const [, name = '', value = ''] = /^\s*(\w*)=(.*)$/s.exec(part) ?? []
    if (!PARTS.includes(name))
      throw invalid(
        `expected only KEY=VALUE pairs between [ and ], with the keys ${PARTS.join(', ')}`,
      )
    parts.set(name, /^".*"$/s.test(value) ? value.slice(1, -1) : value)
  }
  return parts
}

function iterationsOf(text: string | undefined): number {
  if (text === undefined) return MIN_ITERATIONS
  const iterations = /^\d{1,9}$/.test(text) ? Number(text) : 0
  if (iterations >= MIN_ITERATIONS && iterations <= MAX_ITERATIONS) return iterations
  const actual = /^\d+$/.test(text) ? `is '${text}', but ` : ''
  throw invalid(
    `iterations ${actual}must be an integer from ${MIN_ITERATIONS} to ${MAX_ITERATIONS}`,
  )
}

function bytesOf(parts: ReadonlyMap<string, string>, name: string): Buffer | undefined {
  const text = parts.get(name)
  if (text === undefined) return undefined
  if (BASE64.test(text)) return Buffer.from(text, 'base64')
  throw invalid(`${name} is not valid base64`)
}

function invalid(why: string): Error {
  return new SaslError(`Invalid SCRAM user: ${why}.`)
}
