topics:
  orders:
    records: orders.jsonl
