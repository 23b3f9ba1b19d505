topics:
  payments: 2
  orders:
    partitions: 3
    config: { cleanup.policy: compact }
    records:
      - { key: a, value: { id: 1 } }
      - { key: b, value: { id: 2 } }
schemas:
  orders-value: order.avsc
groups:
  billing: { offsets: { orders: latest } }
