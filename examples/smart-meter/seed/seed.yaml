topics:
  sma-kafka: 3
  sma-quarters: 3
  mqtt-dead-letters: 3
