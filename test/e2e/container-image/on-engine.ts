// Checks what only a real engine shows: published ports, networks, users, signals to PID 1 and
// health checks. main.ts runs this file beside each private engine, with the image's archive.
import assert from 'node:assert/strict'
import { programOutput, runProgram } from '../../support/program.ts'
import { until } from '../../support/until.ts'
import { privateEngine } from '../container-engine/beside-engine.ts'

const name = privateEngine()
const [archive, image] = process.argv.slice(2) as [string, string]
const engine = (...words: string[]) => runProgram(name, words, { timeoutMs: 300_000 }).trim()
const start = (...words: string[]) => engine('run', '--detach', '--pull=never', ...words)
const stateOf = (id: string) => JSON.parse(engine('inspect', id))[0].State
const healthy = (id: string) =>
  until('a healthy container', 120_000, () => stateOf(id).Health.Status === 'healthy')
const logsOf = (id: string) => programOutput('sh', ['-c', '"$0" logs "$1" 2>&1', name, id])
const passed = (what: string) => process.stdout.write(`${name}: ${what}\n`)

function stop(id: string): number {
  engine('stop', '-t', '60', id)
  return stateOf(id).ExitCode
}

engine('load', '--quiet', '--input', archive)
for (const network of ['front', 'back']) engine('network', 'create', network)
const published = '--publish=127.0.0.1:9092:9092'
const broker = engine('create', '--pull=never', '--name=kafka', '--network=front', published, image)
engine('network', 'connect', 'back', broker)
engine('start', broker)
await healthy(broker)
const kcat = ['-b', '127.0.0.1:9092', '-m', '60']
assert.match(await programOutput('kcat', [...kcat, '-L']), / at localhost:9092/)
await programOutput('kcat', [...kcat, '-P', '-t', 'orders'], { input: 'tea\n' })
passed('a broker on two networks advertises localhost to the host')

assert.match(engine('exec', broker, 'samsa', 'config'), /The native module is in use/)
passed('the image has the native module')

const stalled = `pid=$(cut -d- -f1 /dev/shm/samsa-health-*); kill -STOP $pid; timeout 3 samsa-health`
assert.equal(engine('exec', broker, 'sh', '-c', `${stalled}; echo $?; kill -CONT $pid`), '124')
passed('a broker that has stalled fails its health check')

const tools = start(image, 'sleep', 'infinity')
const late = start(image, 'sh', '-c', 'sleep 900 && /etc/confluent/docker/run')
await healthy(tools)
assert.throws(() => engine('exec', late, 'samsa-health'), /localhost:9092/)
engine('kill', tools, late)
passed('a container without a broker is healthy, unless it is about to start one')

const client = ['--network=back', image]
const reader = start(
  ...client,
  'consume',
  'orders',
  '-b',
  'kafka:9092',
  '-g',
  'shop',
  '--from-beginning',
  '-f',
)
await healthy(reader)
await until('the record', 120_000, async () => (await logsOf(reader)).includes('tea'))
assert.match(engine('run', '--pull=never', ...client, 'groups', 'list', '-b', 'kafka:9092'), /shop/)
assert.deepEqual([stop(reader), stop(broker)], [0, 0])
passed('a consumer is healthy, and samsa groups lists it')

const stranger = start('--user=1234:1234', image)
assert.notEqual(engine('wait', stranger), '0')
assert.match(await logsOf(stranger), /Change its owner/)
passed('another user gets advice on ownership')

for (let i = 0; i < 3; i++) assert.notEqual(stop(start(image)), 137)
passed('a container that is still starting stops without SIGKILL')

const nodes = ['controller', 'broker', 'broker'].map((role, id) =>
  start(
    `--name=node${id}`,
    '--network=back',
    `--env=NODE_ID=${id}`,
    `--env=NODE_ROLE=${role}`,
    '--env=CLUSTER_ID=MkU3OEVBNTcwNTJENDM2Qg',
    '--env=KAFKA_CONTROLLER_QUORUM_VOTERS=0@node0:9093',
    image,
  ),
)
for (const node of nodes) await healthy(node)
engine('exec', 'node1', 'cub', 'kafka-ready', '2', '60')
const replicated =
  'samsa topics create both --replication-factor 2 && echo tea | samsa produce both'
engine('exec', 'node1', 'sh', '-c', replicated)
assert.equal(engine('exec', 'node2', 'samsa', 'consume', 'both', '--from-beginning'), 'tea')
engine('kill', ...nodes)
passed("nodes with Debezium's variables form a cluster")

if (name === 'docker') {
  const compose = ['compose', '--project-name=example', '--file=docker/compose.yml']
  engine('tag', image, 'example-samsa')
  engine(...compose, 'up', '--no-build', '--wait')
  const [, url, password] = /console +(\S+)\n.*password +(\S+)/.exec(engine(...compose, 'logs'))!
  assert.match(await programOutput('curl', ['-sSf', '-u', `samsa:${password}`, url!]), /<html/)
  engine(...compose, 'down')
  passed('the console of docker/compose.yml opens at the printed address')

  const file = '--file=test/e2e/container-image/cluster.yml'
  const cluster = (...words: string[]) => engine('compose', '--project-name=nodes', file, ...words)
  const exitCodes = () =>
    Object.fromEntries(
      cluster('ps', '--all', '--format={{.Service}} {{.State}}:{{.ExitCode}}')
        .split('\n')
        .map((line) => line.split(' ')),
    )
  const services = cluster('config', '--services').split('\n')
  const allExited = Object.fromEntries(services.map((service) => [service, 'exited:0']))
  // The address of a stopped container drops packets, so the others are left connecting to it.
  for (const first of [[], ['controller'], ['controller', 'broker1', 'broker2']]) {
    cluster('up', '--wait', '--pull=never')
    for (const service of first) cluster('stop', service)
    cluster('stop')
    assert.deepEqual(exitCodes(), allExited, cluster('logs', '--tail=10'))
    cluster('down', '--volumes')
  }
  passed('every node and the registry exit with 0 after docker compose stop')
}
