// The scenarios of main.ts, one for each folder in projects/. They run beside the private engine.
import assert from 'node:assert/strict'
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { SYSTEM_PROGRAMS } from '../../../src/cli/compose/image-paths.ts'
import type { Report } from '../../../src/cli/compose/report.ts'
import { runProgram } from '../../support/program.ts'
import { privateEngine } from '../container-engine/beside-engine.ts'

const SCENARIOS: Readonly<Record<string, () => Promise<void>>> = {
  'old-volume': oldVolume,
  zookeeper: zooKeeper,
  redpanda,
  'old-scripts': oldScripts,
  'declared-volume': declaredVolume,
  'several-files': severalFiles,
}
const WAIT = ['--wait', '--wait-timeout', '180']

assert.equal(privateEngine(), 'docker')
const [samsa = '', base = '', ...wanted] = process.argv.slice(2)
docker('import', base, 'node:26-bookworm-slim')
const names = wanted.length > 0 ? wanted : Object.keys(SCENARIOS)
for (const name of names) {
  const scenario = SCENARIOS[name] ?? assert.fail(`Unknown scenario ${name}`)
  const folder = path.join(tmpdir(), name)
  cpSync(path.join(import.meta.dirname, 'projects', name), folder, { recursive: true })
  process.chdir(folder)
  try {
    await scenario()
  } catch (error) {
    process.stderr.write(docker('compose', '-p', name, 'logs', '--tail', '30'))
    throw error
  }
  docker('compose', '-p', name, 'down', '--timeout', '0')
  process.stdout.write(`${name}: passed\n`)
}
process.stdout.write(`${names.length} passed, 0 failed\n`)

async function oldVolume(): Promise<void> {
  // The engine cannot pull, so Samsa's image also stands in for the old broker.
  const { file } = apply()
  docker('compose', 'build')
  docker('tag', docker('compose', 'config', '--images').trim(), 'bitnami/kafka:3.7')
  rmSync(file)
  docker('compose', 'up', ...WAIT)
  produce('localhost:9094', 'old')
  docker('compose', 'stop')
  const before = volumeDigest('old-volume_kafka')
  const containers = docker('ps', '--all', '--quiet')

  const report = apply()
  assert.match(warningsOf(report), /^Compose does not read the override if .*$/)
  assert.equal(docker('ps', '--all', '--quiet'), containers)
  run(...report.commands.start, ...WAIT)
  produce('localhost:9094', 'new')
  await assertConsoles(report)
  assert.match(run(...report.commands.logs), /like +Apache Kafka 3\.7/)
  const text = readFileSync(file, 'utf8')
  assert.deepEqual(apply(), report)
  assert.equal(readFileSync(file, 'utf8'), text)

  docker('compose', 'down')
  docker('compose', 'up', ...WAIT)
  assertRecords('localhost:9094', 'kafka:9092', 'new')
  docker('compose', 'down', '--volumes')
  assert.equal(volumeDigest('old-volume_kafka'), before)

  docker('compose', 'up', '--detach')
  rmSync(file)
  run(...report.commands.undo, ...WAIT)
  assertRecords('localhost:9094', 'kafka:9092', 'old')
}

async function zooKeeper(): Promise<void> {
  const report = apply()
  assert.deepEqual(report.clusters, [['kafka_a', 'kafka_b', 'kafka_c']])
  run(...report.commands.start, ...WAIT)
  produce('localhost:19091', 'replicated')
  assert.match(run('kcat', '-b', 'localhost:19092', '-L', '-t', 'orders'), /isrs: \d+,\d+,\d+/)
  await assertConsoles(report)
  await assertHttpServers(8081, 8082)
  docker('compose', 'down')
  docker('compose', 'up', ...WAIT)
  assertRecords('localhost:19093', 'kafka_b:9092', 'replicated')
}

async function redpanda(): Promise<void> {
  const report = apply()
  assert.deepEqual(report.kept, ['setup'])
  assert.match(report.warnings.at(-1)!.message, /'rpk cluster config' may fail/)
  run(...report.commands.start, ...WAIT)
  produce('localhost:19092', 'panda')
  assert.match(run('kcat', '-b', 'localhost:19092', '-L'), /2 brokers/)
  assertRecords('localhost:29092', 'first:9092', 'panda')
  await assertConsoles(report)
  await assertHttpServers(18_081, 18_082)
}

async function oldScripts(): Promise<void> {
  const report = apply()
  assert.match(warningsOf(report), /ignored KAFKA_AUTHORIZER_CLASS_NAME, KAFKA_MIN_INSYNC_REPLICAS/)
  assert.doesNotMatch(warningsOf(report), /may fail|not start/)
  run(...report.commands.start, ...WAIT)
  produce('localhost:19091', 'grouped')
  const group = ['-G', 'readers', '-X', 'auto.offset.reset=earliest', '-e', '-q', 'orders']
  assert.equal(run('timeout', '60', 'kcat', '-b', 'localhost:19091', ...group), 'grouped\n')
  await assertHttpServers(8081, 8082)
  docker('compose', 'exec', 'first', 'test', '-e', '/tmp/hook')
  const lookUp = 'for name; do type -P "$name" >/dev/null || echo "$name"; done'
  assert.equal(docker('compose', 'exec', 'first', 'sh', '-c', lookUp, 'sh', ...SYSTEM_PROGRAMS), '')
}

async function declaredVolume(): Promise<void> {
  const report = apply()
  run(...report.commands.start, ...WAIT)
  const { commands, file } = apply('-p', 'other')
  run(...commands.start, ...WAIT)
  docker('compose', '-p', 'other', 'down', '--timeout', '0')

  const image = docker('compose', 'config', '--images').trim()
  const input = `FROM ${image}\nVOLUME /var/lib/kafka/data\nCMD ["sleep", "infinity"]\n`
  runProgram('docker', ['build', '--tag', 'confluentinc/cp-kafka:7.9.0', '-'], { input })
  rmSync(file)
  run(...report.commands.undo)
  assert.equal(docker('compose', 'exec', 'kafka', 'ls', '/var/lib/kafka/data'), '')
}

async function severalFiles(): Promise<void> {
  writeFileSync('.env', 'COMPOSE_FILE=stack/base.yaml:stack/local.yaml\nTOKEN=hunter2\nPORT=9095\n')
  const report = apply('--profile', 'events')
  assert.doesNotMatch(readFileSync(report.file, 'utf8') + JSON.stringify(report), /hunter2/)
  run(...report.commands.start, ...WAIT)
  produce('localhost:9095', 'merged')
  assertRecords('localhost:9095', 'kafka:9092', 'merged')
  const headers = { authorization: 'Bearer hunter2' }
  assert.equal((await request(report.replaced[0]!.consoleUrl!, { headers })).status, 200)
}

function apply(...options: readonly string[]): Report {
  const program = path.join(samsa, 'bin', 'samsa')
  return JSON.parse(run(process.execPath, program, 'compose', '--json', ...options)) as Report
}

function warningsOf({ warnings }: Report): string {
  return warnings.map(({ message }) => message).join('\n')
}

function produce(address: string, value: string): void {
  runProgram('kcat', ['-b', address, '-P', '-t', 'orders'], { input: `${value}\n` })
}

/** Reads the topic from the host, and from a container on the project's network. */
function assertRecords(fromHost: string, fromNetwork: string, value: string): void {
  const read = ['-C', '-t', 'orders', '-e', '-q', '-b']
  const network = `--network=${path.basename(process.cwd())}_default`
  assert.equal(run('kcat', ...read, fromHost), `${value}\n`)
  assert.equal(docker('run', '--rm', network, 'kcat:1', ...read, fromNetwork), `${value}\n`)
}

async function assertConsoles({ replaced }: Report): Promise<void> {
  for (const { service, consoleUrl } of replaced.filter(({ role }) => role === 'broker')) {
    const { port } = new URL(consoleUrl!)
    const published = docker('port', docker('compose', 'ps', '--quiet', service).trim())
    assert.deepEqual(published.match(new RegExp(`\\S+:${port}$`, 'gm')), [`127.0.0.1:${port}`])
    assert.equal((await request(consoleUrl!)).status, 401)
  }
}

async function assertHttpServers(registryPort: number, proxyPort: number): Promise<void> {
  const url = `http://localhost:${registryPort}/subjects/orders-value/versions`
  const headers = { 'content-type': 'application/json' }
  const body = JSON.stringify({ schema: '"string"' })
  assert.match(await (await request(url, { method: 'POST', headers, body })).text(), /"id":1\b/)
  assert.match(await (await request(`http://localhost:${proxyPort}/topics`)).text(), /"orders"/)
}

/** Closes the connection, because the next scenario has another server on the same port. */
function request(url: string, options: RequestInit = {}): Promise<Response> {
  const headers = new Headers(options.headers)
  headers.set('connection', 'close')
  return fetch(url, { ...options, headers })
}

/** Covers the names, contents, owners, modes and modification times of all files. */
function volumeDigest(name: string): string {
  const folder = docker('volume', 'inspect', '--format', '{{.Mountpoint}}', name).trim()
  assert.match(readFileSync(path.join(folder, 'data', 'meta.properties'), 'utf8'), /cluster\.id/)
  return run('bash', '-o', 'pipefail', '-c', 'tar --sort=name -C "$0" -c . | sha256sum', folder)
}

function docker(...words: readonly string[]): string {
  return run('docker', ...words)
}

function run(...[program, ...words]: readonly string[]): string {
  return runProgram(program!, words)
}
