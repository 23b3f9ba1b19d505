topics:
  events:
    replicas: 1
    config: { min.insync.replicas: 1, retention.ms: 60000 }
users:
  alice: secret
acls:
  - { principal: 'User:alice', operations: read, group: audit }
