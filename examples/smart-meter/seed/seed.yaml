# The topics and their partition counts, for `npm start` and `npm test`.
topics:
  sma-kafka: 3
  sma-quarters: 3
  sma-commands: 3
  # A dead letter adds headers to its record, and must fit even if that was as large as possible.
  sma-unreadable: { partitions: 1, config: { max.message.bytes: 2097152 } }
  mqtt-dead-letters: 3
