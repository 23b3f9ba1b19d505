topics:
  customers:
    config: { cleanup.policy: compact }
    records:
      - { key: alice, value: { name: Alice } }
      - { key: bob, value: { name: Bob } }
  seeded-orders:
    partitions: 2
    records:
      - { partition: 0, value: 'seed:0:0' }
      - { partition: 1, value: 'seed:0:0' }
schemas:
  customers-value: customer.avsc
groups:
  audit: { offsets: { customers: { 0: 1 } } }
