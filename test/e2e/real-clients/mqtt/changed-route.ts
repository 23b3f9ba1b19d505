// Restarts the bridge with another route, while Mosquitto has a backlog and devices keep publishing.
import { programOutput } from '../../../support/program.ts'
import type { Trial } from '../trial.ts'
import { startBehindMosquitto } from './parts.ts'

/** More than Mosquitto's window in MQTT 3.1.1, so that queued messages also follow the SUBACK. */
const QUEUED = 5000
const CHANGES = ['cars/+/speed', 'cars/#', '+/a/speed', '$share/g/cars/+/speed', '#']

export async function changedRoute(trial: Trial, version: '3.1.1' | '5'): Promise<void> {
  const { kafka, port, bridge, bridgeWith } = await startBehindMosquitto(trial, ['# => t'], version)
  await bridge.stop()
  const sent: string[] = []
  const publish = (count: number) => {
    const lines = Array.from({ length: count }, (_, n) => `${sent.length + n}`)
    for (const line of lines) sent.push(line)
    const words = `-h 127.0.0.1 -p ${port} -q 1 -t cars/a/speed -l`.split(' ')
    return programOutput('mosquitto_pub', words, { input: `${lines.join('\n')}\n` })
  }
  // In MQTT 3.1.1, Mosquitto sends an extra copy for a shared subscription, without an identifier.
  for (const filter of CHANGES.filter((one) => version === '5' || !one.startsWith('$'))) {
    await publish(QUEUED)
    const changed = bridgeWith([`${filter} => t`])
    const starting = changed.start().then(() => true)
    do await publish(100)
    while (!(await Promise.race([starting, Promise.resolve(false)])))
    await publish(1000)
    const read = `-b 127.0.0.1:${kafka} -q -C -t t -c ${sent.length}`.split(' ')
    const records = (await programOutput('kcat', read)).trim().split('\n')
    const wrong = sent.findIndex((line, index) => records[index] !== line)
    const around = wrong < 0 ? [] : records.slice(Math.max(wrong - 2, 0), wrong + 5)
    trial.equal(`each message is written once after the change to ${filter}`, around, [])
    await changed.stop()
  }
}
