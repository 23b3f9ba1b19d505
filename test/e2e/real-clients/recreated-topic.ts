// A topic is recreated with one partition instead of six while the MQTT port, `samsa produce` and a
// streams application write keyed records to it. All of them must continue.
import { stablePort } from '../../support/port.ts'
import { programOutput } from '../../support/program.ts'
import { reached } from '../../support/until.ts'
import { linesOf, samsa, startCounting, startNode } from './client-programs.ts'
import { LineProcess } from './line-process.ts'
import type { Check } from './trial.ts'

const PATIENCE_MS = 60_000
const KEYS = ['a', 'b', 'c', 'd', 'e', 'f']

export const recreatedTopic: Check = {
  name: 'recreated-topic',
  about: 'MQTT, samsa produce and streams continue when their target loses partitions',
  async run(trial) {
    const [port, mqttPort] = [`${await stablePort()}`, `${await stablePort()}`]
    const server = `127.0.0.1:${port}`
    const start = ['start', '--port', port, '--data-dir', trial.directory(), '--no-console']
    const mqtt = ['--mqtt-port', mqttPort, '--route', 'devices/# => from-mqtt']
    await startNode(trial, ['bin/samsa', ...start, ...mqtt]).line(/started/, PATIENCE_MS)
    const create = (topic: string, count: number) =>
      samsa(['topics', 'create', topic, '--partitions', `${count}`, '-b', server])
    const targets = ['from-mqtt', 'from-produce', 'from-streams']
    for (const topic of [...targets, 'input']) await create(topic, 6)

    const counting = startCounting(trial, {
      bootstrapServers: server,
      from: 'input',
      to: 'from-streams',
    })
    await counting.line(/running/, PATIENCE_MS)
    const words = ['bin/samsa', 'produce', 'from-produce', '-k', ':', '-b', server]
    const producing = new LineProcess(process.execPath, words, () => undefined)
    trial.after(() => producing.signal('SIGKILL'))

    const round = async (value: string): Promise<void> => {
      const lines = KEYS.map((key) => `${key}:${value}`)
      for (const line of lines) producing.say(line)
      await samsa(['produce', 'input', '-k', ':', '-b', server], lines.join('\n'))
      const published = KEYS.map((key) => {
        const message = ['-t', `devices/${key}`, '-m', value, '-q', '1']
        const to = ['-h', '127.0.0.1', '-p', mqttPort]
        return programOutput('mosquitto_pub', [...to, ...message], { timeoutMs: PATIENCE_MS })
      })
      const outcomes = await Promise.allSettled(published)
      const acknowledged = outcomes.filter(({ status }) => status === 'fulfilled')
      trial.equal(`round ${value}: PUBACKs`, acknowledged.length, KEYS.length)
      for (const topic of targets) {
        const prefix = topic === 'from-mqtt' ? 'devices/' : ''
        let found: string[] = []
        await reached(PATIENCE_MS, async () => (found = await linesOf(server, topic)).length >= 6)
        const expected = lines.map((line) => prefix + line)
        trial.equal(`round ${value}: ${topic} has each record once`, found, expected)
      }
    }
    await round('1')
    for (const topic of targets) {
      await samsa(['topics', 'delete', topic, '-b', server])
      await create(topic, 1)
    }
    await round('2')
  },
}
