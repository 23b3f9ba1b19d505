// The OBD device of a simulated car, with its own MQTT connection.
import { connectAsync } from 'mqtt'
import { logWarning } from '../../../lib/service.ts'

export interface CarDevice {
  /** Resolves when the MQTT broker has acknowledged all messages. */
  send(kind: 'obd' | 'checkup', messages: readonly unknown[]): Promise<void>
  disconnect(): Promise<void>
}

/** The client reconnects automatically, and then sends unacknowledged messages again. */
export async function connectCar(url: string, car: string): Promise<CarDevice> {
  const client = await connectAsync(url, { clientId: car }, false)
  let isFailing = false
  client.on('connect', () => (isFailing = false))
  client.on('error', (error) => {
    if (!isFailing) logWarning(`${car} cannot reach the MQTT broker, retrying: ${error.message}`)
    isFailing = true
  })
  return {
    async send(kind, messages) {
      const topic = `vehicles/${car}/${kind}`
      await Promise.all(
        messages.map((message) => client.publishAsync(topic, JSON.stringify(message), { qos: 1 })),
      )
    },
    disconnect: () => client.endAsync(),
  }
}
