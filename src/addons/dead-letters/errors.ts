// The reasons for which dead letters are not sent back.
import type { Problem } from './letters.ts'
import type { Place } from './offset-set.ts'

/** `message` is one or more sentences, to which the caller adds the remedy for `kind`. */
export class SendBackError extends Error {
  override readonly name = 'SendBackError'
  readonly kind: Problem['kind'] | 'unknown' | 'expired' | 'locked' | 'rejected' | 'too-many'
  /** The first dead letter that has the problem. */
  readonly letter: Place | undefined

  constructor(kind: SendBackError['kind'], message: string, letter?: Place) {
    super(message)
    this.kind = kind
    this.letter = letter && { partition: letter.partition, offset: letter.offset }
  }
}

export function nameOf(topic: string, { partition, offset }: Place): string {
  return `The dead letter at offset ${offset} of ${topic}-${partition}`
}
