# The schemas that the tests of the Node.js, Python and Java fixtures share.
schemas:
  avro: order.avsc
  protobuf: order.proto
  json: order.json
  payment: payment.avsc
