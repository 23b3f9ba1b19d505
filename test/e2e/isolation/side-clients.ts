// The short-lived clients with which a test does what the fixture has no method for.
import kafkajs, { type Admin } from 'kafkajs'
import mqtt, { type MqttClient } from 'mqtt'
import type { TestKafka } from '../../../src/testing/index.ts'

function clientOf(kafka: TestKafka) {
  return new kafkajs.Kafka({
    clientId: 'test',
    brokers: kafka.bootstrapServers.split(','),
    logLevel: kafkajs.logLevel.NOTHING,
    connectionTimeout: 30_000,
    retry: { initialRetryTime: 20, retries: 8 },
  })
}

export async function withAdmin<Result>(kafka: TestKafka, use: (admin: Admin) => Promise<Result>) {
  const admin = clientOf(kafka).admin()
  try {
    await admin.connect()
    return await use(admin)
  } finally {
    await admin.disconnect()
  }
}

export async function transact(
  kafka: TestKafka,
  topic: string,
  messages: { value: string; partition: number }[],
  end: 'commit' | 'abort' | 'leave open',
): Promise<void> {
  const producer = clientOf(kafka).producer({ transactionalId: 'test', idempotent: true })
  try {
    await producer.connect()
    const transaction = await producer.transaction()
    await transaction.send({ topic, messages })
    if (end !== 'leave open') await transaction[end]()
  } finally {
    await producer.disconnect()
  }
}

/** Connects with a persistent MQTT session. `received` collects the messages as text. */
export async function withDevice<Result>(
  kafka: TestKafka,
  clientId: string,
  use: (device: MqttClient, received: string[], hadSession: boolean) => Promise<Result>,
) {
  const device = mqtt.connect(kafka.mqttUrl, { clientId, clean: false, reconnectPeriod: 0 })
  const received: string[] = []
  device.on('message', (topic, payload) => received.push(`${topic} ${payload}`))
  try {
    return await new Promise<Result>((resolve, reject) => {
      device.on('error', reject).on('close', () => reject(new Error('MQTT connection closed')))
      device.on('connect', ({ sessionPresent }) => {
        use(device, received, sessionPresent).then(resolve, reject)
      })
    })
  } finally {
    await device.endAsync(!device.connected)
  }
}

export async function callRegistry(kafka: TestKafka, method: string, path: string, body?: object) {
  const response = await fetch(kafka.schemaRegistryUrl + path, {
    method,
    headers: { 'content-type': 'application/json' },
    ...(body && { body: JSON.stringify(body) }),
  })
  const text = await response.text()
  if (!response.ok) throw new Error(`${method} ${path} failed: ${text}`)
  return text
}
