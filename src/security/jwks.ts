// The keys that sign tokens, from a file or an address: loaded at the first token, again after
// sasl.oauthbearer.jwks.endpoint.refresh.ms, and sooner when a token names a key that is not there.
import type { Clock } from '../../base/clock.ts'
import { InvalidToken, parseJwt, type ValidToken } from './jwt.ts'
import { checkSigned, type JsonWebKeyOfSet, parseJwks, type SignedRules } from './signed-jwt.ts'

export interface JwksOptions {
  readonly clock: Clock
  /** Rejects when the keys cannot be had. */
  readonly load: () => Promise<string>
  readonly warn: (line: string) => void
  readonly refreshMs: number
  /** Between two attempts. */
  readonly retryMs: number
}

export class Jwks {
  readonly #options: JwksOptions
  #keys: readonly JsonWebKeyOfSet[] = []
  #loadedAt = -Infinity
  #triedAt = -Infinity
  #loading: Promise<void> | undefined
  /** The last attempt failed, and older keys are in use. */
  #isStale = false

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
      this.#loading ??= this.#load().finally(() => {
        this.#loading = undefined
      })
    }
    // A server that hangs would hold up every login for as long as it is away.
    if (isUnknown || !this.#isStale) await this.#loading
    if (this.#keys.length === 0) throw new InvalidToken('there are no keys to check it with')
    return checkSigned(token, this.#keys, rules, clock.now())
  }

  /** Old keys stay in use when new ones cannot be had, as in Apache Kafka. A withdrawn key is then
   * still accepted, so the log says it. */
  async #load(): Promise<void> {
    const { clock, load, warn } = this.#options
    this.#triedAt = clock.monotonic()
    try {
      this.#keys = parseJwks(await load())
      this.#loadedAt = clock.monotonic()
      this.#isStale = false
    } catch (error) {
      if (this.#keys.length === 0) throw error
      if (this.#isStale) return
      this.#isStale = true
      warn(
        `The keys at sasl.oauthbearer.jwks.endpoint.url cannot be loaded (${(error as Error).message}): ` +
          'until they can, tokens are checked with the keys loaded before.',
      )
    }
  }
}
