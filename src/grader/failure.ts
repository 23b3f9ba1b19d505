// The ways in which a learner's program can fail a check.

/** The `reason` of the JSON report. Autograders rely on these names. */
export type Reason =
  | 'lost'
  | 'duplicated'
  | 'reordered'
  | 'wrong-partition'
  | 'wrong-output'
  | 'aborted-input'
  | 'stuck'
  | 'not-in-group'
  | 'did-not-leave'
  | 'not-committed'
  | 'crashed'
  | 'exited'
  | 'never-connected'
  | 'hung'
  | 'interrupted'
  // Only the stages of the course have these.
  | 'malformed'
  | 'wrong-response'
  | 'disconnected'
  | 'wrong-files'
  | 'acknowledged-early'
  | 'uncommitted-read'
  | 'not-replicated'
  | 'diverged'
  | 'flooded'
  | 'not-run'

export interface RecordPlace {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

export interface Failure {
  readonly reason: Reason
  readonly message: string
  /** Empty if the cause is not certain. */
  readonly hint: string
  /** The ID of the order, payment or event that the message is about. */
  readonly id?: string | undefined
  /** The record that the timeline should select. */
  readonly record?: RecordPlace | undefined
}

export const INTERRUPTED: Failure = {
  reason: 'interrupted',
  message: 'The check was stopped before it had a result.',
  hint: '',
}

/** Ends a scenario with a failure of the learner's program. */
export class CheckFailure extends Error {
  readonly failure: Failure

  constructor(failure: Failure) {
    super(failure.message)
    this.failure = failure
  }
}

export function partitionName({ topic, partition }: Omit<RecordPlace, 'offset'>): string {
  return `${topic}-${partition}`
}

export function placeName(place: RecordPlace): string {
  return `${partitionName(place)}, offset ${place.offset}`
}
