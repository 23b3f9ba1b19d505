// Installs each client library with the version that other stages pin, and builds its program.
import path from 'node:path'
import { runProgram } from '../../support/program.ts'
import { fetched } from '../real-clients/fetched.ts'
import { pythonOf } from '../real-clients/matrix/clients/python.ts'
import { mavenLibs } from '../real-clients/maven.ts'
import { JVM } from '../real-clients/toolbox.ts'

/** Each function returns a command. The first call blocks the event loop while it installs. */
export const CLIENTS = {
  kafkajs: () => [process.execPath, file('./programs/kafkajs.cjs')],
  'kafka-go': () => go('kafka-go'),
  confluent: () => [...python('confluent-kafka', './programs/confluent.py'), 'classic'],
  java: () => java('classic'),
  'confluent-consumer': () => [...python('confluent-kafka', './programs/confluent.py'), 'consumer'],
  streams: () => java('streams'),
  aiokafka: () => python('aiokafka', './programs/aio.py'),
  'java-share': () => java('share'),
  'kafka-python': () => python('kafka-python-3', './programs/kafkapython.py'),
  'java-consumer': () => java('consumer'),
  'franz-go': () => go('franz-go'),
  'streams-classic': () => java('streams-classic'),
  'franz-share': () => go('franz-share'),
}

export type Client = keyof typeof CLIENTS

const file = (name: string) => path.join(import.meta.dirname, name)
const python = (library: string, program: string) => [pythonOf(library), '-B', file(program)]

function java(kind: string): string[] {
  const pom = file('../frameworks/streams/pom.xml')
  const source = file('./programs/Applications.java')
  const jars = path.join(mavenLibs('frameworks-streams', pom), '*')
  const classes = fetched('defaults-java', [pom, source], (fresh) => {
    runProgram('javac', ['-proc:none', '-cp', jars, '-d', fresh, source])
  })
  const quiet = '-Dorg.slf4j.simpleLogger.defaultLogLevel=error'
  return ['java', ...JVM, quiet, '-cp', classes + path.delimiter + jars, 'Applications', kind]
}

function go(client: string): string[] {
  const pins = file('../real-clients/matrix/programs/go/go.mod')
  const source = file('./programs/applications.go')
  const built = fetched('defaults-go', [pins, source], (fresh) => {
    const build = ['build', '-C', path.dirname(pins), '-o', path.join(fresh, 'run'), source]
    runProgram('go', build, { timeoutMs: 900_000 })
  })
  return [path.join(built, 'run'), client]
}
