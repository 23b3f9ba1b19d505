// Gives each set-up to Apache Kafka, and checks the outcome that setups.ts states for it.
// test/security/faulty-setups.test.ts does the same for Samsa. Usage: main.ts [PATTERN]
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import kafkajs from 'kafkajs'
import { KAFKA_VERSION } from '../../../base/kafka-version.ts'
import { stablePort } from '../../support/port.ts'
import { formatStorage, startServer } from '../apache-kafka/node.ts'
import { propertiesOf, setups } from './setups.ts'

async function commitsTransactions(port) {
  const kafka = new kafkajs.Kafka({
    brokers: [`127.0.0.1:${port}`],
    logLevel: 0,
    retry: { retries: 6 },
  })
  const producer = kafka.producer({ transactionalId: 'x', retry: { retries: 6 } })
  try {
    await producer.connect()
    // The second transaction can start only once the markers of the first are written.
    for (const value of ['1', '2']) {
      const transaction = await producer.transaction()
      await transaction.send({ topic: 't', messages: [{ value }] })
      await transaction.commit()
    }
    return ['works']
  } catch (error) {
    return ['no transactions', error.message]
  } finally {
    await producer.disconnect()
  }
}

async function outcomeOf(home, settings) {
  const ports = [await stablePort(), await stablePort(), await stablePort()]
  const node = {
    version: KAFKA_VERSION,
    home,
    properties: path.join(home, 'server.properties'),
  } as const
  const lines = propertiesOf({ ...settings, 'log.dirs': path.join(home, 'data') }, ports)
  writeFileSync(node.properties, lines.join('\n'))
  let server
  try {
    await formatStorage(node, 'b3JhY2xlLW9mLXNhbXNhMQ')
    server = await startServer(node)
  } catch (error) {
    return ['no start', error.message.match(/\w+Exception.*/g)?.at(-1)]
  }
  return commitsTransactions(ports[0]).finally(() => server.kill())
}

const folder = mkdtempSync(path.join(tmpdir(), 'faulty-setups-'))
for (const [name, expected, settings] of setups(folder)) {
  if (!new RegExp(process.argv[2] ?? '').test(name)) continue
  const [outcome, why = ''] = await outcomeOf(mkdtempSync(path.join(folder, 'node-')), settings)
  console.log(`${outcome === expected ? 'ok' : 'FAILED'} ${name}: ${outcome} ${why.slice(0, 120)}`)
  if (outcome !== expected) process.exitCode = 1
}
rmSync(folder, { recursive: true })
