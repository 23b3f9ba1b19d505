// One order schema per format, with nesting, recursion and constraints, for generating records.

const avro = {
  type: 'record',
  name: 'Order',
  fields: Object.entries({
    id: { type: 'string', logicalType: 'uuid' },
    city: 'string',
    createdAt: { type: 'long', logicalType: 'timestamp-micros' },
    total: { type: 'bytes', logicalType: 'decimal', precision: 8, scale: 2 },
    status: { type: 'enum', name: 'Status', symbols: ['NEW', 'PAID'] },
    coupon: ['null', 'int', 'double', 'string'],
    counts: { type: 'map', values: 'int' },
    replaces: ['null', 'Order'],
  }).map(([name, type]) => ({ name, type })),
}

const json = {
  $schema: 'http://json-schema.org/draft-07/schema#',
  type: 'object',
  properties: {
    id: { type: 'string', format: 'uuid' },
    city: { type: 'string' },
    createdAt: { type: 'string', format: 'date-time' },
    total: { type: 'number', exclusiveMinimum: 0, multipleOf: 0.05 },
    contact: { oneOf: [{ type: 'string', format: 'email' }, { type: 'integer' }] },
    skus: { type: 'array', uniqueItems: true, items: { pattern: '^[A-Z]{2}-[0-9]{4}$' } },
    replaces: { $ref: '#' },
  },
  required: ['id', 'city'],
  additionalProperties: false,
}

const protobuf = `syntax = "proto3";
import "google/protobuf/timestamp.proto";
message Order {
  enum Status { STATUS_UNSPECIFIED = 0; NEW = 1; PAID = 2; }
  string id = 1;
  string city = 2;
  google.protobuf.Timestamp created_at = 3;
  repeated double prices = 4;
  Status status = 5;
  oneof contact { string email = 6; uint64 customer_id = 7; }
  map<string, int32> counts = 8;
  Order replaces = 9;
}`

/** The schema texts by file extension. */
export const ORDER_SCHEMAS = {
  avsc: JSON.stringify(avro),
  json: JSON.stringify(json),
  proto: protobuf,
}
