// Sends many records with Samsa's producer, whose caller has to limit the pending records.
import type { Producer, ProducerRecord } from '../../../src/client/index.ts'
import { MAX_PENDING_RECORDS } from './client-job.ts'

/** Resolves when all records are acknowledged, and rejects if one fails. */
export function sendRecords(
  producer: Producer,
  topic: string,
  count: number,
  recordAt: (index: number) => ProducerRecord,
): Promise<void> {
  return new Promise((resolve, reject) => {
    let sent = 0
    let acknowledged = 0
    const delivered = (error: Error | null): void => {
      if (error !== null) reject(error)
      else if (++acknowledged === count) resolve()
      else if (sent < count) producer.send(topic, recordAt(sent++), delivered)
    }
    while (sent < Math.min(count, MAX_PENDING_RECORDS)) {
      producer.send(topic, recordAt(sent++), delivered)
    }
  })
}
