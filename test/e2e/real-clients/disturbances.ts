// Runs the matrix of test/client/matrix/ against two Apache Kafka brokers, in KRaft mode and in
// ZooKeeper mode. `--modes=zookeeper` and `--disturbances=restart,quota` select a part.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { systemClock } from '../../../base/clock.ts'
import { KAFKA_VERSION } from '../../../base/kafka-version.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import {
  DISTURBANCES,
  isAcceptable,
  MATRIX_SETTINGS,
  type MatrixCluster,
  runDisturbance,
} from '../../client/matrix/matrix.ts'
import { stablePort } from '../../support/port.ts'
import { type Program, startProgram } from '../../support/program.ts'
import { formatStorage, jvmOptions, loggingOptions } from '../apache-kafka/node.ts'
import { type Check, sleep, type Trial } from './trial.ts'

const PATIENCE_MS = 240_000
const SESSION_MS = 9000
const LOGGERS = ['kafka.server.KafkaServer', 'org.apache.zookeeper.server.NIOServerCnxnFactory']

export const disturbances: Check = {
  name: 'disturbances',
  about: "Samsa's commands and add-ons complete or name the cause while Apache Kafka is disturbed",
  async run(trial) {
    const names = trial.settings.get('disturbances')?.split(',') ?? Object.keys(DISTURBANCES)
    for (const mode of (trial.settings.get('modes') ?? 'kraft,zookeeper').split(',')) {
      await trial.part(mode, async (ofMode) => {
        const cluster = await startCluster(ofMode, mode === 'kraft')
        for (const name of names) {
          await ofMode.part(name, async (part) => {
            for (const [cell, outcome] of Object.entries(await runDisturbance(cluster, name))) {
              part.expect(`${cell}: ${outcome}`, isAcceptable(outcome))
            }
          })
        }
      })
    }
  },
}

async function startCluster(trial: Trial, isKraft: boolean): Promise<MatrixCluster> {
  const version = isKraft ? KAFKA_VERSION : '3.9.2'
  const home = trial.directory()
  // The first port is that of the controller or of ZooKeeper.
  const ports = [await stablePort(), await stablePort(), await stablePort()]
  const fileOf = (id: number) => path.join(home, `${id}.properties`)
  const options = [
    ...jvmOptions(version, 400),
    ...loggingOptions(home, LOGGERS),
    '-Dzookeeper.admin.enableServer=false',
  ]
  const programs = new Map<number, Program>()
  const start = (id: number, main = 'kafka.Kafka', ready = /Kafka ?Server .*started/) => {
    const logFile = path.join(home, `${id}.log`)
    const program = startProgram('java', [...options, main, fileOf(id)], { logFile, cwd: home })
    programs.set(id, program)
    trial.after(() => program.kill())
    return program.ready(ready, PATIENCE_MS)
  }
  if (!isKraft) {
    writeFileSync(
      fileOf(0),
      `dataDir=zookeeper\nclientPort=${ports[0]}\nclientPortAddress=127.0.0.1\ntickTime=1000\n`,
    )
    await start(0, 'org.apache.zookeeper.server.ZooKeeperServerMain', /binding to port/)
  }
  for (const id of [1, 2]) {
    writeFileSync(
      fileOf(id),
      [...settingsOf(id, ports, isKraft), `log.dirs=${path.join(home, `data-${id}`)}`].join('\n'),
    )
    if (isKraft)
      await formatStorage({ version, home, properties: fileOf(id) }, 'b3JhY2xlLW9mLXNhbXNhMQ')
    await start(id)
  }
  let expired = Promise.resolve()
  return {
    clock: systemClock(),
    network: tcpNetwork(),
    port: ports[1]!,
    async kill(id) {
      await programs.get(id)!.kill()
      // A broker exits if ZooKeeper still has the session of its predecessor.
      if (!isKraft) expired = sleep(SESSION_MS + 2000)
    },
    start: (id) => expired.then(() => start(id)),
  }
}

function settingsOf(id: number, ports: number[], isKraft: boolean): string[] {
  const [quorum, listener] = [`127.0.0.1:${ports[0]}`, `PLAINTEXT://127.0.0.1:${ports[id]}`]
  const ofMode = isKraft
    ? [
        `node.id=${id}`,
        `process.roles=broker${id === 1 ? ',controller' : ''}`,
        `listeners=${listener}${id === 1 ? `,CONTROLLER://${quorum}` : ''}`,
        `controller.quorum.voters=1@${quorum}`,
        'controller.listener.names=CONTROLLER',
        'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      ]
    : [
        `broker.id=${id}`,
        `listeners=${listener}`,
        `zookeeper.connect=${quorum}`,
        `zookeeper.session.timeout.ms=${SESSION_MS}`,
        'authorizer.class.name=kafka.security.authorizer.AclAuthorizer',
      ]
  return [...MATRIX_SETTINGS, ...ofMode, 'log.cleaner.dedupe.buffer.size=2097152']
}
