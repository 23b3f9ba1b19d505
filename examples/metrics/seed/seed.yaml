topics:
  metrics:
    partitions: 3
    config:
      message.timestamp.type: LogAppendTime
      retention.ms: 3600000
  metrics-summaries: 1
