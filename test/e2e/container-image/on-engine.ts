// Checks what only a real engine shows: published ports, networks, users, signals to PID 1 and
// health checks. main.ts runs this file beside a private Podman, with the image's archive.
import assert from 'node:assert/strict'
import { programOutput, runProgram } from '../../support/program.ts'
import { until } from '../../support/until.ts'

assert.equal(process.env['DOCKER_HOST'], 'unix:///run/podman.sock', 'expected to run in engine.sh')
const [archive, image] = process.argv.slice(2) as [string, string]
const podman = (...words: string[]) => runProgram('podman', words, { timeoutMs: 300_000 }).trim()
const start = (...words: string[]) => podman('run', '--detach', '--pull=never', ...words)
const stateOf = (id: string) => JSON.parse(podman('inspect', id))[0].State
const healthy = (id: string) =>
  until('a healthy container', 120_000, () => stateOf(id).Health.Status === 'healthy')
const logsOf = (id: string) => programOutput('sh', ['-c', 'podman logs "$0" 2>&1', id])
const passed = (what: string) => process.stdout.write(`engine: ${what}\n`)

function stop(id: string): number {
  podman('stop', '--time=60', id)
  return stateOf(id).ExitCode
}

podman('load', '--quiet', '--input', archive)
for (const network of ['front', 'back']) podman('network', 'create', network)
const broker = start(
  '--name=kafka',
  '--network=front',
  '--network=back',
  '--publish=127.0.0.1:9092:9092',
  image,
)
await healthy(broker)
const kcat = ['-b', '127.0.0.1:9092', '-m', '60']
assert.match(await programOutput('kcat', [...kcat, '-L']), / at localhost:9092/)
await programOutput('kcat', [...kcat, '-P', '-t', 'orders'], { input: 'tea\n' })
passed('a broker on two networks advertises localhost to the host')

assert.match(podman('exec', broker, 'ls', '/opt/kafka/dist'), /^linux-\w+\.node$/m)
passed('the image has the native module')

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
assert.match(podman('run', '--pull=never', ...client, 'groups', 'list', '-b', 'kafka:9092'), /shop/)
assert.deepEqual([stop(reader), stop(broker)], [0, 0])
passed('a consumer is healthy, and samsa groups lists it')

const stranger = start('--user=1234:1234', image)
assert.notEqual(podman('wait', stranger), '0')
assert.match(await logsOf(stranger), /Change its owner/)
passed('another user gets advice on ownership')

for (let i = 0; i < 3; i++) assert.notEqual(stop(start(image)), 137)
passed('a container that is still starting stops without SIGKILL')
