// Runs the client jobs with the producer and consumer that samsa/streams and the commands use.
import { systemClock } from '../../../base/clock.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { type Client, connectClient, Consumer, Producer } from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { type ClientJob, ConsumedCount, valueSource } from './client-job.ts'
import { sendRecords } from './send-records.ts'
import { serve } from './serve.ts'

const valueAt = valueSource()

await serve(async (job: ClientJob, start) => {
  const bootstrap = [{ host: job.host, port: job.port }]
  const client = await connectClient({ network: tcpNetwork(), clock: systemClock(), bootstrap })
  await client.topic(job.topic)
  start()
  const used = await (job.mode === 'produce' ? produce : consume)(client, job)
  return {
    records: job.records,
    async close() {
      await used.close()
      await client.close()
    },
  }
})

async function produce(client: Client, job: ClientJob): Promise<Producer> {
  const producer = new Producer({ client, acks: 1 })
  await sendRecords(producer, job.topic, job.records, (index) => ({
    partition: index % job.partitions,
    timestamp: Date.now(),
    key: null,
    value: valueAt(index),
  }))
  return producer
}

async function consume(client: Client, job: ClientJob): Promise<Consumer> {
  const { topic, partitions } = job
  const consumer = new Consumer({ client, codecs: new Codecs(), reset: () => 'earliest' })
  consumer.assign(Array.from({ length: partitions }, (_, partition) => ({ topic, partition })))
  const count = new ConsumedCount(partitions)
  while (count.records < job.records) {
    for (const { partition, records } of await consumer.poll({ timeoutMs: 1000 })) {
      for (const { offset, value } of records) count.add(partition, offset, value)
    }
  }
  return consumer
}
