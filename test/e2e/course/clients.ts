// Real clients produce, consume in a group and resume on the course's brokers, before and after an
// election. The TypeScript project is installed as a student would. It needs `npm run build`.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { KAFKA_VERSION } from '../../../base/kafka-version.ts'
import { reservePorts } from '../../../src/grader/course/ports.ts'
import { Subprocess } from '../../support/subprocess.ts'
import { until } from '../../support/until.ts'
import { classPath } from '../apache-kafka/libs.ts'
import { samsa } from '../exercises/harness.ts'
import { pythonOf } from '../real-clients/matrix/clients/python.ts'

const TIMEOUT_MS = 120_000
const program = (name: string) => path.join(import.meta.dirname, 'programs', name)
const run = ([command, ...args]: string[], options = {}) =>
  execFileSync(command!, args, { encoding: 'utf8', timeout: TIMEOUT_MS, stdio: 'pipe', ...options })

/** Each writes `value`, and prints what its group reads up to that record. */
const CLIENTS: Record<string, (address: string, value: string) => string> = {
  kcat(address, value) {
    run(['kcat', '-b', address, '-P', '-t', 'orders'], { input: value })
    return run([
      'kcat',
      '-b',
      address,
      '-X',
      'auto.offset.reset=earliest',
      '-e',
      '-G',
      'kcat',
      'orders',
    ])
  },
  kafkajs: (...args) => run([process.execPath, program('round-trip.mjs'), ...args]),
  'confluent-kafka': (...args) =>
    run([pythonOf('confluent-kafka'), program('round_trip.py'), ...args]),
  java: (...args) =>
    run(['java', '-cp', classPath(KAFKA_VERSION), program('RoundTrip.java'), ...args]),
}

const home = mkdtempSync(path.join(tmpdir(), 'samsa-course-'))
try {
  const typescript = await starter('typescript', 1)
  run(['npm', 'install'], { cwd: typescript })
  for (const stage of [1, 2, 3, 4, 5, 6]) {
    if (stage > 1) cpSync(await starter('typescript', stage), typescript, { recursive: true })
    run(['npm', 'run', 'check'], { cwd: typescript, stdio: ['ignore', 'inherit', 'inherit'] })
    console.log(`ok  the starter of stage ${stage} passes the type check`)
  }
  cpSync('exercises/broker/typescript', path.join(typescript, 'src'), { recursive: true })
  await serveClients(typescript, [process.execPath, 'src/main.ts'])
  const python = await starter('python', 1)
  cpSync('exercises/broker/python', python, { recursive: true })
  await serveClients(python, ['python3', 'main.py'])
} finally {
  rmSync(home, { recursive: true })
}

async function starter(language: string, stage: number): Promise<string> {
  const folder = path.join(home, `${language} ${stage}`)
  const result = await samsa(['start', `broker-${stage}`, '-l', language, '--dir', folder], home)
  assert.equal(result.exitCode, 0, result.stderr)
  return folder
}

async function serveClients(cwd: string, command: string[]): Promise<void> {
  let output = ''
  const words = [
    path.resolve('bin/samsa'),
    'exercise',
    'run',
    'broker-6',
    `--port=${(await reservePorts(3)).ports[0]}`,
    '--',
    ...command,
  ]
  const collect = (text: string) => (output += text)
  const launcher = new Subprocess(process.execPath, words, {
    cwd,
    onStdout: collect,
    onStderr: collect,
  })
  const printed = (text: string) =>
    until(
      () => `${text} in ${output}`,
      TIMEOUT_MS,
      () => output.includes(text),
    )
  const written: string[] = []
  const round = (number: number) => {
    for (const [name, client] of Object.entries(CLIENTS)) {
      written.push(`${name}-${number}`)
      const read = client(
        /127\S+/.exec(output.slice(output.indexOf('Node 1 ')))![0],
        written.at(-1)!,
      )
      assert.deepEqual(read.trim().split('\n'), written.slice(-Object.keys(CLIENTS).length))
      console.log(`ok  ${command.at(-1)}: ${name}, round ${number}`)
    }
  }
  try {
    await printed('Type a command')
    round(1)
    launcher.write('kill 1\nelect 2\nstart 1\n')
    await printed('restarted node 1')
    round(2)
    launcher.write('quit\n')
    assert.equal(await launcher.exited, 0)
  } finally {
    await launcher.stop()
  }
}
