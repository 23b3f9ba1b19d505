// Verifies a username and password against a listener's users, for protocols such as MQTT that send
// them in clear text. The users of all the listener's password-based mechanisms (PLAIN and SCRAM)
// are accepted.
import { createHmac, timingSafeEqual } from 'node:crypto'
import type { Random } from '../../base/random.ts'
import { isSameSecret } from '../../base/same-secret.ts'
import type { PlainUsers } from './plain.ts'
import {
  credentialOf,
  type FindCredential,
  isPasswordOf,
  type ScramCredential,
  type ScramMechanism,
} from './scram.ts'

export interface PasswordUsers {
  /** The PLAIN users, or an empty map if the listener does not enable PLAIN. */
  readonly plain: PlainUsers
  /** The SCRAM mechanisms of the listener. */
  readonly scram: ReadonlyMap<ScramMechanism, FindCredential>
}

/**
 * A cached successful check, so that a device that reconnects does not cost another key derivation.
 */
interface CachedLogin {
  readonly storedKey: Uint8Array
  readonly digest: Buffer
}

const MAX_CACHED = 10_000
const KEY_BYTES = 32

export class PasswordLogin {
  readonly #users: PasswordUsers
  readonly #key: Uint8Array
  readonly #loginCache = new Map<string, CachedLogin>()
  /**
   * A dummy credential, so that rejecting an unknown user takes as long as rejecting a wrong
   * password.
   */
  readonly #dummyCredential: ScramCredential

  constructor(users: PasswordUsers, random: Random) {
    this.#users = users
    this.#key = random.bytes(KEY_BYTES)
    this.#dummyCredential = credentialOf('SCRAM-SHA-256', 'nobody', random)
  }

  isValidPassword(name: string, password: string): boolean {
    const expected = this.#users.plain.get(name)
    const isPlain = isSameSecret(password, expected ?? '')
    // SASL/PLAIN rejects an empty password too. An unset variable in a template leaves one.
    if (password !== '' && isPlain) return true
    let hasCredential = false
    for (const [mechanism, find] of this.#users.scram) {
      const credential = find(name, false)
      if (credential === undefined) continue
      hasCredential = true
      if (this.#isPassword(`${mechanism} ${name}`, password, mechanism, credential)) return true
    }
    if (!hasCredential && this.#users.scram.size > 0) {
      isPasswordOf('SCRAM-SHA-256', password, this.#dummyCredential)
    }
    return false
  }

  #isPassword(
    id: string,
    password: string,
    mechanism: ScramMechanism,
    credential: ScramCredential,
  ): boolean {
    const { storedKey } = credential
    const digest = createHmac('sha256', this.#key).update(password).digest()
    const known = this.#loginCache.get(id)
    const isSame = known !== undefined && Buffer.compare(known.storedKey, storedKey) === 0
    if (isSame && timingSafeEqual(known.digest, digest)) return true
    if (!isPasswordOf(mechanism, password, credential)) return false
    if (this.#loginCache.size >= MAX_CACHED) this.#loginCache.clear()
    this.#loginCache.set(id, { storedKey, digest })
    return true
  }
}
