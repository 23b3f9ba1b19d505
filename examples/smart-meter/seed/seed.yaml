# The topics and their partition counts, for `npm start` and `npm test`.
topics:
  sma-kafka: 3
  sma-quarters: 3
  sma-commands: 3
  sma-unreadable: 1
  mqtt-dead-letters: 3
