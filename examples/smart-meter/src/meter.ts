// A simulated household with a smart meter. It is an ordinary MQTT client that knows nothing about
// Kafka.
import type { MqttClient } from 'mqtt'
import { formatReading } from './messages.ts'

const STANDBY_WATTS = 180
const HEATER_WATTS = 3000
const APPLIANCES = [
  { name: 'fridge', watts: 120, minutes: 12, everyMinutes: 29 },
  { name: 'television', watts: 240, minutes: 55, everyMinutes: 101 },
  { name: 'washing machine', watts: 540, minutes: 38, everyMinutes: 127 },
  { name: 'oven', watts: 900, minutes: 24, everyMinutes: 83 },
  { name: 'kettle', watts: 840, minutes: 4, everyMinutes: 47 },
]

export interface Meter {
  /** Publishes a reading, and advances the meter's clock by one minute. */
  publish(): Promise<void>
}

/** `name` is the meter's serial number, and `time` sets its clock in seconds since the epoch. */
export async function startMeter(client: MqttClient, name: string, time: number): Promise<Meter> {
  let wattHours = 80_000
  let relay = false
  // Each household starts at another point of the appliances' schedule.
  let minute = 37 * Buffer.from(name).reduce((sum, byte) => sum + byte, 0)

  client.on('message', (_topic, command) => (relay = command.toString() === 'on'))
  await client.subscribeAsync(`sma/${name}/relay`, { qos: 1 })

  return {
    async publish() {
      const watts = householdWatts(minute++) + (relay ? HEATER_WATTS : 0)
      const message = formatReading(name, { time, wattHours: Math.round(wattHours), watts, relay })
      time += 60
      wattHours += watts / 60
      await client.publishAsync('sma', message, { qos: 1 })
    },
  }
}

function householdWatts(minute: number): number {
  const running = APPLIANCES.filter((each) => minute % each.everyMinutes < each.minutes)
  const ripple = Math.round(30 * Math.sin(minute))
  return running.reduce((sum, each) => sum + each.watts, STANDBY_WATTS + ripple)
}
