// Checks MQTT with real clients in five languages, and with fleets of devices while the servers are
// killed and restarted. `--scenario=TEXT` runs only the parts whose names contain TEXT.
import { runProgram } from '../../../support/program.ts'
import { requireInstalled, requireKcat, requirePython } from '../prepare.ts'
import type { Check, Trial } from '../trial.ts'
import { bursts } from './bursts.ts'
import { changedRoute } from './changed-route.ts'
import { clients } from './clients.ts'
import { ALL_MESSAGES, responding, behindMosquitto, onOwnPort, sending } from './fleet.ts'
import { mosquittoBridge } from './mosquitto-bridge.ts'
import { underRun } from './under-run.ts'

const PARTS: Readonly<Record<string, (trial: Trial) => Promise<void>>> = {
  clients,
  'messages through the own port of samsa run': underRun,
  'changed routes in 3.1.1': (trial) => changedRoute(trial, '3.1.1'),
  'changed routes in 5': (trial) => changedRoute(trial, '5'),
  'bursts through a default Mosquitto': bursts,
  'a Mosquitto bridge': mosquittoBridge,
  'messages through the own port': (trial) => onOwnPort(trial, sending),
  'messages through Mosquitto in 3.1.1': (trial) => behindMosquitto(trial, sending, '3.1.1'),
  'commands through the own port': (trial) => onOwnPort(trial, responding),
  'commands through Mosquitto in 5': (trial) => behindMosquitto(trial, responding, '5'),
}

export const mqtt: Check = {
  name: 'mqtt',
  about: `MQTT clients, and ${ALL_MESSAGES} messages and commands under which everything is killed`,
  async run(trial) {
    requirePython('paho.mqtt.client', 'python3-paho-mqtt')
    requireInstalled('mosquitto', () => runProgram('sh', ['-c', 'command -v mosquitto']))
    requireKcat()
    const wanted = trial.settings.get('scenario') ?? ''
    const chosen = Object.entries(PARTS).filter(([name]) => name.includes(wanted))
    if (chosen.length === 0) throw new Error(`there are ${Object.keys(PARTS).join(', ')}`)
    for (const [name, play] of chosen) await trial.part(name, play)
  },
}
