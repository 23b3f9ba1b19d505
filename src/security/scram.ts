// The client and server sides of SASL/SCRAM (RFC 5802) with SHA-256 and SHA-512. The broker stores
// two keys derived from the password, never the password itself. The extension `tokenauth=true`
// authenticates with a delegation token (KIP-48).
import { createHash, createHmac, pbkdf2Sync, timingSafeEqual } from 'node:crypto'
import type { Random } from '../../base/random.ts'
import { type Exchange, failed, rejected, type Step } from './exchange.ts'

export type ScramMechanism = 'SCRAM-SHA-256' | 'SCRAM-SHA-512'

/** The mechanisms' numbers in requests and in the metadata log. */
export const SCRAM_TYPES: Readonly<Record<ScramMechanism, number>> = {
  'SCRAM-SHA-256': 1,
  'SCRAM-SHA-512': 2,
}

export interface ScramCredential {
  readonly salt: Uint8Array
  readonly storedKey: Uint8Array
  readonly serverKey: Uint8Array
  readonly iterations: number
  /** For a delegation token, its owner and its expiry time (wall-clock milliseconds). */
  readonly owner?: string
  readonly expiresAt?: number
}

/** Looks up a credential. If `ofToken` is true, `name` is the ID of a delegation token. */
export type FindCredential = (name: string, ofToken: boolean) => ScramCredential | undefined

export const MIN_ITERATIONS = 4096
export const MAX_ITERATIONS = 16_384
const NONCE_BYTES = 24
const NAME = '(?:[\\x01-\\x2b\\x2d-\\x3c\\x3e-\\x7f]|[\\u0080-\\uffff]|=2C|=3D)+'
const BASE64 = '[a-zA-Z0-9/+]*={0,2}'
const CLIENT_FIRST = new RegExp(
  `^n,(?:a=(${NAME}))?,((?:m=[^,]+,)?n=(${NAME}),r=([\\x21-\\x2b\\x2d-\\x7e]+)((?:,[A-Za-z]+=[^,]+)*))$`,
)
const CLIENT_FINAL = new RegExp(
  `^(c=${BASE64},r=([\\x21-\\x2b\\x2d-\\x7e]+)(?:,[A-Za-z]+=[^,]+)*),p=(${BASE64})$`,
)
const SERVER_FIRST = new RegExp(`^r=([\\x21-\\x2b\\x2d-\\x7e]+),s=(${BASE64}),i=(\\d{1,9})`)

/**
 * The log message for a client that repeats its nonce. Apache Kafka has also rejected such clients
 * since version 3.8.1.
 */
const REPEATED_NONCE_MESSAGE =
  'the client repeated its SCRAM nonce, as librdkafka before 2.6.1 does (kcat, ' +
  'confluent-kafka). Upgrade librdkafka or use PLAIN'

function hashOf(mechanism: ScramMechanism): 'sha256' | 'sha512' {
  return mechanism === 'SCRAM-SHA-256' ? 'sha256' : 'sha512'
}

/** Creates the broker's side of an exchange. */
export function scramExchange(
  mechanism: ScramMechanism,
  find: FindCredential,
  random: Random,
): Exchange {
  const hash = hashOf(mechanism)
  let first: { readonly credential: ScramCredential; readonly name: string } | undefined
  let isOfToken = false
  let messages = ''
  let nonce = ''

  function handleClientFirst(text: string): Step {
    const match = CLIENT_FIRST.exec(text)
    if (match === null) return failed('invalid SCRAM client first message')
    const [, authorizationId = '', bare, saslName, clientNonce, extensions] = match
    const name = decodedName(saslName!)
    isOfToken = /,tokenauth=true(?:,|$)/i.test(extensions!)
    const credential = find(name, isOfToken)
    if (credential === undefined) return failed(`the user has no ${mechanism} credentials`)
    if (authorizationId !== '' && decodedName(authorizationId) !== name) {
      return rejected(
        'Authentication failed: Client requested an authorization id that is different from username',
      )
    }
    if (credential.iterations < MIN_ITERATIONS)
      return failed("the user's SCRAM credentials have too few iterations")
    first = { credential, name }
    nonce = clientNonce! + Buffer.from(random.bytes(NONCE_BYTES)).toString('base64url')
    const salt = Buffer.from(credential.salt).toString('base64')
    const response = `r=${nonce},s=${salt},i=${credential.iterations}`
    messages = `${bare},${response}`
    return { kind: 'continue', token: Buffer.from(response) }
  }

  function handleClientFinal(text: string, known: NonNullable<typeof first>): Step {
    const match = CLIENT_FINAL.exec(text)
    if (match === null) return failed('invalid SCRAM client final message')
    const [, withoutProof, finalNonce, proofText] = match
    if (finalNonce !== nonce)
      return failed(
        finalNonce!.endsWith(nonce)
          ? REPEATED_NONCE_MESSAGE
          : 'the SCRAM nonce in the client final message does not match',
      )
    const { credential, name } = known
    const authMessage = `${messages},${withoutProof}`
    const signature = hmac(hash, credential.storedKey, authMessage)
    const proof = Buffer.from(proofText!, 'base64')
    if (proof.length !== signature.length) return failed('wrong password')
    const storedKey = createHash(hash).update(xor(signature, proof)).digest()
    if (!timingSafeEqual(storedKey, credential.storedKey)) return failed('wrong password')
    const response = `v=${hmac(hash, credential.serverKey, authMessage).toString('base64')}`
    return {
      kind: 'done',
      token: Buffer.from(response),
      name: credential.owner ?? name,
      expiresAt: credential.expiresAt,
      isTokenAuthenticated: isOfToken,
    }
  }

  return {
    step(token, respond) {
      const text = Buffer.from(token).toString('utf8')
      respond(first === undefined ? handleClientFirst(text) : handleClientFinal(text, first))
    },
  }
}

export interface ScramLogin {
  readonly user: string
  readonly password: string
  /** True if `user` is the ID of a delegation token. */
  readonly isToken?: boolean
}

/**
 * Creates the client's side of an exchange: its first token, and a function that responds to the
 * broker's tokens. That function throws if the broker fails to prove that it knows the credentials.
 */
export function scramClient(
  mechanism: ScramMechanism,
  { user, password, isToken = false }: ScramLogin,
  random: Random,
): { readonly first: Uint8Array; respond(challenge: Uint8Array): Uint8Array | undefined } {
  const hash = hashOf(mechanism)
  const nonce = Buffer.from(random.bytes(NONCE_BYTES)).toString('base64url')
  const extension = isToken ? ',tokenauth=true' : ''
  const bare = `n=${encodedName(user)},r=${nonce}${extension}`
  let expected: Buffer | undefined

  return {
    first: Buffer.from(`n,,${bare}`),
    respond(challenge) {
      const text = Buffer.from(challenge).toString('utf8')
      if (expected !== undefined) {
        const signature = Buffer.from(/^v=([^,]+)/.exec(text)?.[1] ?? '', 'base64')
        const isRight = signature.length === expected.length && timingSafeEqual(signature, expected)
        if (!isRight)
          throw new Error(
            'invalid SCRAM server signature: the broker could not prove that it knows this ' +
              "user's credentials",
          )
        return undefined
      }
      const match = SERVER_FIRST.exec(text)
      if (match === null || !match[1]!.startsWith(nonce) || Number(match[3]) < MIN_ITERATIONS) {
        throw new Error(`the broker sent an invalid ${mechanism} challenge`)
      }
      const salt = Buffer.from(match[2]!, 'base64')
      const salted = saltedPassword(mechanism, password, salt, Number(match[3]))
      const withoutProof = `c=${Buffer.from('n,,').toString('base64')},r=${match[1]}`
      const authMessage = `${bare},${text},${withoutProof}`
      const { clientKey, storedKey, serverKey } = keysOf(mechanism, salted)
      const proof = xor(clientKey, hmac(hash, storedKey, authMessage))
      expected = hmac(hash, serverKey, authMessage)
      return Buffer.from(`${withoutProof},p=${proof.toString('base64')}`)
    },
  }
}

export function saltedPassword(
  mechanism: ScramMechanism,
  password: string,
  salt: Uint8Array,
  iterations: number,
): Buffer {
  const hash = hashOf(mechanism)
  const length = hash === 'sha256' ? 32 : 64
  return pbkdf2Sync(password, salt, iterations, length, hash)
}

/** Derives the credential that a broker stores for a password. */
export function credentialOf(
  mechanism: ScramMechanism,
  password: string,
  random: Random,
  iterations = MIN_ITERATIONS,
): ScramCredential {
  const salt = random.bytes(NONCE_BYTES)
  const salted = saltedPassword(mechanism, password, salt, iterations)
  return credentialOfSalted(mechanism, salted, { salt, iterations })
}

export function credentialOfSalted(
  mechanism: ScramMechanism,
  salted: Uint8Array,
  by: Pick<ScramCredential, 'salt' | 'iterations'>,
): ScramCredential {
  const { storedKey, serverKey } = keysOf(mechanism, salted)
  return { ...by, storedKey, serverKey }
}

/**
 * Whether the credential was derived from this password. The cost grows with the credential's
 * iteration count.
 */
export function isPasswordOf(
  mechanism: ScramMechanism,
  password: string,
  { salt, iterations, storedKey }: ScramCredential,
): boolean {
  const salted = saltedPassword(mechanism, password, Buffer.from(salt), iterations)
  return timingSafeEqual(keysOf(mechanism, salted).storedKey, storedKey)
}

function keysOf(
  mechanism: ScramMechanism,
  salted: Uint8Array,
): { readonly clientKey: Buffer; readonly storedKey: Buffer; readonly serverKey: Buffer } {
  const hash = hashOf(mechanism)
  const clientKey = hmac(hash, salted, 'Client Key')
  const storedKey = createHash(hash).update(clientKey).digest()
  return { clientKey, storedKey, serverKey: hmac(hash, salted, 'Server Key') }
}

function hmac(hash: string, key: Uint8Array, text: string): Buffer {
  return createHmac(hash, key).update(text).digest()
}

function xor(one: Uint8Array, other: Uint8Array): Buffer {
  return Buffer.from(one.map((byte, i) => byte ^ other[i]!))
}

function encodedName(name: string): string {
  return name.replaceAll('=', '=3D').replaceAll(',', '=2C')
}

function decodedName(name: string): string {
  return name.replaceAll('=2C', ',').replaceAll('=3D', '=')
}
