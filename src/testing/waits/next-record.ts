// The rule of a wait without a predicate or count. It takes the first record that no wait has
// returned, unless a seed has written it, or the fixture before the test.
import { MIN_SEED_PRODUCER_ID } from '../../addons/seed/seed.ts'
import { KafkaRecord } from '../records/record.ts'
import type { ProducedRecords } from './produced-records.ts'
import type { ReturnedRecords } from './returned-records.ts'
import type { WantedRecord } from './topic-reader.ts'

const ABOUT_PREPARED =
  'This wait skips the records that a seed or the fixture wrote before the test.\n' +
  'To wait for one of them, pass a condition or a count.'

export function nextRecordOf(
  topic: string,
  returned: ReturnedRecords,
  produced: ProducedRecords,
): WantedRecord {
  const skipped = new Set<'returned' | 'prepared'>()
  const isPrepared = (record: KafkaRecord): boolean =>
    KafkaRecord.producerIdOf(record) >= MIN_SEED_PRODUCER_ID || produced.precedesTest(topic, record)
  return {
    matches: (record) => {
      if (returned.has(topic, record)) skipped.add('returned')
      else if (isPrepared(record)) skipped.add('prepared')
      else return true
      return false
    },
    shortfall: () => {
      if (skipped.has('prepared')) return `No new record arrived in topic ${topic}`
      if (!skipped.has('returned')) return undefined
      return `Earlier waits have returned every record in topic ${topic}, and no other arrived`
    },
    advice: () => (skipped.has('prepared') ? ABOUT_PREPARED : undefined),
  }
}
