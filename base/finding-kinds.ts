// The kinds of findings, warnings and problems, which docs/reference/findings.md describes. They
// are in this layer because the configuration and the telemetry both need them.

export const FINDING_KINDS = [
  'two-partitioners',
  'began-at-end',
  'mistyped-topic',
  'stuck-on-record',
  'too-slow',
  'commit-beyond-fetched',
] as const

export const STRICT_WARNING_KINDS = ['commit-one-behind', 'commit-moved-back'] as const

export const WARNING_KINDS = [
  ...STRICT_WARNING_KINDS,
  'commit-never-advances',
  'key-in-several-partitions',
  'removed-version',
] as const

/** The warnings about requests that work only with Samsa's defaults. */
export const LENIENCY_KINDS = [
  'future-timestamp',
  'short-session-timeout',
  'old-timestamp',
  'shortened-fetch-wait',
  'topic-not-ready',
  'linked-lz4-blocks',
] as const

/** The kinds of problems that are not findings. */
export const PROBLEM_KINDS = [
  'broker-fault',
  'client-error',
  'missing-topic',
  'topic-auto-created',
  'member-lost',
  'repeated-record',
  'skipped-records',
  'similar-topics',
  'shared-group',
  'unassigned-topic',
  'idle-member',
  'transaction-timeout',
  'stalled-group',
  'open-transaction',
] as const

export const ALL_KINDS = [
  ...FINDING_KINDS,
  ...WARNING_KINDS,
  ...LENIENCY_KINDS,
  ...PROBLEM_KINDS,
] as const
