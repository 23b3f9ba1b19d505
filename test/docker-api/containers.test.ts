// Tests `samsa run --testcontainers` through the Docker API: the life of a container, its
// configuration, and what Samsa tells the user.
import { once } from 'node:events'
import { connect } from 'node:net'
import { gzipSync } from 'node:zlib'
import crc32 from 'crc-32'
import { Kafka, logLevel, Partitioners } from 'kafkajs'
import { expect, test } from 'vitest'
import { VirtualClock } from '../../base/virtual-clock.ts'
import { until } from '../support/until.ts'
import { demultiplexed, IMAGE, runWithDocker, SCRIPT, withClient } from './docker-client.ts'
import { tar } from './tar.ts'

const TOPICS = 'kafka-topics --bootstrap-server localhost:9093'
const BROKER_CONFIG = 'kafka-configs --bootstrap-server :9093 --describe --broker 1 --all'

const isOpen = (port: number) =>
  new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', () => resolve(socket.destroy() !== undefined))
    socket.on('error', () => resolve(false))
  })

function producerAt(port: number, clientId = 'shop') {
  const settings = { clientId, retry: { initialRetryTime: 1 }, logLevel: logLevel.NOTHING }
  const client = new Kafka({ brokers: [`localhost:${port}`], ...settings })
  return client.producer({ createPartitioner: Partitioners.DefaultPartitioner })
}

test('the broker is ready when the upload of the start script is answered', async () => {
  const { exitCode, notices } = await runWithDocker(async (docker) => {
    const id = (await docker.create()).json.Id
    const port = await docker.start(id)
    const followed = docker.call(`GET /containers/${id}/logs?stdout=1&follow=1`)
    const portCheck = ['/bin/sh', '-c', 'nc -vz -w 1 localhost 9092']
    expect(await docker.exec(id, portCheck)).toMatchObject({ exitCode: 1 })
    const text = `export KAFKA_ADVERTISED_LISTENERS="PLAINTEXT://localhost:${port}"`
    await docker.upload(id, gzipSync(await tar({ name: SCRIPT, text })))
    const { brokers } = await withClient(port, (client) => client.metadata(null))
    expect(brokers).toMatchObject([{ host: 'localhost', port }])
    expect(await docker.exec(id, portCheck)).toMatchObject({ exitCode: 0 })

    await docker.call(`POST /containers/${id}/stop`)
    expect(await isOpen(port)).toBe(false)
    expect(demultiplexed((await followed).bytes).stdout).toMatch('from RECOVERY to RUNNING')
    expect((await docker.call(`GET /containers/${id}/json`)).json.State.Status).toBe('exited')
    await docker.call(`DELETE /containers/${id}`)
    expect((await docker.call(`GET /containers/${id}/json`)).status).toBe(404)
  })
  expect(notices).toBe(`samsa: Replaced ${IMAGE} with a Samsa broker, like Apache Kafka 3.9. `)
  expect(exitCode).toBe(0)
})

test('a container without a start script starts its broker at once', async () => {
  await runWithDocker(async (docker) => {
    const id = (await docker.create({}, { Cmd: null, Env: ['KAFKA_CREATE_TOPICS=a:2:1'] })).json.Id
    const port = await docker.start(id)
    const { brokers, topics } = await withClient(port, (client) => client.metadata(null))
    expect(brokers).toMatchObject([{ port }])
    expect(topics).toMatchObject([{ name: 'a', partitions: [{}, {}] }])
  })
})

/** The command with which Java's modules 1.16.1 to 1.17.6 start ZooKeeper and the broker. */
const INLINE_LAUNCH = [
  '#!/bin/bash',
  "echo 'clientPort=2181' > zookeeper.properties",
  "echo 'dataDir=/var/lib/zookeeper/data' >> zookeeper.properties",
  'zookeeper-server-start zookeeper.properties &',
  "echo '' > /etc/confluent/docker/ensure ",
  '/etc/confluent/docker/run ',
  '',
].join('\n')

test('serves modules that start the broker first and set its address afterwards', async () => {
  await runWithDocker(async (docker) => {
    const created = await docker.create(
      { KAFKA_ADVERTISED_LISTENERS: 'BROKER://localhost:9093' },
      { Cmd: ['sh', '-c', INLINE_LAUNCH] },
    )
    expect(created.json).not.toHaveProperty('message')
    const id = created.json.Id
    const port = await docker.start(id)
    const internal = `BROKER://${id.slice(0, 12)}:9093`
    const altered = await docker.exec(
      id,
      `kafka-configs --alter --bootstrap-server ${internal} --entity-type brokers ` +
        '--entity-name 1 ' +
        `--add-config advertised.listeners=[PLAINTEXT://localhost:${port},${internal}]`,
    )
    expect(altered).toMatchObject({ exitCode: 0 })
    const { brokers } = await withClient(port, (client) => client.metadata(null))
    expect(brokers).toMatchObject([{ host: 'localhost', port }])
  })
})

test('kafka-configs adds both SCRAM mechanisms at once only with --zookeeper', async () => {
  await runWithDocker(async (docker) => {
    const { id } = await docker.kafka()
    const add =
      'kafka-configs --alter --user ann --add-config ' +
      'SCRAM-SHA-256=[password=a],SCRAM-SHA-512=[password=a]'
    const rejected = await docker.exec(id, `${add} --bootstrap-server localhost:9093`)
    expect(rejected.stderr).toContain('DuplicateResourceException')
    const added = await docker.exec(id, `${add} --zookeeper localhost:2181`)
    expect(added).toMatchObject({ exitCode: 0, stderr: '' })
  })
})

test('rejects an inline script that does more or less than start the broker', async () => {
  await runWithDocker(async (docker) => {
    for (const script of [`${INLINE_LAUNCH}kafka-topics --list`, '#!/bin/bash\n']) {
      const { json } = await docker.create({}, { Cmd: ['sh', '-c', script] })
      expect(json.message).toMatch("cannot run the container's command")
    }
  })
})

test('variables configure the broker, and each container has its own topics', async () => {
  await runWithDocker(async (docker) => {
    const first = await docker.kafka({ KAFKA_NUM_PARTITIONS: '4', KAFKA_LOG_DIRS: '/data' })
    const second = await docker.kafka()
    const upgrade = { connection: 'Upgrade', upgrade: 'tcp' }
    const created = await docker.exec(first.id, `${TOPICS} --create --topic orders`, upgrade)
    expect(created).toEqual({ exitCode: 0, stdout: 'Created topic orders.\n', stderr: '' })
    const inShell = ['bash', '-c', `/usr/bin/${TOPICS} --describe --topic 'ord.*'`]
    expect((await docker.exec(first.id, inShell)).stdout).toMatch('PartitionCount: 4')
    expect(await docker.exec(second.id, `${TOPICS} --list`)).toMatchObject({ stdout: '' })
  })
})

test("serves Bitnami's variables, and the tools for groups, ACLs and API versions", async () => {
  await runWithDocker(async (docker) => {
    const Env = [
      'KAFKA_CFG_NODE_ID=0',
      'KAFKA_CFG_PROCESS_ROLES=controller,broker',
      'KAFKA_CFG_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093',
      'KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER',
      'KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@kafka:9093',
      'KAFKA_CFG_AUTHORIZER_CLASS_NAME=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    ]
    const id = (await docker.create({}, { Image: 'bitnami/kafka:3.7', Cmd: null, Env })).json.Id
    await docker.start(id)
    for (const [tool, output] of [
      ['kafka-broker-api-versions.sh', '(id: 0 '],
      ['kafka-acls.sh --add --allow-principal User:a --producer --topic t', 'operation=WRITE'],
      ['kafka-consumer-groups.sh --list --state', 'STATE'],
    ]) {
      const result = await docker.exec(id, `${tool} --bootstrap-server localhost:9092`)
      expect(result).toMatchObject({ exitCode: 0, stdout: expect.stringContaining(output) })
    }
  })
})

test('creates the SCRAM users of the start script, however they are quoted', async () => {
  const users = [
    '--add-scram "SCRAM-SHA-256=[name=alice,password=a]"',
    '--add-scram SCRAM-SHA-256=[name=bob,password=b]',
    "--add-scram 'SCRAM-SHA-512=[name=carol,password=c]'",
  ]
  const variables = {
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP:
      'BROKER:PLAINTEXT,PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    KAFKA_SASL_ENABLED_MECHANISMS: 'SCRAM-SHA-256',
    KAFKA_LISTENER_NAME_PLAINTEXT_SCRAM___SHA___256_SASL_JAAS_CONFIG:
      'org.apache.kafka.common.security.scram.ScramLoginModule required;',
  }
  await runWithDocker(async (docker) => {
    const { id } = await docker.launch(
      variables,
      {},
      `kafka-storage format ${users.join(' ')} -t ID`,
    )
    const describe = 'kafka-configs --bootstrap-server localhost:9093 --describe --user'
    for (const name of ['alice', 'bob', 'carol']) {
      expect(await docker.exec(id, `${describe} ${name}`)).toMatchObject({
        stdout: expect.stringContaining(`SCRAM credential configs for user-principal '${name}'`),
      })
    }
  })
})

test('--like and --set override the tag and the variables', async () => {
  const { notices } = await runWithDocker(
    async (docker) => {
      const { id } = await docker.kafka({ KAFKA_NUM_PARTITIONS: '4' })
      expect((await docker.exec(id, BROKER_CONFIG)).stdout).toMatch(' num.partitions=7 ')
    },
    { flags: ['--like', '4.1', '--set', 'num.partitions=7'] },
  )
  expect(notices).toMatch('like Apache Kafka 4.1.')
})

test('says once that a tag is older than --like supports', async () => {
  const { notices } = await runWithDocker(async (docker) => {
    for (let i = 0; i < 2; i++) await docker.kafka({}, { Image: 'confluentinc/cp-kafka:6.2.1' })
  })
  expect(notices.match(/The image is older, but 3\.6 is the oldest/g)).toHaveLength(1)
})

test('an invalid variable fails the upload, and the container exits', async () => {
  const reason = "Invalid value 'x' for num.partitions (from environment variable"
  const { notices } = await runWithDocker(async (docker) => {
    const { id, port, status, json } = await docker.launch({ KAFKA_NUM_PARTITIONS: 'x' })
    expect([status, json.message]).toEqual([400, expect.stringContaining(reason)])
    const { State } = (await docker.call(`GET /containers/${id}/json`)).json
    expect(State).toMatchObject({ Running: false, ExitCode: 1 })
    expect(await isOpen(port)).toBe(false)
  })
  expect(notices).toMatch(reason)
})

test('serves a schema registry with the release of its tag and the level of its variables', async () => {
  await runWithDocker(async (docker) => {
    const { json } = await docker.call('POST /containers/create', {
      Image: 'confluentinc/cp-schema-registry:7.6.0',
      Env: ['SCHEMA_REGISTRY_SCHEMA_COMPATIBILITY_LEVEL=full'],
      HostConfig: { PortBindings: { '8081/tcp': [{}] } },
    })
    const response = await fetch(`http://localhost:${await docker.start(json.Id)}/config`)
    expect(await response.json()).toMatchObject({ compatibilityLevel: 'FULL' })
    const request = { method: 'POST', body: JSON.stringify({ schema: '"int"' }) }
    const registered = await fetch(new URL('/subjects/a/versions', response.url), request)
    expect(await registered.json(), 'the response of version 7').toEqual({ id: 1 })
  })
})

test('rejects what it cannot serve, and prints the reason', async () => {
  const reasons: string[] = []
  const { notices } = await runWithDocker(async (docker) => {
    const { id } = await docker.kafka()
    const voters = { KAFKA_CONTROLLER_QUORUM_VOTERS: '1@a:9094,2@b:9094' }
    const properties = await tar({ name: 'mnt/shared/config/server.properties' })
    for (const [{ status, json }, expected, reason] of [
      [await docker.call('GET /images/library/postgres:16/json'), 400, 'image library/postgres:16'],
      [await docker.call('POST /images/create?fromImage=redis&tag=7'), 400, 'image redis:7'],
      [await docker.create({}, { Image: 'mongo' }), 400, 'image mongo'],
      [await docker.create({}, { Cmd: ['tail', '-f'] }), 400, 'command (tail ...)'],
      [await docker.launch(voters), 400, 'a cluster of several containers'],
      [await docker.launch({}, {}, `${TOPICS} --list &`), 400, 'it runs kafka-topics'],
      [await docker.upload(id, properties), 400, 'does not read /mnt/shared/config/'],
      [await docker.call(`POST /containers/${id}/kill?signal=STOP`), 501, 'signal STOP'],
      [await docker.call(`POST /containers/${id}/restart`), 501, 'cannot restart'],
      [await docker.call(`GET /containers/${id}/archive`), 501, 'GET /containers/ID/archive'],
    ] as const) {
      expect([status, json.message]).toEqual([expected, expect.stringContaining(reason)])
      reasons.push(reason)
    }
    expect(await docker.exec(id, 'kcat -L')).toMatchObject({ exitCode: 127 })
    const pipe = ['sh', '-c', `echo 'a|secret' | KEY=secret kafka-console-producer --topic a 2>&1`]
    for (let i = 0; i < 2; i++) await docker.exec(id, pipe)
  })
  expect(notices.split('samsa: Did not run this command in a container: ').slice(1)).toEqual([
    'kcat ... ',
    'echo ... | kafka-console-producer ... ',
  ])
  for (const reason of [...reasons, "cannot execute 'kcat'"]) expect(notices).toContain(reason)
})

test("accepts the Java library's cleanup when Ryuk is disabled", async () => {
  await runWithDocker(async (docker) => {
    for (const kind of ['networks', 'volumes', 'images']) {
      expect((await docker.call(`POST /${kind}/prune`)).status).toBe(200)
    }
  })
})

test('warns if no container arrives, and fails under --strict', async () => {
  const { exitCode, notices } = await runWithDocker((docker) => docker.call('GET /_ping'), {
    flags: ['--strict'],
  })
  expect(notices).toMatch(/^samsa: No Kafka container reached Samsa\./)
  expect(exitCode).toBe(1)
})

test('warns about options that do not reach the containers', async () => {
  const noticesWith = async (...flags: string[]) =>
    (await runWithDocker(async () => undefined, { flags })).notices
  expect(await noticesWith('-t', 'a', '--user', 'a:b')).toMatch(
    'Kafka containers ignore --topic, --user.',
  )
  expect(await noticesWith('--topic', 'a', '--env', 'ADDRESS')).not.toMatch('ignore')
})

test('warns if tc.host overrides DOCKER_HOST', async () => {
  const noticesWith = async (text: string) => {
    const context = { environment: { HOME: '/home/me' } }
    const files = { '/home/me/.testcontainers.properties': text }
    return (await runWithDocker(async () => undefined, { context, files })).notices
  }
  expect(await noticesWith('tc.host=tcp\\://docker.invalid\\:1\n')).toMatch(
    /tc\.host in .* overrides/,
  )
  expect(await noticesWith('#tc.host=x\ndocker.host=x\n')).not.toMatch('tc.host')
})

test("passes on neither the address of the run's own broker nor other Docker settings", async () => {
  const environment = { DOCKER_TLS_VERIFY: '1', KAFKA_BROKERS: 'mine' }
  await runWithDocker(
    async ({ environment: given }) => {
      expect(given).toMatchObject({ KAFKA_BROKERS: 'mine', DOCKER_TLS_VERIFY: undefined })
      expect(given).not.toHaveProperty('SPRING_KAFKA_BOOTSTRAP_SERVERS')
      expect(given['OWN']).toMatch(/:\d+$/)
    },
    { context: { environment }, flags: ['--env', 'OWN'] },
  )
})

test('brokers stop when the command exits', async () => {
  let port = 0
  await runWithDocker(async (docker) => {
    port = (await docker.kafka()).port
    expect(await isOpen(port)).toBe(true)
  })
  expect(await isOpen(port)).toBe(false)
})

test("a session's brokers stop after its last connection to the reaper has closed", async () => {
  const clock = new VirtualClock()
  await runWithDocker(
    async (docker) => {
      const HostConfig = { PortBindings: { '8080/tcp': [{}] } }
      const ryuk = { Image: 'testcontainers/ryuk:0.14.0', HostConfig }
      const reaper = await docker.start(
        (await docker.call('POST /containers/create', ryuk)).json.Id,
      )
      const [first, second] = [connect(reaper, '127.0.0.1'), connect(reaper, '127.0.0.1')]
      for (const socket of [first, second]) {
        socket.write('label=session%3D1&label=tc\r\n')
        expect(String(await once(socket, 'data'))).toBe('ACK\n')
      }
      const own = await docker.kafka({}, { Labels: { session: '1', tc: 'true' } })
      const other = await docker.kafka({}, { Labels: { session: '2', tc: 'true' } })
      const existsLater = async (id: string) => {
        clock.advance(10_000)
        return (await docker.call(`GET /containers/${id}/json`)).status === 200
      }
      await once(first.end(), 'close')
      await existsLater(own.id)
      expect([await existsLater(own.id), await isOpen(own.port)]).toEqual([true, true])
      second.destroy()
      await until('the container is removed', 60_000, async () => !(await existsLater(own.id)))
      expect([await isOpen(own.port), await isOpen(other.port)]).toEqual([false, true])
      expect(await isOpen(reaper)).toBe(false)
    },
    { context: { clock } },
  )
})

test("the hazards of --chaos reach a container's broker", async () => {
  const offsets: unknown[] = []
  await runWithDocker(
    async (docker) => {
      const producer = producerAt((await docker.kafka()).port)
      await producer.connect()
      const [{ baseOffset }] = await producer.send({ topic: 'a', messages: [{ value: 'tea' }] })
      await producer.disconnect()
      offsets.push(baseOffset)
    },
    { flags: ['--chaos-only', 'lost-ack'] },
  )
  // In the second round, the retry has written the record again.
  expect(offsets).toEqual(['0', '1'])
})

test('reports the findings of a container that the test has removed', async () => {
  const { exitCode, notices } = await runWithDocker(
    async (docker) => {
      const { id, port } = await docker.kafka({ KAFKA_NUM_PARTITIONS: '4' })
      const byJava = Array.from({ length: 20 }, (_, i) => ({ key: `key-${i}`, value: 'tea' }))
      const byCrc = byJava.map((one) => ({ ...one, partition: (crc32.str(one.key) >>> 0) % 4 }))
      for (const [clientId, messages] of Object.entries({ byJava, byCrc })) {
        const producer = producerAt(port, clientId)
        await producer.connect()
        await producer.send({ topic: 'orders', messages })
        await producer.disconnect()
      }
      await docker.call(`DELETE /containers/${id}`)
    },
    { flags: ['--fail-on-findings'] },
  )
  expect(notices).toMatch('two-partitioners')
  expect(exitCode).toBe(1)
})
