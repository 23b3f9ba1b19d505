// Caches the public keys (JWKS) that verify tokens, loaded from a file or a URL. They are loaded
// for the first token and again after sasl.oauthbearer.jwks.endpoint.refresh.ms, or sooner if a
// token names an unknown key.
import type { Clock } from '../../base/clock.ts'
import { HttpRetries } from '../net/rest/temporary-errors.ts'
import { shownUrl } from './identity-provider.ts'
import { InvalidToken, parseJwt, type ValidToken } from './jwt.ts'
import { checkSigned, type JsonWebKeyOfSet, parseJwks, type SignedRules } from './signed-jwt.ts'

export interface JwksOptions {
  readonly clock: Clock
  readonly url: string
  /** Loads the JWKS text, and rejects if that fails. */
  readonly load: () => Promise<string>
  readonly warn: (line: string) => void
  readonly refreshMs: number
  /** The minimum time between two load attempts. */
  readonly retryMs: number
}

/** How long an authentication waits for a missing key while the server has temporary errors. */
const KEY_WAIT_MS = 5000

export class Jwks {
  readonly #options: JwksOptions
  readonly #retries = new HttpRetries()
  #keys: readonly JsonWebKeyOfSet[] = []
  #loadedAt = -Infinity
  #triedAt = -Infinity
  #loading: Promise<void> | undefined
  /** Why the last load failed, if it did. */
  #failure: string | undefined

  constructor(options: JwksOptions) {
    this.#options = options
  }

  async check(token: string, rules: SignedRules): Promise<ValidToken> {
    const { clock, refreshMs, retryMs } = this.#options
    const { kid } = parseJwt(token).header
    const now = clock.monotonic()
    const isOld = now - this.#loadedAt >= refreshMs
    const isUnknown = kid !== undefined && !this.#keys.some((key) => key.kid === kid)
    if ((isOld || isUnknown) && now - this.#triedAt >= retryMs) {
      this.#loading ??= this.load(isUnknown || this.#keys.length === 0 ? KEY_WAIT_MS : 0).finally(
        () => {
          this.#loading = undefined
        },
      )
    }
    // After a failed load, wait only if the key is unknown. Otherwise a hanging server would delay
    // every authentication.
    if (isUnknown || this.#failure === undefined || this.#keys.length === 0) await this.#loading
    if (this.#keys.length === 0) {
      if (this.#failure !== undefined) throw new Error(this.#failure)
      throw new InvalidToken(`no JWKS keys are available at ${shownUrl(this.#options.url)}`)
    }
    return checkSigned(token, this.#keys, rules, clock.now())
  }

  /**
   * Loads the keys. As in Apache Kafka, the old keys stay in use if loading fails. A revoked key is
   * then still accepted, so a warning is logged. Temporary errors are retried for `timeoutMs`.
   */
  async load(timeoutMs = 0): Promise<void> {
    const { clock, url, load, warn } = this.#options
    this.#triedAt = clock.monotonic()
    try {
      this.#keys = parseJwks(await this.#retries.run(clock, load, { timeoutMs }))
      this.#loadedAt = clock.monotonic()
      this.#failure = undefined
    } catch (error) {
      const failure =
        `Cannot load signing keys from ${shownUrl(url)} (sasl.oauthbearer.jwks.endpoint.url): ` +
        (error as Error).message
      const effect = this.#keys.length > 0 ? 'verified with the previously loaded keys' : 'rejected'
      if (this.#failure === undefined) warn(`${failure}. Meanwhile, tokens are ${effect}.`)
      this.#failure = failure
    }
  }
}
