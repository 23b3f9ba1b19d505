// The cars and phones connect to Mosquitto, which `samsa mqtt` bridges to Kafka. Without Mosquitto,
// they connect to the broker's own MQTT port. The routes are the same.
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { findProgram, installAdvice } from '../../../lib/installed.ts'
import type { Workspace } from '../../../lib/workspace.ts'

export const INSTALL_MOSQUITTO = installAdvice({
  apt: 'mosquitto mosquitto-clients',
  brew: 'mosquitto',
})

const ROUTES = [
  '--route=vehicles/+/obd => obd key={1}',
  '--route=vehicles/+/checkup => obd-checkups key={1}',
  '--route=drivers/{key} <= notifications',
  '--dead-letter-topic=unreadable',
]

export interface MqttPlan {
  name: string
  port: number
  carsUrl: string
  /** The options with which mosquitto_sub connects as a phone. */
  phoneOptions: string
  /** The broker's PLAIN users, with their passwords. */
  passwords: Record<string, string>
  brokerOptions: string[]
}

export function findMosquitto(): string | undefined {
  return findProgram('mosquitto', ['C:\\Program Files\\mosquitto'])
}

export async function planMqtt(workspace: Workspace, hasMosquitto: boolean): Promise<MqttPlan> {
  const port = await workspace.port('MQTT_PORT', 1883)
  if (hasMosquitto) {
    return {
      name: 'Mosquitto',
      port,
      carsUrl: `mqtt://127.0.0.1:${port}`,
      phoneOptions: `-p ${port}`,
      passwords: {},
      brokerOptions: [],
    }
  }
  // The port has the users of the Kafka listener, but MQTT clients cannot use OAuth there.
  const passwords = { cars: workspace.secret('mqtt-cars'), phones: workspace.secret('mqtt-phones') }
  return {
    name: "Samsa's MQTT port",
    port,
    carsUrl: `mqtt://cars:${passwords.cars}@localhost:${port}`,
    phoneOptions: `-p ${port} -u phones -P ${passwords.phones}`,
    passwords,
    brokerOptions: [`--mqtt-port=${port}`, ...ROUTES],
  }
}

export function bridgeCommand(port: number): string[] {
  return ['mqtt', `--connect=mqtt://127.0.0.1:${port}`, '--client-id=bridge', ...ROUTES]
}

/** Mosquitto queues the cars' messages while the bridge is away, and keeps them over a restart. */
export async function startMosquitto(
  workspace: Workspace,
  mosquitto: string,
  port: number,
): Promise<void> {
  const cwd = workspace.path('mosquitto')
  const settings = [
    `listener ${port} 127.0.0.1`,
    'allow_anonymous true',
    'max_queued_messages 0',
    'max_inflight_messages 1000',
    'persistence true',
    'autosave_interval 5',
    // Mosquitto would otherwise switch from root to a user that cannot write to the data folder.
    ...(process.getuid?.() === 0 ? ['user root'] : []),
  ]
  mkdirSync(cwd, { recursive: true })
  writeFileSync(path.join(cwd, 'mosquitto.conf'), `${settings.join('\n')}\n`)
  await workspace.startServer('mosquitto', [mosquitto, '-c', 'mosquitto.conf'], {
    cwd,
    ready: /running$/,
    show: /^\d+: Error/,
  })
}
