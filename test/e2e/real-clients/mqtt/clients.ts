// Checks real MQTT 3.1.1 and MQTT 5 clients against Samsa's own MQTT port. Each program runs twice:
//
// - `before`: its clients connect with a persistent session, subscribe to clients/NAME/cmd, publish
//   `hello` with QoS 2 to clients/NAME/up, and disconnect.
// - `after`: once Samsa has been killed and restarted and kcat has produced a command, the clients
//   reconnect and receive the command.
//
// The subscription and the command use QoS 2, so each client first responds to the PUBREL packets
// of a restored session. In MQTT 5, both messages have the user property `trace`. Each client
// prints one line of JSON.
import path from 'node:path'
import { requireTool } from '../../apache-kafka/libs.ts'
import { programOutput, runProgram } from '../../../support/program.ts'
import { fetched } from '../fetched.ts'
import { mavenLibs } from '../maven.ts'
import { installed, PYTHON } from '../prepare.ts'
import { JVM } from '../toolbox.ts'
import type { Trial } from '../trial.ts'
import { PROGRAMS, startOwnPort } from './parts.ts'

const ROUTES = [
  'clients/+/up => hellos key={1}',
  'clients/{key}/cmd <= commands',
  'ask => questions',
  '{header.mqtt.response-topic} <= replies',
]
const NAMES = 'paho-python paho-go paho-java hivemq mqttjs-mqtt mqttjs-ws'
  .split(' ')
  .flatMap((name) => [`${name}-3`, `${name}-5`])
  .concat('paho-python-ws-5')
const MOSQUITTO = { 'mosquitto-3': ['-V', '311'], 'mosquitto-5': ['-V', '5'] }

type Kcat = (words: string, input?: string) => Promise<string>

export async function clients(trial: Trial): Promise<void> {
  const programs = [python(), node(), go(), java()]
  const { kafka, port, samsa } = await startOwnPort(trial, ROUTES)
  const kcat: Kcat = (words, input = '') =>
    programOutput('kcat', ['-b', `127.0.0.1:${kafka}`, '-q', ...words.split(' ')], { input })
  const play = async (phase: string): Promise<Map<string, unknown>> => {
    const said = new Map<string, unknown>()
    for (const [command, ...words] of programs) {
      const printed = await programOutput(command!, [...words, String(port), phase])
      for (const line of printed.trim().split('\n')) {
        const { client, ...rest } = JSON.parse(line) as { client: string }
        said.set(client, rest)
      }
    }
    return said
  }
  const before = await play('before')
  const tools = Object.entries(MOSQUITTO).map(([name, version]) => ({
    name,
    run: (tool: string, words: string) =>
      programOutput(`mosquitto_${tool}`, [
        ...version,
        '-h',
        '127.0.0.1',
        '-p',
        String(port),
        '-i',
        name,
        ...words.split(' '),
      ]),
  }))
  for (const { name, run } of tools) {
    await run('pub', `-q 2 -t clients/${name}/up -m hello`)
    await run('sub', `-c -q 2 -t clients/${name}/cmd -E`)
  }
  await samsa.killAndStart()
  const all = [...NAMES, ...Object.keys(MOSQUITTO)]
  await kcat(
    '-P -t commands -K = -H trace=down -H mqtt.qos=2',
    all.map((name) => `${name}=open\n`).join(''),
  )
  const hellos = (await kcat('-C -t hellos -e -f %k=%s,%h\n')).split('\n')
  const after = await play('after')
  for (const name of NAMES) {
    const isFive = name.endsWith('5')
    const own = hellos.filter((line) => line.startsWith(`${name}=`))
    trial.equal(
      `${name} publishes, subscribes, and gets its command after a kill`,
      [before.get(name), own, after.get(name)],
      [
        { present: false },
        [`${name}=hello,mqtt.topic=clients/${name}/up,mqtt.qos=2${isFive ? ',trace=up' : ''}`],
        { present: true, payload: 'open', ...(isFive && { trace: 'down' }) },
      ],
    )
  }
  for (const { name, run } of tools) {
    const command = await run('sub', `-c -q 2 -t clients/${name}/cmd -C 1 -W 60`)
    const hello = `${name}=hello,mqtt.topic=clients/${name}/up,mqtt.qos=2`
    trial.equal(
      `${name}: _pub, and _sub after a kill`,
      [hellos.includes(hello), command],
      [true, 'open\n'],
    )
  }
  await kcat('-P -t questions', 'first\n')
  for (const [index, { name, run }] of tools.entries()) {
    const requesting = run('rr', `-q 1 -t ask -e back/${name} -m ${name} -W 60`)
    const [response] = await Promise.all([requesting, respond(kcat, index + 1, `back/${name}`)])
    trial.equal(`${name}: _rr is answered by a Kafka client`, response, `dear ${name}\n`)
  }
}

/**
 * Replies to a request through Kafka. An MQTT 3.1.1 request has no response topic, so its reply
 * goes to `usual`.
 */
async function respond(kcat: Kcat, offset: number, usual: string): Promise<void> {
  const [value, ...headers] = (await kcat(`-C -t questions -o ${offset} -c 1 -f %s,%h`)).split(',')
  const header = value!.endsWith('5')
    ? headers.find((one) => one.startsWith('mqtt.response-topic='))
    : `mqtt.response-topic=${usual}`
  await kcat(`-P -t replies -H ${header}`, `dear ${value}\n`)
}

function python(): string[] {
  return [PYTHON, path.join(PROGRAMS, 'python', 'sleeper.py')]
}

function node(): string[] {
  const source = path.join(PROGRAMS, 'node')
  return [process.execPath, path.join(source, 'sleeper.mjs'), installed('mqtt-npm', source)]
}

function go(): string[] {
  const module = path.join(PROGRAMS, 'go')
  const files = ['go.mod', 'go.sum', 'main.go'].map((name) => path.join(module, name))
  const built = fetched('mqtt-go', files, (fresh) => {
    requireTool('go', ['version'], 'Go 1.27 or newer')
    runProgram('go', ['build', '-C', module, '-o', path.join(fresh, 'sleeper')], {
      timeoutMs: 900_000,
    })
  })
  return [path.join(built, 'sleeper')]
}

function java(): string[] {
  const [pom, source] = ['pom.xml', 'Sleeper.java'].map((name) => path.join(PROGRAMS, 'java', name))
  const libs = path.join(mavenLibs('mqtt-jars', pom!), '*')
  const classes = fetched('mqtt-java', [pom!, source!], (fresh) => {
    requireTool('javac', ['-version'])
    runProgram('javac', ['-nowarn', '-cp', libs, '-d', fresh, source!])
  })
  return ['java', ...JVM, '-cp', [classes, libs].join(path.delimiter), 'Sleeper']
}
