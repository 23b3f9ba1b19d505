// Runs `samsa flow` and `samsa findings` against a broker of `samsa start`.
import { Kafka, logLevel, Partitioners } from 'kafkajs'
import { expect, onTestFinished, test } from 'vitest'
import { begin, run } from '../../support/command-line.ts'

test('flow and findings report on the clients of a broker', async () => {
  const { context, ended } = begin(['start', '--memory', '--port', '0'])
  onTestFinished(async () => {
    context.signal('SIGTERM')
    await ended
  })
  const { bootstrapServers: address } = await context.started()
  const samsa = (line: string) => run([...line.split(' '), '-b', address])
  // From the source, the broker loads its observer in the background. This waits for it.
  await samsa('findings')
  await samsa('topics create users --config cleanup.policy=compact')
  const kafka = new Kafka({ clientId: 'shop', brokers: [address], logLevel: logLevel.NOTHING })
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
  await producer.connect()
  await producer.send({ topic: 'users', messages: [{ key: 'ann', value: 'Ann' }] })
  await producer.send({ topic: 'users', messages: [{ value: 'no key' }] }).catch(String)
  await producer.disconnect()

  expect(JSON.parse(await samsa('flow users --json'))).toMatchObject({
    topics: [{ name: 'users', partitions: 1, offsets: 1 }],
    clients: [{ clientIds: ['shop'], writes: [{ topic: 'users', records: 1 }], reads: [] }],
  })
  expect(await samsa('flow --mermaid')).toMatch(/^flowchart .*users/s)
  expect(JSON.parse(await samsa('findings --json'))).toMatchObject({
    since: expect.any(Number),
    warnings: [{ error: 'INVALID_RECORD', clientId: 'shop', topic: 'users' }],
    notices: expect.any(Array),
  })
})
