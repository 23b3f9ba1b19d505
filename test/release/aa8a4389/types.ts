// The types that aa8a4389 added, as a suite of that release uses them. `npm run check` fails when
// one of them is removed or changes incompatibly.
import type {
  DeclareOptions,
  HazardOptions,
  RecordWithHeaderList,
  SaveTraceOptions,
  TestKafka,
  Trace,
} from 'samsa/testing'

export const declared: DeclareOptions = { keepRecords: true }
export const spared: HazardOptions = { spareTopics: ['audit-*'] }
export const record: RecordWithHeaderList = { value: 'tea', headers: [['unit', null]] }

export function saveTrace(kafka: TestKafka): Promise<string> {
  const trace: Trace = kafka.trace
  const options: SaveTraceOptions = {
    title: 'Orders',
    summary: 'No order arrived.',
    failure: 'Timed out',
    record: { topic: 'orders', partition: 0, offset: 0 },
    file: 'orders.html',
  }
  trace.note('ordered', { clientId: 'shop' })
  return trace.save(options)
}
