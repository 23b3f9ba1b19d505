// Keeps the state of the import files that are being uploaded, between two requests.
import type { Alarm, Clock } from '../../../base/clock.ts'
import type { Random } from '../../../base/random.ts'
import { ConsoleError } from './errors.ts'
import type { ParsedImport } from './import-contract.ts'

export type ChunkParser = (chunk: Buffer, isLast: boolean) => Promise<Omit<ParsedImport, 'next'>>

/**
 * A closed page abandons its upload, so the one that has waited longest makes room for a new one.
 */
export const MAX_UPLOADS = 8
export const MAX_IDLE_MS = 5 * 60_000

export class ImportUploads {
  readonly #clock: Clock
  readonly #random: Random
  readonly #uploads = new Map<string, { readonly parse: ChunkParser; readonly expiry: Alarm }>()

  constructor(clock: Clock, random: Random) {
    this.#clock = clock
    this.#random = random
  }

  /** Returns a token that is valid once, so that a repeated request cannot add a chunk twice. */
  keep(parse: ChunkParser): string {
    if (this.#uploads.size === MAX_UPLOADS) this.take(this.#uploads.keys().next().value!)
    const token = Buffer.from(this.#random.bytes(12)).toString('hex')
    const expiry = this.#clock.at(this.#clock.monotonic() + MAX_IDLE_MS, () =>
      this.#uploads.delete(token),
    )
    this.#uploads.set(token, { parse, expiry })
    return token
  }

  take(token: string): ChunkParser {
    const upload = this.#uploads.get(token)
    if (upload === undefined) {
      throw new ConsoleError('The upload has expired. Import the same file again to resume.', 409)
    }
    upload.expiry.cancel()
    this.#uploads.delete(token)
    return upload.parse
  }
}
