port: 0
no-console: true
set:
  num.partitions: 4
