// The two defaults with which Samsa accepts requests that Apache Kafka rejects by default.

/** For each kind of warning, the broker key and its default in Apache Kafka. */
export const LENIENCIES = {
  'future-timestamp': { key: 'log.message.timestamp.after.max.ms', kafkaMs: 3_600_000 },
  'short-session-timeout': { key: 'group.min.session.timeout.ms', kafkaMs: 6000 },
} as const

export type Leniency = keyof typeof LENIENCIES

export function isLeniency(kind: string): kind is Leniency {
  return Object.hasOwn(LENIENCIES, kind)
}

/** Whether the release in samsa.like is just as lenient. 4.0 limited timestamps (KIP-1030). */
export function isAcceptedBy(like: string | null | undefined, kind: Leniency): boolean {
  return kind === 'future-timestamp' && like?.trim().startsWith('3.') === true
}
