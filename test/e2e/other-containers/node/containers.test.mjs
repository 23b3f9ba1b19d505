// Tests that use Testcontainers for Node.js with Kafka and other containers in one network.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { KafkaContainer } from '@testcontainers/kafka'
import { GenericContainer, getContainerRuntimeClient, Network } from 'testcontainers'

const IMAGE = 'confluentinc/cp-kafka:7.9.0'
const { dockerode } = (await getContainerRuntimeClient()).container
const network = await new Network().start()
const start = (container, alias) => container.withNetwork(network).withNetworkAliases(alias).start()
const idle = (image) => new GenericContainer(image).withEntrypoint(['sleep']).withCommand(['900'])
const kafka = await start(new KafkaContainer(IMAGE).withKraft(), 'kafka')
const kcat = await start(idle('edenhill/kcat:1.7.1'), 'kcat')

await test('runs Redis beside Kafka', async () => {
  const redis = await start(new GenericContainer('redis:7').withExposedPorts(6379), 'redis')
  assert.equal(await shell(redis, 'redis-cli ping'), 'PONG\n')
  const listed = (await dockerode.listContainers()).map(({ Id }) => Id)
  assert.ok(listed.includes(redis.getId()) && listed.includes(kafka.getId()))
  await redis.stop()
})

await test('reaches Kafka by its alias and its address, also after a pause', async () => {
  await sendAndReceive('-b kafka:9092 -t first')
  await dockerode.getContainer(kafka.getId()).pause()
  assert.equal((await kcat.exec('kcat -b kafka:9092 -L -m 1')).exitCode, 1)
  await dockerode.getContainer(kafka.getId()).unpause()
  await sendAndReceive(`-b ${kafka.getIpAddress(network.getName())}:9092 -t second`)
})

await test('reaches a broker without advertised listeners that joins after its start', async () => {
  const plain = await new GenericContainer('apache/kafka:4.1.0').withExposedPorts(9092).start()
  const joining = { Container: plain.getId(), EndpointConfig: { Aliases: ['late'] } }
  await dockerode.getNetwork(network.getId()).connect(joining)
  await sendAndReceive('-b late:9092 -t orders')
  await dockerode.getNetwork(network.getId()).disconnect({ Container: plain.getId() })
  assert.equal((await kcat.exec('kcat -b late:9092 -L -m 1')).exitCode, 1)
  await plain.stop()
})

await test('reaches a TLS listener', async () => {
  const openssl = (words) => execFileSync('openssl', words.split(' '), { stdio: 'pipe' })
  openssl('req -x509 -newkey rsa:2048 -nodes -subj /CN=secure -keyout key.pem -out ca.pem')
  const content = openssl('pkcs12 -export -inkey key.pem -in ca.pem -passout pass:store')
  const container = new GenericContainer('apache/kafka:4.1.0')
    .withCopyContentToContainer([{ content, target: '/store.p12' }])
    .withEnvironment({
      KAFKA_LISTENERS: 'PLAINTEXT://:9092,SSL://:9096',
      KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://secure:9092,SSL://secure:9096',
      KAFKA_SSL_KEYSTORE_LOCATION: '/store.p12',
      KAFKA_SSL_KEYSTORE_PASSWORD: 'store',
      KAFKA_SSL_KEYSTORE_TYPE: 'PKCS12',
    })
  await start(container, 'secure')
  await kcat.copyContentToContainer([{ content: readFileSync('ca.pem'), target: '/ca.pem' }])
  await sendAndReceive(
    '-b secure:9096 -t orders -X security.protocol=ssl -X ssl.ca.location=/ca.pem',
  )
})

await test('reaches the schema registry by its alias', async () => {
  await start(new GenericContainer('confluentinc/cp-schema-registry:7.9.0'), 'registry.shop')
  const client = await start(idle('node:26-alpine'), 'client')
  const script =
    "fetch('http://registry.shop:8081/subjects').then((r) => r.text()).then(console.log)"
  assert.equal(await shell(client, `node -e "${script}"`), '[]\n')
})

await test('passes standard input to a real container', async () => {
  const options = { Cmd: ['grep', '-c', 'line'], AttachStdin: true, AttachStdout: true }
  const exec = await dockerode.getContainer(kcat.getId()).exec(options)
  const stream = await exec.start({ hijack: true, stdin: true })
  stream.end('line\n'.repeat(100_000))
  assert.match(await text(stream), /100000\n/)
})

await test("rejects Compose's requests for Kafka", async () => {
  const filters = { label: ['com.docker.compose.project=shop'] }
  await assert.rejects(dockerode.listContainers({ filters }), /in a Compose project/)
  const Labels = { 'com.docker.compose.project': 'shop' }
  await assert.rejects(dockerode.createContainer({ Image: IMAGE, Labels }), /in a Compose project/)
})

async function sendAndReceive(options) {
  const script = `echo hello | kcat ${options} -m 60 -P && kcat ${options} -m 60 -C -e -q`
  assert.equal(await shell(kcat, script), 'hello\n')
}

async function shell(container, script) {
  const { exitCode, stdout, output } = await container.exec(['sh', '-c', script])
  assert.equal(exitCode, 0, output)
  return stdout
}
