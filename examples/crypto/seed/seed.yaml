# src/system.ts adds the limits of their size at each start.
topics:
  prices:
    partitions: 3
    config:
      cleanup.policy: compact
  best-prices:
    partitions: 3
    config:
      cleanup.policy: compact
  users:
    partitions: 3
    config:
      cleanup.policy: compact
  users-valid:
    partitions: 3
    config:
      cleanup.policy: compact
  receipts:
    partitions: 3
    config:
      cleanup.policy: compact
  inboxes:
    partitions: 3
    config:
      cleanup.policy: compact
  listings:
    partitions: 1
    config:
      cleanup.policy: compact
  balances:
    partitions: 3
    config:
      cleanup.policy: compact
  mean-prices: 3
  predictions: 3
  transfers: 3
  alarms: 3
  unreadable: 3
  ledger:
    partitions: 3
    config:
      retention.ms: -1
