// Checks that need more than a single start of one broker: volumes that outlive their container,
// clusters, and containers in other roles.
import assert from 'node:assert/strict'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmdirSync,
  writeFileSync,
} from 'node:fs'
import path from 'node:path'
import { runProgram } from '../../support/program.ts'
import type { Service } from './compose.ts'
import type { Container } from './container.ts'
import type { Image } from './image.ts'

export interface Engine {
  readonly image: Image
  /** A host folder in which volumes are created. */
  readonly scratch: string
  start(service: Partial<Service>): Container
}

const READY = /Transitioning from RECOVERY to RUNNING/
const RELEASED_DATA = path.resolve(import.meta.dirname, '../../release/5f1cce0/clean')
const WRITE = 'echo kept | samsa produce survivor'
const READ = 'samsa consume survivor --from-beginning | grep -x kept'
/** The second check passes only if it starts no Node.js. */
export const HEALTHY_WITHOUT_NODE = 'samsa-health && NODE_OPTIONS=--invalid samsa-health'

export const SCENARIOS: Readonly<Record<string, (engine: Engine) => Promise<void>>> = {
  async 'new-volumes'(engine) {
    const mountPoints = ['/bitnami', '/bitnami/kafka', '/bitnami/kafka/data', '/var/lib/kafka']
    for (const to of [...mountPoints, '/tmp/kraft-combined-logs', '/kafka', '/kafka/data']) {
      const binds = [namedVolume(engine, to)]
      for (const command of [WRITE, READ]) await runAndRemove(engine, { binds }, command)
    }
  },

  async 'mount-point-as-log-dir'(engine) {
    for (const to of ['/kafka', '/var/lib/kafka']) {
      const service = { binds: [namedVolume(engine, to)], environment: { KAFKA_LOG_DIRS: to } }
      for (const command of [WRITE, READ]) await runAndRemove(engine, service, command)
    }
  },

  async 'setup-jobs'(engine) {
    const jobs = [
      ...['./opt/kafka/bin', './bin', '/kafka/bin'].map(
        (folder) => `${folder}/kafka-topics.sh --list --bootstrap-server localhost:9092`,
      ),
      'cub zk-ready zookeeper:2181 1',
      `curl -f --retry 5 --retry-connrefused -H 'Content-Type: application/json' ` +
        String.raw`-d '{"schema":"\"int\""}' localhost:8081/subjects/a/versions`,
    ]
    const command = ['start', '--schema-registry-port', '8081']
    await runAndRemove(engine, { command }, jobs.join(' && '))
  },

  async 'volume-with-config'(engine) {
    const volume = namedVolume(engine, '/bitnami/kafka')
    mkdirSync(path.join(volume.from, 'config'))
    const settings = 'listeners=PLAINTEXT://:9192\n'
    writeFileSync(path.join(volume.from, 'config', 'server.properties'), settings)
    await runAndRemove(engine, { binds: [volume] }, 'samsa-health | grep :9192')
    assert.ok(existsSync(path.join(volume.from, 'data', 'meta.properties')))
  },

  async seed(engine) {
    const seed = { from: mkdtempSync(path.join(engine.scratch, 'seed-')), to: '/seed' }
    writeFileSync(
      path.join(seed.from, 'seed.yaml'),
      'topics:\n  orders:\n    records: orders.jsonl\n',
    )
    writeFileSync(path.join(seed.from, 'orders.jsonl'), '{"value":"tea"}\n')
    runProgram('chmod', ['-R', 'a+rX', seed.from])
    const service = {
      binds: [seed, namedVolume(engine, '/bitnami/kafka')],
      environment: { KAFKA_CREATE_TOPICS: 'payments:2:1' },
    }
    const check =
      'test "$(samsa consume orders --from-beginning)" = tea && samsa topics list | grep payments'
    // The second start must not duplicate the record.
    for (let start = 0; start < 2; start++) await runAndRemove(engine, service, check)
    // All containers share the image's root, so later ones would treat the mount point as a seed.
    rmdirSync(path.join(engine.image.root, 'seed'))
  },

  async 'released-data'(engine) {
    const metaProperties = readFileSync(path.join(RELEASED_DATA, 'meta.properties'), 'utf8')
    const clusterId = /^cluster\.id=(.+)$/m.exec(metaProperties)![1]!
    const check = `kafka-cluster cluster-id --bootstrap-server localhost:9092 | grep -F -e ${clusterId}`
    for (const to of ['/bitnami/kafka', '/data']) {
      const volume = { from: mkdtempSync(path.join(engine.scratch, 'released-')), to }
      cpSync(RELEASED_DATA, volume.from, { recursive: true })
      runProgram('chown', ['-R', '1000:1000', volume.from])
      const binds = to === '/data' ? [volume, namedVolume(engine, '/bitnami')] : [volume]
      await runAndRemove(engine, { binds }, `${check} && samsa topics list | grep .`)
    }
  },

  /**
   * Three brokers from a ZooKeeper-based Compose file form one cluster after they are restarted
   * with the environment variables that they print.
   */
  async 'zookeeper-cluster'(engine) {
    const startNode = (id: number, more = {}): Container =>
      engine.start({
        environment: {
          KAFKA_BROKER_ID: String(id),
          KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
          KAFKA_ADVERTISED_LISTENERS: `INSIDE://broker:1909${id},HOST://localhost:909${id}`,
          KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'INSIDE:PLAINTEXT,HOST:PLAINTEXT',
          KAFKA_INTER_BROKER_LISTENER_NAME: 'INSIDE',
          KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '3',
          ...more,
        },
        binds: [namedVolume(engine, '/var/lib/kafka/data')],
      })
    const advice: Record<string, string>[] = []
    for (const id of [1, 2, 3]) {
      const alone = startNode(id)
      const [text] = await alone.line(/Cannot start: .*only broker/s)
      const lines = text.replaceAll(/HOST\d/g, 'broker').matchAll(/^ {2,}(KAFKA_\w+)=(.*)/gm)
      advice.push(Object.fromEntries(Array.from(lines, ([, name, value]) => [name!, value!])))
      assert.equal(await alone.ended, 2)
    }
    const nodes = advice.map((variables, i) => startNode(i + 1, variables))
    await nodes[0]!.run('cub kafka-ready -b broker:19091 3 50')
    await nodes[1]!.run('samsa topics create shared --replication-factor 3 -b broker:19092')
    await Promise.all(nodes.map((node) => node.kill()))
  },

  async 'controller-only'(engine) {
    const environment = {
      KAFKA_NODE_ID: '1',
      KAFKA_PROCESS_ROLES: 'controller',
      KAFKA_LISTENERS: 'CONTROLLER://:9093',
      KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
      KAFKA_CONTROLLER_QUORUM_VOTERS: '1@broker:9093',
    }
    await runAndRemove(engine, { environment }, HEALTHY_WITHOUT_NODE)
  },

  async 'rest-proxy'(engine) {
    const proxy = engine.start({ environment: { KAFKA_REST_BOOTSTRAP_SERVERS: 'broker:9092' } })
    await proxy.line(/Waiting for the cluster/)
    await assert.rejects(proxy.run('samsa-health'))
    const broker = engine.start({})
    await proxy.line(/Server started, listening for requests/)
    await proxy.run('samsa-health && cub kr-ready localhost 8082 5')
    await broker.stop()
    await proxy.run('samsa-health')
    assert.equal(await proxy.stop(), 0)
  },

  async 'health-checks'(engine) {
    const environment = {
      KAFKA_CFG_LISTENERS: 'SASL_PLAINTEXT://:9092',
      KAFKA_CFG_INTER_BROKER_LISTENER_NAME: 'SASL_PLAINTEXT',
      KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL: 'PLAIN',
      KAFKA_CLIENT_USERS: 'client',
      KAFKA_CLIENT_PASSWORDS: 'client-secret',
    }
    const config = '/opt/bitnami/kafka/config/producer.properties'
    const checks = [
      `/usr/bin/kafka-topics --list --bootstrap-server broker:9092 --command-config ${config}`,
      'nc -z -w 2 broker 9092',
      '! nc -z -w 2 broker 9099',
      `cub kafka-ready -c ${config} -b broker:9092 1 10`,
      `! cub kafka-ready -c ${config} 2 1`,
    ]
    await runAndRemove(engine, { environment }, checks.join(' && '))
  },

  async 'init-scripts'(engine) {
    const scripts = { from: path.join(engine.scratch, 'init'), to: '/docker-entrypoint-initdb.d' }
    mkdirSync(scripts.from)
    const create = 'kafka-topics.sh --bootstrap-server localhost:9092 --create --topic seeded'
    const text = `#!/bin/bash\necho ran >>/bitnami/runs\n${create} &\n`
    writeFileSync(path.join(scripts.from, 'topics.sh'), text, { mode: 0o755 })
    const binds = [scripts, namedVolume(engine, '/bitnami')]
    const check = 'until samsa topics list | grep -x seeded; do sleep 0.2; done'
    for (let start = 0; start < 2; start++) await runAndRemove(engine, { binds }, check)
    assert.equal(readFileSync(path.join(binds[1]!.from, 'runs'), 'utf8'), 'ran\n')
  },
}

/** Like an engine, fills a new volume with what the image has at its mount point. */
function namedVolume({ image, scratch }: Engine, to: string): { from: string; to: string } {
  const from = mkdtempSync(path.join(scratch, 'volume-'))
  runProgram('cp', ['-a', `${image.root}${to}/.`, from])
  return { from, to }
}

/** Starts a broker, runs `command` in its container, and removes the container with its /data. */
async function runAndRemove(
  engine: Engine,
  service: Partial<Service>,
  command: string,
): Promise<void> {
  const container = engine.start(service)
  await container.line(READY)
  await container.run(command)
  assert.equal(await container.stop(), 0)
  engine.image.reset()
}
