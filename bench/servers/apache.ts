// Runs Apache Kafka with the given JVM options. The data directory is formatted in advance, so
// formatting does not count as startup time.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { KAFKA_VERSION } from '../../base/kafka-version.ts'
import { classPath, requireTool } from '../../test/e2e/apache-kafka/libs.ts'
import {
  formatStorage,
  loggingOptions,
  serverProperties,
} from '../../test/e2e/apache-kafka/node.ts'
import { startProgram } from '../../test/support/program.ts'
import { stablePort } from '../../test/support/port.ts'
import type { Place } from '../workload.ts'
import { KERNEL_RECEIVE_BUFFER, SETTINGS, START_MS, STOP_MS } from './settings.ts'
import { type TlsListener, withTls } from './tls-listener.ts'

const CLUSTER_ID = 'YmVuY2gtb2Ytc2Ftc2EtMQ'

export async function apachePlace(
  jvm: readonly string[],
  config: Readonly<Record<string, string>>,
  tls?: TlsListener,
): Promise<Place> {
  requireTool('java', ['-version'])
  const home = mkdtempSync(path.join(tmpdir(), 'apache-bench-'))
  const dataDir = path.join(home, 'logs')
  mkdirSync(dataDir)
  const port = await stablePort()
  const place = { dataDir, port, controllerPort: await stablePort() }
  const properties = path.join(home, 'server.properties')
  const listeners = `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${place.controllerPort}`
  const secured = withTls(listeners, 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT', tls)
  const all = { ...SETTINGS, ...KERNEL_RECEIVE_BUFFER, ...config, ...secured }
  writeFileSync(properties, serverProperties({ ...place, config: all }))
  await formatStorage({ version: KAFKA_VERSION, home, properties }, CLUSTER_ID)
  const java = ['-cp', classPath(KAFKA_VERSION), ...loggingOptions(home)]
  return {
    peer: 'apache',
    port,
    dataDir,
    async start() {
      const args = [...jvm, ...java, 'kafka.Kafka', properties]
      const logFile = path.join(home, 'server.log')
      const program = startProgram('java', args, { logFile, cwd: home })
      await program.ready(/Kafka Server started/, START_MS)
      return {
        name: `apache ${KAFKA_VERSION}`,
        bootstrap: { host: '127.0.0.1', port },
        clusterId: CLUSTER_ID,
        pid: program.pid,
        dataDir,
        logFile,
        stop: async () => {
          await program.stop(STOP_MS)
        },
        kill: () => program.kill(),
      }
    },
    remove: () => rmSync(home, { recursive: true, force: true }),
  }
}
