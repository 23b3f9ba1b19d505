// The Node clients.
import { readdirSync } from 'node:fs'
import path from 'node:path'
import { runProgram } from '../../../../support/program.ts'
import { installed, localNodeHeaders } from '../../prepare.ts'
import type { ClientProgram } from '../client-program.ts'
import { missingPrerequisite } from '../../../../support/prerequisite.ts'

const PROGRAMS = 'test/e2e/real-clients/matrix/programs/node'
const SHARED = [`${PROGRAMS}/lines.mjs`, `${PROGRAMS}/ranges.mjs`, `${PROGRAMS}/received.mjs`]

export const node: readonly ClientProgram[] = [
  {
    name: 'kafkajs',
    title: 'kafkajs 2.2.4',
    language: 'Node',
    files: filesOf('kafkajs'),
    prepare: () => commandLine('kafkajs', installed('matrix-kafkajs', `${PROGRAMS}/kafkajs`)),
  },
  {
    name: 'node-rdkafka',
    title: 'node-rdkafka 3.6.1',
    language: 'Node',
    files: filesOf('node-rdkafka'),
    prepare: () => commandLine('node-rdkafka', builtRdkafka()),
  },
  {
    name: 'platformatic',
    title: '@platformatic/kafka 2.20.0',
    language: 'Node',
    files: filesOf('platformatic'),
    prepare: () =>
      commandLine('platformatic', installed('matrix-platformatic', `${PROGRAMS}/platformatic`)),
  },
]

function filesOf(program: string): string[] {
  const names = readdirSync(`${PROGRAMS}/${program}`).sort()
  return [...SHARED, ...names.map((name) => `${PROGRAMS}/${program}/${name}`)]
}

/** Compiles node-rdkafka against the system's librdkafka. */
function builtRdkafka(): string {
  return installed(
    `matrix-node-rdkafka-${process.versions.modules}`,
    `${PROGRAMS}/node-rdkafka`,
    (fresh) => {
      const gyp = path.join(fresh, 'node_modules', 'node-gyp', 'bin', 'node-gyp.js')
      const settings = ['BUILD_LIBRDKAFKA=0', localNodeHeaders()]
      const cwd = path.join(fresh, 'node_modules', 'node-rdkafka')
      try {
        runProgram('env', [...settings, process.execPath, gyp, 'rebuild'], { cwd })
        runProgram(process.execPath, ['-e', 'require(".")'], { cwd })
      } catch (error) {
        const needed = "Debian's librdkafka-dev, g++, make and python3"
        throw missingPrerequisite(`node-rdkafka needs ${needed}: run scripts/install-packages.sh`, {
          cause: error,
        })
      }
    },
  )
}

function commandLine(program: string, modules: string): readonly string[] {
  return [process.execPath, path.resolve(PROGRAMS, program, 'main.mjs'), modules]
}
