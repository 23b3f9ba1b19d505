// The public types of hazards. A hazard is something that a healthy Apache Kafka cluster may do to
// a client, but that rarely happens in a test.

export const HAZARD_KINDS = [
  'redeliver',
  'lost-ack',
  'skew',
  'gaps',
  'tombstones',
  'duplicates',
  'failed-send',
  'malformed',
] as const

/**
 * - `'redeliver'`: a consumer is removed from its group after a record, and reads it again.
 * - `'lost-ack'`: a batch is written, but the producer's connection closes before the response.
 * - `'skew'`: some partitions reach a consumer a second later than the others.
 * - `'gaps'`: each batch is followed by an offset that has no record.
 * - `'tombstones'`: each batch is preceded by a tombstone for its first key.
 * - `'duplicates'`: each batch is preceded by a copy of its first record.
 * - `'failed-send'`: a write is rejected while a group holds uncommitted records.
 * - `'malformed'`: a topic's first JSON record is preceded by a copy with half of its value.
 */
export type HazardKind = (typeof HAZARD_KINDS)[number]

/** Selects the clients and records that a hazard affects. An omitted field matches everything. */
export interface HazardOptions {
  /** Affects only the consumers of this group. Not available for 'lost-ack'. */
  readonly group?: string
  /**
   * Affects only this topic, or the topics that match this pattern, in which * matches any text and
   * ? matches one character. Required for 'tombstones', 'duplicates' and 'malformed'.
   */
  readonly topic?: string
  /** Affects only the clients with this client ID. */
  readonly clientId?: string
  /** Exempts client IDs. In these patterns, * matches any text and ? matches one character. */
  readonly spare?: readonly string[]
  /** Exempts topics, by name or by pattern, even if `topic` selects them. */
  readonly spareTopics?: readonly string[]
  /** Exempts the consumers of these topics or patterns. A group is exempt on all of its topics. */
  readonly spareReaders?: readonly string[]
  /** Exempts groups, by name or by pattern. */
  readonly spareGroups?: readonly string[]
  /**
   * For 'skew': the partitions to hide, by their position among all partitions that the consumer
   * reads, sorted by topic and partition and counted from 0. Default: 'even'.
   */
  readonly hide?: 'even' | 'odd'
}

/** A hazard's kind together with its options. */
export interface HazardRule extends HazardOptions {
  readonly kind: HazardKind
}

/**
 * The result of an event. It changes as the client reacts.
 * - redeliver: `'never-came-back'`, then `'came-back'` when the consumer rejoins its group, then
 *   `'redelivered'` when the group receives the record again.
 * - lost-ack: `'not-retried'`, then `'written-twice'` or `'deduplicated'`.
 * - skew: `'delayed'`, then `'overtaken'` if another partition delivers a record meanwhile.
 * - gaps, tombstones and duplicates: `'delivered'`. For gaps also `'shifted'`, if a client looks up
 *   an end offset that includes a marker.
 * - failed-send: `'undecided'`, then `'resent'`, `'dead-lettered'`, `'stopped'` or `'lost'`.
 * - malformed: `'not-committed'`, then `'got-past'` once the next record is committed. In between,
 *   or without a group, it is `'undecided'`, because commits cannot tell.
 */
export type HazardOutcome =
  | 'never-came-back'
  | 'came-back'
  | 'redelivered'
  | 'not-retried'
  | 'written-twice'
  | 'deduplicated'
  | 'delayed'
  | 'overtaken'
  | 'delivered'
  | 'shifted'
  | 'undecided'
  | 'resent'
  | 'dead-lettered'
  | 'stopped'
  | 'lost'
  | 'not-committed'
  | 'got-past'

export interface RecordPosition {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

/** Describes one occasion on which a hazard fired. The position is that of the affected record. */
export interface HazardEvent extends RecordPosition {
  readonly kind: HazardKind
  /** When it fired, in milliseconds since the epoch. Advancing a test's clock has no effect. */
  readonly time: number
  /** The affected client. It is empty if the client sends no client ID. */
  readonly clientId: string
  /** The consumer's group, if it has one and the broker can tell which. */
  readonly group?: string
  readonly outcome: HazardOutcome
  /** For 'redeliver' in a chaos run: when the record first arrived. `time` is the removal. */
  readonly deliveredAt?: number
  /** For 'redeliver' in a chaos run: when the record arrived again. */
  readonly redeliveredAt?: number
  /** For 'redeliver': the Kafka error with which the removed member's commit was rejected. */
  readonly commitError?: string
  /** For 'redeliver': true if the group has sent no commit after the rejected one. */
  readonly stoppedCommitting?: boolean
  /** For 'redeliver': the last offset committed since the redelivery, until one passes the record. */
  readonly lastCommit?: number
  /** For 'redeliver': true if the consumer rejoined, but continued after the record. */
  readonly keptPosition?: boolean
  /** For 'duplicates': true while the consumer has received only the copy. */
  readonly awaitsOriginal?: boolean
  /** For 'lost-ack': whether the producer was idempotent. */
  readonly isIdempotent?: boolean
  /** For 'lost-ack': the producer's client library, if Samsa recognizes it. */
  readonly library?: string
  /** For 'failed-send': the rejected batch. The event's position is that of the group's input. */
  readonly rejected?: {
    readonly topic: string
    readonly partition: number
    readonly records: number
    /** The start of the first record's key, or null if there is none or it is binary. */
    readonly key: string | null
  }
  /** For 'failed-send': true once the input has been committed without a proven retry. */
  readonly isCommitted?: boolean
  /** For an undecided 'failed-send': true if the consumer left without committing the input. */
  readonly hasConsumerLeft?: boolean
  /** For an undecided 'failed-send': true if the write may be unrelated to any input. */
  readonly mayHaveNoInput?: boolean
  /** For 'failed-send': the topic to which the application wrote instead. */
  readonly deadLetterTopic?: string
  /** The record that is the second copy ('lost-ack'), or that was delivered first ('skew'). */
  readonly other?: RecordPosition
  /** A description of the event for users. */
  readonly message: string
  /** The probable fix for an application that fails after this event. */
  readonly advice: string
}

export type HazardSkipReason =
  | 'share-group'
  | 'streams-group'
  | 'manual-assignment'
  | 'no-heartbeat'
  | 'unknown-position'
  | 'transactional'
  | 'no-acks'
  | 'single-partition'
  | 'no-key'
  | 'not-json'
  | 'unknown-writer'
  | 'limit'

/** Explains why a hazard did not affect a client or topic that its options select. */
export interface HazardSkip {
  readonly reason: HazardSkipReason
  readonly group?: string
  readonly clientId?: string
  readonly topic?: string
  readonly message: string
}

/** A hazard and what it has done so far. */
export interface HazardReport {
  readonly kind: HazardKind
  readonly options: HazardOptions
  /** The number of times that the hazard has fired. */
  readonly fired: number
  /** The latest 1,000 events, oldest first. */
  readonly events: readonly HazardEvent[]
  /** The clients and topics that the hazard could not affect, at most 100. */
  readonly skipped: readonly HazardSkip[]
  /** Why the hazard has not fired, or why no record arrived twice as intended. Otherwise null. */
  readonly notTried: string | null
}

/** A hazard that a test has added. Its fields always show the current state. */
export interface Hazard extends HazardReport {
  readonly id: number
  /** Turns the hazard off, and releases the records that it holds back. */
  remove(): void
}

/**
 * Causes events that an application must tolerate, available as `kafka.hazards`.
 *
 * @example
 * ```js
 * kafka.hazards.add('redeliver', { group: 'billing' })
 * ```
 */
export interface Hazards {
  /** Turns a hazard on until the next reset. Throws StartFailure if an argument is invalid. */
  add(kind: HazardKind, options?: HazardOptions): Hazard
  /** Returns the hazards that are turned on, oldest first. */
  list(): readonly Hazard[]
  /** Turns off all hazards that `list()` returns. */
  clear(): void
}
