// Installs the maintained Kafka clients into the cache. The install script of
// Confluent's client downloads a binary from GitHub, so the client is compiled here instead.
import path from 'node:path'
import { runProgram } from '../../../support/program.ts'
import { installed, localNodeHeaders } from '../../real-clients/prepare.ts'

/** The newest release on conda-forge. Debian's librdkafka is too old for Confluent's client. */
const LIBRDKAFKA = 'librdkafka=2.14.1'

/** Returns the node_modules folder with the clients, and the variables that they need. */
export function installClients() {
  const home = installed(
    `guide-node-clients-${process.versions.modules}`,
    import.meta.dirname,
    compileConfluent,
  )
  const env = { LD_LIBRARY_PATH: path.join(home, 'librdkafka/lib') }
  return { modules: path.join(home, 'node_modules'), env }
}

function compileConfluent(home: string): void {
  const prefix = path.join(home, 'librdkafka')
  const modules = path.join(home, 'node_modules')
  const channel = ['--override-channels', '--channel', 'conda-forge']
  runProgram('micromamba', ['create', '--yes', '--prefix', prefix, ...channel, LIBRDKAFKA])
  const settings = [
    'BUILD_LIBRDKAFKA=0',
    // CPATH would come after the system's librdkafka, which binding.gyp names.
    `CXX=g++ -I${prefix}/include/librdkafka -L${prefix}/lib`,
    'CXXFLAGS=-O0',
    localNodeHeaders(),
  ]
  runProgram('env', [...settings, 'node', `${modules}/node-gyp/bin/node-gyp.js`, 'rebuild'], {
    cwd: path.join(modules, '@confluentinc/kafka-javascript'),
  })
}
