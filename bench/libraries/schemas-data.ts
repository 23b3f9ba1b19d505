// The schemas and values of the schema workloads: an order with eight fields, and an order with a
// customer, an address and a list of items. Each is described in all three formats.
import { hashOf } from './streams-data.ts'
import type { SchemasJob } from './workers/schemas-job.ts'

export interface Shape {
  readonly schemas: Readonly<Record<SchemasJob['format'], string>>
  valueAt(index: number): object
  /** Returns a value that differs from a valid one in a single field. */
  invalidAt(index: number): object
}

const STATUSES = ['OPEN', 'PAID', 'SHIPPED', 'CANCELLED']
const NAMES = ['Ann Lee', 'Bob', 'Chloé Martin', 'Dmitri Ivanov', 'Eve Okafor', 'Fatima al-Sayed']
const CITIES = ['Berlin', 'Lagos', 'San Francisco', 'São Paulo', 'Seoul', 'Oslo', 'Mumbai']
const TAGS = ['gift', 'express', 'fragile', 'returning-customer']

const AVRO_STATUS = { type: 'enum', name: 'Status', symbols: STATUSES }
const PROTO_STATUS = `enum Status { ${STATUSES.map((name, i) => `${name} = ${i};`).join(' ')} }`
const JSON_TEXT = { type: 'string' }
const JSON_QUANTITY = { type: 'integer', minimum: 1, maximum: 1000 }
const JSON_PRICE = { type: 'number', minimum: 0 }

export const FLAT: Shape = {
  schemas: {
    AVRO: JSON.stringify(
      avroRecord('Order', {
        id: 'string',
        customer: 'string',
        product: 'string',
        quantity: 'int',
        price: 'double',
        created: 'long',
        status: AVRO_STATUS,
        gift: 'boolean',
      }),
    ),
    PROTOBUF: `syntax = "proto3";
      message Order {
        string id = 1; string customer = 2; string product = 3; int32 quantity = 4;
        double price = 5; int64 created = 6; Status status = 7; bool gift = 8;
      }
      ${PROTO_STATUS}`,
    JSON: JSON.stringify(
      jsonObject({
        id: { type: 'string', minLength: 1 },
        customer: JSON_TEXT,
        product: JSON_TEXT,
        quantity: JSON_QUANTITY,
        price: JSON_PRICE,
        created: { type: 'integer' },
        status: { enum: STATUSES },
        gift: { type: 'boolean' },
      }),
    ),
  },
  valueAt: flatAt,
  invalidAt: (index) => ({ ...flatAt(index), quantity: 'many' }),
}

export const NESTED: Shape = {
  schemas: {
    AVRO: JSON.stringify(
      avroRecord('Order', {
        id: 'string',
        status: AVRO_STATUS,
        customer: avroRecord('Customer', {
          name: 'string',
          address: avroRecord('Address', { street: 'string', city: 'string', zip: 'int' }),
        }),
        items: {
          type: 'array',
          items: avroRecord('Item', { product: 'string', quantity: 'int', price: 'double' }),
        },
        tags: { type: 'array', items: 'string' },
      }),
    ),
    PROTOBUF: `syntax = "proto3";
      message Order {
        string id = 1; Status status = 2; Customer customer = 3;
        repeated Item items = 4; repeated string tags = 5;
      }
      message Customer { string name = 1; Address address = 2; }
      message Address { string street = 1; string city = 2; int32 zip = 3; }
      message Item { string product = 1; int32 quantity = 2; double price = 3; }
      ${PROTO_STATUS}`,
    JSON: JSON.stringify(
      jsonObject({
        id: { type: 'string', minLength: 1 },
        status: { enum: STATUSES },
        customer: jsonObject({
          name: JSON_TEXT,
          address: jsonObject({ street: JSON_TEXT, city: JSON_TEXT, zip: { type: 'integer' } }),
        }),
        items: {
          type: 'array',
          minItems: 1,
          items: jsonObject({ product: JSON_TEXT, quantity: JSON_QUANTITY, price: JSON_PRICE }),
        },
        tags: { type: 'array', items: JSON_TEXT },
      }),
    ),
  },
  valueAt: nestedAt,
  invalidAt: (index) => ({ ...nestedAt(index), items: [{ ...itemAt(index), quantity: 'many' }] }),
}

function flatAt(index: number): object {
  return {
    id: `order-${hashOf(index).toString(36)}`,
    customer: choose(NAMES, index, 1),
    ...itemAt(index),
    created: 1_800_000_000_000 + hashOf(index),
    status: choose(STATUSES, index, 2),
    gift: below(2, index, 3) === 1,
  }
}

function nestedAt(index: number): object {
  const address = {
    street: `${below(500, index, 4)} Main Street`,
    city: choose(CITIES, index, 5),
    zip: below(100_000, index, 6),
  }
  return {
    id: `order-${hashOf(index).toString(36)}`,
    status: choose(STATUSES, index, 2),
    customer: { name: choose(NAMES, index, 1), address },
    items: Array.from({ length: 1 + below(5, index, 7) }, (_, i) => itemAt(index * 5 + i)),
    tags: TAGS.slice(0, below(TAGS.length + 1, index, 8)),
  }
}

function itemAt(index: number): object {
  return {
    product: `product-${below(50_000, index, 9)}`,
    quantity: 1 + below(200, index, 10),
    price: below(100_000, index, 11) / 100,
  }
}

/** Returns a pseudorandom integer below `limit` for one field of one value. */
function below(limit: number, index: number, field: number): number {
  return hashOf(index * 16 + field) % limit
}

function choose(choices: readonly string[], index: number, field: number): string {
  return choices[below(choices.length, index, field)]!
}

function avroRecord(name: string, fields: Readonly<Record<string, unknown>>): object {
  const list = Object.entries(fields).map(([field, type]) => ({ name: field, type }))
  return { type: 'record', name, fields: list }
}

function jsonObject(properties: Readonly<Record<string, object>>): object {
  const required = Object.keys(properties)
  return { type: 'object', properties, required, additionalProperties: false }
}
