# src/acls.ts says who may read and write each topic.
topics:
  # Events. src/system.ts limits their size at each start.
  obd: 3
  obd-checkups: 3
  refused: 3
  # A dead letter adds headers to the message, and must fit even if that was as large as possible.
  unreadable: { partitions: 3, config: { max.message.bytes: 2097152 } }
  readings: 3
  checkups: 3
  alerts: 3
  advice: 3
  notifications: 3
  logs: 3
  # Tables. Compaction keeps the latest record for each key.
  users: { partitions: 3, config: { cleanup.policy: compact } }
  passwords: { partitions: 3, config: { cleanup.policy: compact } }
  places: { partitions: 3, config: { cleanup.policy: compact } }
  devices: { partitions: 3, config: { cleanup.policy: compact } }
  devices-valid: { partitions: 3, config: { cleanup.policy: compact } }
  trips: { partitions: 3, config: { cleanup.policy: compact } }
  alert-history: { partitions: 3, config: { cleanup.policy: compact } }
  health: { partitions: 3, config: { cleanup.policy: compact } }
  predictions: { partitions: 3, config: { cleanup.policy: compact } }
