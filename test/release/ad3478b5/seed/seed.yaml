schemas:
  readings-value: reading.avsc
topics:
  readings:
    config: { max.message.bytes: 300 }
    records:
      - { generate: 1000, keyField: sensor, set: { sensor: north } }
      - { generate: 5, keyField: sensor, set: { sensor: south } }
