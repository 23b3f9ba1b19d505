// Checks a two-way Mosquitto bridge, with default settings, to Samsa's own MQTT port.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { stablePort } from '../../../support/port.ts'
import { programOutput, startProgram } from '../../../support/program.ts'
import type { Trial } from '../trial.ts'
import { Part, startOwnPort } from './parts.ts'

const SIDES = ['mosquitto', 'samsa'] as const
type Side = (typeof SIDES)[number]

export async function mosquittoBridge(trial: Trial): Promise<void> {
  const { port, kafka } = await startOwnPort(trial, ['# => all'])
  const ports = { samsa: port, mosquitto: await stablePort() }
  const on = (side: Side, line: string): string[] =>
    `-h 127.0.0.1 -p ${ports[side]} -q 1 ${line}`.split(' ')
  const publish = (side: Side, line: string) => programOutput('mosquitto_pub', on(side, line))
  /** Prints messages as `RETAIN-FLAG:PAYLOAD`. */
  const subscribe = async (side: Side, line: string): Promise<string[]> =>
    (await programOutput('mosquitto_sub', on(side, `-F %r:%p -W 60 ${line}`))).trim().split('\n')

  // Mosquitto gets this message when its bridge has subscribed.
  await publish('samsa', '-r -t x/ready -m ready')
  const file = path.join(trial.directory(), 'mosquitto.conf')
  const settings = [`listener ${ports.mosquitto} 127.0.0.1`, 'allow_anonymous true', 'user root']
  settings.push('connection samsa', `address 127.0.0.1:${port}`, 'topic x/# both 1')
  writeFileSync(file, settings.join('\n'))
  await new Part(trial, 'mosquitto', /running/, ['mosquitto', '-c', file]).start()
  await subscribe('mosquitto', '-t x/ready -C 1')

  const watchers = SIDES.map((side) => {
    const logFile = path.join(trial.directory(), 'watcher.log')
    const watcher = startProgram('mosquitto_sub', on(side, '-F %p -t x/#'), { logFile })
    trial.after(() => watcher.kill())
    return { side, watcher }
  })
  for (const { watcher } of watchers) await watcher.line(/ready/, 60_000)

  // All messages of one MQTT topic keep their order, so an echo would arrive before the last one.
  for (const side of SIDES) {
    await publish(side, `-t x/data -m plain-${side}`)
    await publish(side, `-r -t x/data -m retained-${side}`)
    for (const { watcher } of watchers) await watcher.line(new RegExp(`retained-${side}`), 60_000)
    const other = side === 'samsa' ? 'mosquitto' : 'samsa'
    const late = await subscribe(other, '-t x/data -C 1')
    trial.equal(`a message retained in ${side} is retained in ${other}`, late, [
      `1:retained-${side}`,
    ])
  }
  await publish('mosquitto', '-t x/data -m last')
  const sent = [...SIDES.flatMap((side) => [`plain-${side}`, `retained-${side}`]), 'last']
  for (const { side, watcher } of watchers) {
    const seen = (await watcher.line(/^.*?last/s, 60_000))[0].split('\n')
    trial.equal(`a subscriber of ${side} gets each message once`, seen, ['ready', ...sent])
  }
  const records = await programOutput('kcat', `-b 127.0.0.1:${kafka} -q -C -t all -e`.split(' '))
  trial.equal('Kafka has each message once', records.trim().split('\n'), ['ready', ...sent])
}
