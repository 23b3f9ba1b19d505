# Retain the reviews forever, because the all-time statistics are computed from them.
topics:
  reviews:
    partitions: 3
    config:
      retention.ms: -1
  reviews-valid:
    partitions: 3
    config:
      retention.ms: -1
  reviews-fraud:
    partitions: 3
    config:
      retention.ms: -1
  statistics-all-time:
    partitions: 3
    config:
      cleanup.policy: compact
  statistics-90-days:
    partitions: 3
    config:
      cleanup.policy: compact
  reviews-unreadable: 1
