// The intended differences between Samsa's scripts and Apache Kafka's tools. In each, one side
// rejects the command line and changes nothing.
interface Outcome {
  readonly code: number
  readonly changes: string
  readonly error: string
}

interface Difference {
  readonly reason: string
  readonly rejectedBy: 'apache' | 'samsa'
  readonly lines: readonly RegExp[]
  /** Samsa must print this warning. */
  readonly warning?: RegExp
}

const DIFFERENCES: readonly Difference[] = [
  {
    reason: 'an option of another action causes a warning',
    rejectedBy: 'apache',
    lines: [
      /^(topics|configs|consumer-groups|share-groups) --(list|describe|validate-regex) /,
      /^topics --(create|alter) .*-(exists|internal|overrides|partitions|factor 1)$/,
      /^(consumer|share)-groups .* --verbose$/,
      /^(reassign-partitions|metadata-quorum|cluster) /,
    ],
    warning: /which applies only to/,
  },
  {
    reason: 'a redundant option causes a warning',
    rejectedBy: 'apache',
    lines: [
      /^topics --alter --topic t$/,
      /^topics --create .* 1,1 --replication-factor 1$/,
      /^share-groups --describe .* --all-groups$/,
      /^configs .* --force$/,
      /^metadata-quorum describe --status --human-readable$/,
      /^consumer-perf-test .* --(messages|threads) 1$/,
    ],
    warning: /has no effect/,
  },
  {
    reason: 'Samsa applies the option',
    rejectedBy: 'apache',
    lines: [
      / --broker-list BROKER$/,
      /^topics --(alter|delete) .* --exclude-internal$/,
      / --add-config \S+ --add-config-file /,
    ],
  },
  {
    reason: 'Samsa reads a confirmation from standard input, and needs no terminal',
    rejectedBy: 'apache',
    lines: [/^acls --remove --topic t$/],
  },
  {
    reason: "Apache Kafka's tool ignores an option that seems to limit a deletion, and deletes",
    rejectedBy: 'samsa',
    lines: [/-groups --delete.* --dry-run$/, /^topics --delete .* --(topic-id|delete-config) /],
  },
]

export function reasonFor(line: string, apache: Outcome, samsa: Outcome): string | undefined {
  return DIFFERENCES.find(({ rejectedBy, lines, warning }) => {
    const [rejecting, accepting] = rejectedBy === 'apache' ? [apache, samsa] : [samsa, apache]
    return (
      rejecting.code === 1 &&
      rejecting.changes === '' &&
      accepting.code === 0 &&
      lines.some((pattern) => pattern.test(line)) &&
      (warning?.test(samsa.error.replace(/\s+/g, ' ')) ?? true)
    )
  })?.reason
}
