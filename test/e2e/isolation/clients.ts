// Installs each client library with the version that other stages pin, and builds its service.
import path from 'node:path'
import { runProgram } from '../../support/program.ts'
import { installClients } from '../guides/node-clients/install.ts'
import { fetched } from '../real-clients/fetched.ts'
import { pythonOf } from '../real-clients/matrix/clients/python.ts'
import { mavenLibs } from '../real-clients/maven.ts'
import { npmPackages } from '../real-clients/npm.ts'
import { JVM } from '../real-clients/toolbox.ts'

export interface Program {
  readonly command: readonly string[]
  readonly env?: NodeJS.ProcessEnv
}

const file = (name: string) => path.join(import.meta.dirname, name)

/** These functions block the event loop, so call them before the first run. */
export const INSTALLERS = {
  kafkajs: () => ({ command: [process.execPath, file('./programs/kafkajs.cjs')] }),
  nestjs() {
    const home = npmPackages('frameworks-nestjs', file('../frameworks/nestjs/package.json'))
    const env = { NODE_PATH: path.join(home, 'node_modules'), NO_COLOR: '1' }
    return { command: [process.execPath, file('./programs/nestjs.cjs')], env }
  },
  'confluent-js'() {
    const { modules, env } = installClients()
    const command = ['node', file('./programs/confluent.cjs')]
    return { command, env: { ...env, NODE_PATH: modules } }
  },
  'confluent-python': () => ({
    command: [pythonOf('confluent-kafka'), '-u', file('./programs/confluent.py')],
  }),
  aiokafka: () => ({ command: [pythonOf('aiokafka'), '-u', file('./programs/aio.py')] }),
  java() {
    const pom = file('../frameworks/streams/pom.xml')
    const source = file('./programs/Service.java')
    const jars = path.join(mavenLibs('frameworks-streams', pom), '*')
    const classes = fetched('isolation-java', [pom, source], (fresh) => {
      runProgram('javac', ['-proc:none', '-cp', jars, '-d', fresh, source])
    })
    return { command: ['java', ...JVM, '-cp', classes + path.delimiter + jars, 'Service'] }
  },
  'franz-go'() {
    const pins = file('../real-clients/matrix/programs/go/go.mod')
    const source = file('./programs/franz.go')
    const built = fetched('isolation-go', [pins, source], (fresh) => {
      const build = ['build', '-C', path.dirname(pins), '-o', path.join(fresh, 'franz'), source]
      runProgram('go', build, { timeoutMs: 900_000 })
    })
    return { command: [path.join(built, 'franz')] }
  },
} satisfies Record<string, () => Program>
