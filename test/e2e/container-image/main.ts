// `npx tsx test/e2e/container-image/main.ts [NAME...]` builds docker/Dockerfile, runs it on Podman
// and Docker Engine, and tests the image as a replacement for other Kafka images. It starts the
// broker service of typical Compose files and replays the steps of the Testcontainers modules. kcat
// connects to each broker from the host and from another container. Requires root, buildah,
// debootstrap, iproute2, kcat, micromamba and python3-yaml.
import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { ENGINES, runBesideEngine } from '../container-engine/beside-engine.ts'
import { pythonOf } from '../real-clients/matrix/clients/python.ts'
import { type Service, readCompose } from './compose.ts'
import { type Container, startContainer } from './container.ts'
import { buildImage, IMAGE } from './image.ts'
import { Networks } from './networks.ts'
import { type Engine, HEALTHY_WITHOUT_NODE, SCENARIOS } from './scenarios.ts'
import { MODULES } from './testcontainers.ts'

/** The port on which other containers reach `broker`, by Compose file (default: 9092). */
const INSIDE: Readonly<Record<string, number>> = {
  'host-and-container': 19_092,
  kraft: 19_092,
  'schema-registry': 29_092,
  'schema-registry-sasl': 29_092,
  'apache-ssl': 19_093,
  'confluent-sasl-ssl': 19_093,
}
/** Client properties for brokers that require TLS or SASL. No trusted CA signed the certificate. */
const TLS = ['enable.ssl.certificate.verification=false']
const USER = ['sasl.username=client', 'sasl.password=client-secret']
const LOGINS: Readonly<Record<string, readonly string[]>> = {
  'apache-ssl': ['security.protocol=SSL', ...TLS],
  'bitnami-sasl': [...options('SASL_PLAINTEXT', 'PLAIN'), ...USER],
  'bitnami-tls': [...options('SASL_SSL', 'SCRAM-SHA-512'), ...TLS, ...USER],
  'confluent-sasl-ssl': [...options('SASL_SSL', 'PLAIN'), ...TLS, ...USER],
  'confluent-scram': [...options('SASL_PLAINTEXT', 'SCRAM-SHA-512'), ...USER],
  'schema-registry-sasl': [...options('SASL_PLAINTEXT', 'PLAIN'), ...USER],
  'testcontainers-scram': [...options('SASL_SSL', 'SCRAM-SHA-512'), ...TLS, ...USER],
  'testcontainers-scram-zookeeper': [...options('SASL_SSL', 'SCRAM-SHA-512'), ...TLS, ...USER],
}
/** Returns the command that Bitnami's README tells users to run inside the container. */
const toolOf = (role: string): string =>
  `kafka-console-${role}.sh --${role}.config /opt/bitnami/kafka/config/${role}.properties ` +
  '--bootstrap-server broker:9092 --topic inside'
const README = `echo hello | ${toolOf('producer')} && ${toolOf('consumer')} --from-beginning --max-messages 1 | grep -x hello`
const TYPED: Readonly<Record<string, string>> = { bitnami: README, 'bitnami-sasl': README }
const READY = /Transitioning from RECOVERY to RUNNING/

/** The names of the checks to run (default: all). */
const wanted = process.argv.slice(2)
const isWanted = (name: string): boolean => wanted.length === 0 || wanted.includes(name)
const image = buildImage()
const networks = new Networks()
let running: Container | undefined
let registry: Container | undefined
const ofScenarios: Container[] = []
const engine: Engine = {
  image,
  scratch: mkdtempSync(path.join(tmpdir(), 'samsa-volumes-')),
  start(service) {
    const defaults = { environment: {}, ports: [], healthcheck: undefined }
    ofScenarios.push(startContainer(image, networks, { ...defaults, ...service }))
    return ofScenarios.at(-1)!
  },
}
process.on('exit', () => {
  for (const container of ofScenarios) void container.kill()
  rmSync(engine.scratch, { recursive: true, force: true })
  void running?.kill()
  void registry?.kill()
  networks.remove()
  image.remove()
})
const NOTICES = 'usr/local/lib/node_modules/samsa/dist/THIRD-PARTY-NOTICES.txt'
assert.ok(existsSync(path.join(image.root, NOTICES)), 'the image has no third-party notices')

const folder = path.join(import.meta.dirname, 'compose')
let passed = 0
for (const file of readdirSync(folder).filter((each) => each.endsWith('.yml'))) {
  const name = path.basename(file, '.yml')
  if (!isWanted(name)) continue
  const serviceOf = (service: string): Service => readCompose(path.join(folder, file), service)
  const beside = name.startsWith('schema-registry') ? serviceOf('schema-registry') : undefined
  await check(name, serviceOf('broker'), INSIDE[name] ?? 9092, beside)
}
for (const { name, service, start, ready, afterwards, inside = 9092 } of MODULES) {
  if (!isWanted(name)) continue
  running = startContainer(image, networks, service)
  await running.write(start.file, start.text)
  await running.line(ready)
  if (afterwards !== undefined) await running.run(afterwards)
  await reached(name, service, inside)
  await running.kill()
  done(name)
}
for (const [name, scenario] of Object.entries(SCENARIOS)) {
  if (!isWanted(name)) continue
  await scenario(engine)
  ofScenarios.length = 0
  done(name, 'passed')
}
for (const name of ENGINES.filter(isWanted)) {
  const archive = path.join(engine.scratch, 'samsa.tar')
  if (!existsSync(archive)) image.save(archive)
  const checks = [process.execPath, '--import=tsx', 'test/e2e/container-image/on-engine.ts']
  const settings = { engine: name, images: [], keep: [engine.scratch] }
  assert.equal(runBesideEngine([...checks, archive, IMAGE], settings), 0, `failed on ${name}`)
  done(name, 'passed')
}
process.stdout.write(`${passed} passed, 0 failed\n`)

async function check(
  name: string,
  service: Service,
  inside: number,
  beside?: Service,
): Promise<void> {
  // Start the registry before the broker, since `depends_on` does not wait for readiness either.
  registry = beside && startContainer(image, networks, beside, 'client')
  running = startContainer(image, networks, service)
  await running.line(READY)
  await reached(name, service, inside)
  if (service.healthcheck !== undefined) await running.run(service.healthcheck)
  const usesTls = LOGINS[name]?.includes(TLS[0]!)
  await running.run(usesTls ? 'samsa-health && samsa-health' : HEALTHY_WITHOUT_NODE)
  if (beside !== undefined) await servesSchemas(name, beside)
  if (name in TYPED) await running.run(TYPED[name]!)
  assert.equal(await running.stop(), 0, `${name} did not stop cleanly`)
  done(name)
}

/**
 * Registers a schema from the host, restarts the registry, and then fetches the schema from the
 * broker's network namespace.
 */
async function servesSchemas(name: string, service: Service): Promise<void> {
  const { host, container } = service.ports[0]!
  const curl = ['curl', '-sS', ...(name in LOGINS ? ['-u', 'client:client-secret'] : [])]
  await registry!.line(/Server started, listening for requests/)
  for (const line of [service.healthcheck!, 'samsa-health']) await registry!.run(line)
  const stop = await networks.publish(service.ports, 'client')
  const url = `http://localhost:${host}/subjects/a-value/versions`
  const body = JSON.stringify({ schema: '"string"' })
  assert.match(await networks.run('host', [...curl, '-d', body, url]), /"id":1,/)
  if (name in LOGINS)
    assert.match(await networks.run('host', ['curl', '-sS', url]), /"error_code":401/)
  stop()
  assert.equal(await registry!.stop(), 0, `the registry of ${name} did not stop cleanly`)
  registry = startContainer(image, networks, service, 'client')
  await registry.line(/Server started, listening for requests/)
  const inside = `http://schema-registry:${container}/schemas/ids/1/schema`
  assert.equal(await networks.run('broker', [...curl, inside]), '"string"')
  await registry.stop()
  registry = undefined
}

/** Checks that a record produced on the host is consumed in another container, and vice versa. */
async function reached(name: string, { ports }: Service, inside: number): Promise<void> {
  const stop = await networks.publish(ports)
  const host = `localhost:${ports[0]!.host}`
  const sides = [
    ['host', host],
    ['client', `broker:${inside}`],
  ] as const
  for (const [i, [side, address]] of sides.entries()) {
    const [other, otherAddress] = sides[1 - i]!
    const topic = `from-${side}`
    const client = clientOf(LOGINS[name] ?? [])
    await networks.run(side, client.write(address, topic), `${name}\n`)
    const read = await networks.run(other, client.read(otherAddress, topic))
    assert.equal(read, `${name}\n`)
  }
  stop()
}

function options(protocol: string, mechanism: string): string[] {
  return [`security.protocol=${protocol}`, `sasl.mechanism=${mechanism}`]
}

interface Client {
  write(address: string, topic: string): readonly string[]
  read(address: string, topic: string): readonly string[]
}

/**
 * Returns kcat commands, or records.py commands for SCRAM. Debian's kcat cannot authenticate with
 * SCRAM, because it replies with a different nonce than the one it received.
 */
function clientOf(login: readonly string[]): Client {
  if (!login.some((property) => property.includes('SCRAM'))) {
    const words = login.flatMap((property) => ['-X', property])
    return {
      write: (address, topic) => ['kcat', '-b', address, ...words, '-P', '-t', topic],
      read: (address, topic) => ['kcat', '-b', address, ...words, '-C', '-t', topic, '-e', '-q'],
    }
  }
  const python = pythonOf('confluent-kafka')
  const script = path.join(import.meta.dirname, 'records.py')
  const run = (action: string, address: string, topic: string): readonly string[] => [
    python,
    '-B',
    script,
    action,
    topic,
    `bootstrap.servers=${address}`,
    ...login,
  ]
  return {
    write: (address, topic) => run('write', address, topic),
    read: (address, topic) => run('read', address, topic),
  }
}

function done(name: string, result = 'reached from its host and from another container'): void {
  running = undefined
  image.reset()
  passed++
  process.stdout.write(`${name}: ${result}\n`)
}
