// The types that 7c5f95ad added, as programs of that release use them. `npm run check` fails when
// one of them is removed or changes incompatibly.
import type { ForwardedRecord, TestInputRecord, Timestamp } from 'samsa/streams'
import type { KafkaRecord, RecordToSend, SchemaChoice } from 'samsa/testing'

const valueSchema: SchemaChoice = { subject: 'orders-value', version: 1, message: 'Order' }
export const order: RecordToSend = { key: 'a', value: {}, keySchema: 'orders-key', valueSchema }
export const decoded = (record: KafkaRecord): unknown[] => [record.decodedKey(), record.decoded()]

export const timestamp: Timestamp = 1000
export const piped: TestInputRecord<string, number> = { value: 1, timestamp: 1000 }
export const forwarded: ForwardedRecord<string, number> = { key: 'a', value: 1, timestamp }
