# A single partition puts all writes in one order. These settings make compaction visible within seconds. With the
# defaults, it takes days.
topics:
  commit-log:
    partitions: 1
    config:
      cleanup.policy: compact
      segment.ms: 1000
      min.cleanable.dirty.ratio: 0.01
