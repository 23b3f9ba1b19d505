// Tests that a replaced service behaves as it did with its old image.
import { describe, expect, test } from 'vitest'
import { loadConfig } from '../../../src/config/load.ts'
import { KAFKA, projectWith, type Services } from './harness.ts'
import { sampledTest } from '../../support/full-test.ts'

const apply = (services: Services, ...words: string[]) => projectWith(services).apply(...words)
const advertised = (host: string) => ({ KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://${host}:9092` })

/** Loads the configuration of the service `kafka`, after merging its variables as Compose does. */
async function configOf(services: Services, project = projectWith(services)) {
  const { kafka } = await project.apply()
  return loadConfig({ environment: { ...services['kafka']!.environment, ...kafka.environment } })
}

describe('recognition', () => {
  const replaced = async (services: Services, ...words: string[]) =>
    (await apply(services, ...words)).report.replaced.map((one) => `${one.service} ${one.role}`)

  test.each([
    ['events', 'shop/demo:2.0-kafka', 'localhost'],
    ['kafka', 'shop/demo', 'localhost'],
    ['events', 'shop/demo', 'events'],
  ])('finds the broker %s with the image %s at %s', async (name, image, host) => {
    const services = { [name]: { image, environment: advertised(host) } }
    expect(await replaced(services)).toEqual([`${name} broker`])
  })

  test.each([
    [KAFKA.image, 'kafka'],
    [KAFKA.image, 'localhost'],
    ['shop/kafka', 'kafka'],
    ['shop/kafka', 'localhost'],
  ])('keeps an application that shares the variables of %s at %s', async (image, host) => {
    const environment = advertised(host)
    const app = { image: 'shop/orders-kafka', environment, depends_on: { kafka: {} } }
    expect(await replaced({ kafka: { image, environment }, app })).toEqual(['kafka broker'])
  })

  test.each([
    ['wurstmeister/zookeeper', 'other'],
    ['shop/coordinator', 'zk'],
  ])('keeps ZooKeeper in %s although it has variables of a broker', async (image, host) => {
    const kafka = { ...KAFKA, environment: { KAFKA_ZOOKEEPER_CONNECT: `${host}:2181/shop` } }
    const zk = { image, environment: { KAFKA_ADVERTISED_HOST_NAME: 'zk' } }
    expect(await replaced({ kafka, zk })).toEqual(['kafka broker'])
  })

  test('replaces a broker that also runs ZooKeeper for another', async () => {
    const kafka = { ...KAFKA, environment: { KAFKA_ZOOKEEPER_CONNECT: 'both' } }
    const both = { image: 'shop/kafka', environment: advertised('both') }
    expect(await replaced({ kafka, both })).toEqual(['kafka broker', 'both broker'])
  })

  test('names --keep if it leaves nothing to replace', async () => {
    await expect(apply({ kafka: KAFKA }, '--keep', 'kafka')).rejects.toThrow(
      '--keep excludes kafka',
    )
  })

  test('follows --replace and --keep', async () => {
    const registry = {
      build: {},
      environment: { SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: 'a:1' },
    }
    const services = { kafka: KAFKA, events: { image: 'shop/demo' }, registry }
    const words = ['--keep', 'kafka', '--replace', 'events', '--replace', 'registry']
    expect(await replaced(services, ...words)).toEqual([
      'events broker',
      'registry schema-registry',
    ])
    expect((await apply(services, ...words)).report.kept).toEqual(['kafka'])
    await expect(apply(services, '--keep', 'x')).rejects.toThrow('expected one of kafka, events')
    await expect(apply(services, '--keep=kafka', '--replace=kafka')).rejects.toThrow('not to both')
  })
})

describe('undo', () => {
  const DECLARED = { 'confluentinc/cp-kafka': ['/var/lib/kafka/data'], 'bitnami/kafka': [] }
  const PATHS = ['/data', '/var/lib/kafka/data', '/tmp/kafka-logs']
  const choices = (target: string) => [
    [],
    [{ type: 'volume', target }],
    [{ type: 'bind', source: '/shop', target }],
  ]

  sampledTest(2).each(Object.entries(DECLARED))(
    "never hands Samsa's data to %s",
    async (image, declared) => {
      const [first, second, third] = PATHS.map(choices)
      for (const volumes of first.flatMap((a) =>
        second.flatMap((b) => third.map((c) => [a, b, c].flat())),
      )) {
        const { kafka } = await apply({ kafka: { image, volumes } })
        const anonymous = volumes
          .filter((mount) => !('source' in mount))
          .map(({ target }) => target)
        expect([...declared, ...anonymous]).not.toContain(kafka.environment['KAFKA_LOG_DIRS'])
      }
    },
  )

  test('avoids /data for an unknown image, and keeps the name of the volume', async () => {
    const { kafka } = await apply({
      kafka: { image: 'shop/kafka', environment: advertised('kafka') },
    })
    expect(kafka.volumes).toMatchObject([{ source: 'samsa-kafka-data', target: '/var/lib/samsa' }])
  })
})

describe('defaults', () => {
  const cluster = (image: string, size: number, more = {}): Services => {
    const broker = { image, environment: { KAFKA_ZOOKEEPER_CONNECT: 'zk', ...more } }
    return Object.fromEntries(['kafka', 'b', 'c'].slice(0, size).map((name) => [name, broker]))
  }

  test.each([
    ['bitnami/kafka', 2, 1],
    ['bitnami/kafka', 3, 1],
    ['wurstmeister/kafka', 3, 1],
    ['debezium/kafka', 3, 1],
    ['confluentinc/cp-kafka', 2, 1],
    ['confluentinc/cp-kafka', 3, 3],
  ])('gives the internal topics of %s on %i brokers %i replicas', async (image, size, replicas) => {
    const config = await configOf(cluster(image, size))
    expect(config.get('offsets.topic.replication.factor')).toBe(replicas)
    expect(config.get('transaction.state.log.replication.factor')).toBe(replicas)
    expect(config.get('transaction.state.log.min.isr')).toBe(Math.min(replicas, 2))
  })

  test("keeps the service's own replication factor", async () => {
    const own = { KAFKA_CFG_OFFSETS_TOPIC_REPLICATION_FACTOR: '2' }
    const config = await configOf(cluster('bitnami/kafka', 2, own))
    expect(config.get('offsets.topic.replication.factor')).toBe(2)
  })

  test("listens on Bitnami's default port in a cluster", async () => {
    const own = { KAFKA_CFG_ADVERTISED_LISTENERS: 'PLAINTEXT://box:19092' }
    expect((await configOf(cluster('bitnami/kafka', 2, own))).listeners[0].port).toBe(9092)
  })

  test("takes the voters from Bitnami's initial controllers", async () => {
    const environment = {
      KAFKA_CFG_NODE_ID: '0',
      KAFKA_CFG_LISTENERS: 'PLAINTEXT://:9092,CONTROLLER://:9093',
      KAFKA_CFG_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: 'kafka:9093,b:9093',
      KAFKA_INITIAL_CONTROLLERS: '0@kafka:9093:AAAA,1@b:9093:BBBB',
    }
    const config = await configOf({ kafka: { image: 'bitnami/kafka', environment } })
    expect(config.text('controller.quorum.voters')).toBe('0@kafka:9093,1@b:9093')
  })

  test('takes a listener named CONTROLLER in an unknown image for a controller listener', async () => {
    const environment = { KAFKA_LISTENERS: 'PLAINTEXT://kafka:9092,CONTROLLER://kafka:9093' }
    const config = await configOf({ kafka: { image: 'shop/demo:2.0-kafka', environment } })
    expect(config.listeners.map(({ isController }) => isController)).toEqual([false, true])
  })

  test('advertises the old host name if only the listeners are set', async () => {
    const environment = { KAFKA_ADVERTISED_HOST_NAME: 'box', KAFKA_LISTENERS: 'PLAINTEXT://:9092' }
    const config = await configOf({ kafka: { image: 'wurstmeister/kafka', environment } })
    expect(config.text('advertised.listeners')).toBe('PLAINTEXT://box:9092')
  })

  test('warns if the old image asked Docker for the published port', async () => {
    const environment = { KAFKA_ADVERTISED_HOST_NAME: 'box' }
    const kafka = { image: 'wurstmeister/kafka', environment, ports: [{ target: 9092 }] }
    expect((await apply({ kafka })).warnings).toContain('set KAFKA_ADVERTISED_PORT')
  })
})

describe('listeners', () => {
  const outside = 'PLAINTEXT://localhost:19092'

  test.each([
    ['debezium/kafka', { KAFKA_ADVERTISED_LISTENERS: outside }],
    ['debezium/kafka', { ADVERTISED_HOST_NAME: 'localhost', ADVERTISED_PORT: '19092' }],
    ['debezium/kafka', { HOST_NAME: 'localhost', KAFKA_ADVERTISED_PORT: '19092' }],
    ['bitnami/kafka', { KAFKA_ADVERTISED_LISTENERS: outside }],
    ['bitnami/kafka', { KAFKA_CFG_ADVERTISED_LISTENERS: outside }],
    [
      'confluentinc/confluent-local',
      { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka:29092,PLAINTEXT_HOST://localhost:19092' },
    ],
  ])('%s with %j listens on 9092 and advertises 19092', async (image, own) => {
    const environment = { ...own, SAMSA_CONTAINER: 'true' }
    const config = await configOf({ kafka: { image, environment } })
    expect(config.listeners.map(({ port }) => port)).toContain(9092)
    expect(config.text('advertised.listeners')).toContain('://localhost:19092')
  })
})

test("does not advertise Debezium's HOST_NAME if it means all interfaces", async () => {
  const kafka = { image: 'debezium/kafka', environment: { HOST_NAME: '0.0.0.0' } }
  expect((await configOf({ kafka })).text('advertised.listeners')).toBeFalsy()
})

describe('data and folders', () => {
  const volume = (target: string) => [{ type: 'volume', source: 'old', target }]

  test.each([
    ['apache/kafka', '/var/lib/kafka', true],
    ['apache/kafka-native', '/var/lib/kafka', false],
    ['debezium/kafka', '/var/lib/kafka/data', true],
    ['debezium/kafka', '/kafka/data', false],
  ])('%s with a volume at %s loses its data: %s', async (image, target, isLost) => {
    const environment = { KAFKA_LOG_DIRS: '/var/lib/kafka/data' }
    const { warnings } = await apply({ kafka: { image, environment, volumes: volume(target) } })
    expect(warnings.includes('in no named volume')).toBe(isLost)
  })

  test.each([
    ['5.5.0', '/'],
    ['5.5.0-1-ubi8', '/home/appuser'],
    ['6.0.0', '/home/appuser'],
  ])('runs the command of cp-kafka:%s in %s', async (tag, folder) => {
    const command = ['/etc/confluent/docker/run']
    const { kafka } = await apply({ kafka: { image: `confluentinc/cp-kafka:${tag}`, command } })
    expect(kafka['working_dir']).toBe(folder)
  })
})

describe('health checks', () => {
  const check = ['CMD', 'kafka-topics', '--list', '--bootstrap-server', 'localhost:9092']

  test.each([
    [{}, { interval: '30s', timeout: '30s' }],
    [{ interval: '1s' }, { timeout: '30s' }],
    [{ interval: '1s', timeout: '2s' }, undefined],
  ])("keeps Docker's default timing for a check with %j", async (own, added) => {
    const { kafka } = await apply({ kafka: { ...KAFKA, healthcheck: { test: check, ...own } } })
    expect(kafka['healthcheck']).toEqual(added)
  })
})

describe('authentication', () => {
  test.each([
    ['confluentinc/cp-kafka:7.5.0', 'PLAIN,SCRAM-SHA-256', true],
    ['confluentinc/cp-kafka:7.5.0', 'PLAIN', false],
    ['confluentinc/cp-kafka:7.9.0', 'SCRAM-SHA-512', false],
  ])('%s with %s warns about old SCRAM clients: %s', async (image, mechanisms, warns) => {
    const environment = { KAFKA_SASL_ENABLED_MECHANISMS: mechanisms }
    const { warnings } = await apply({ kafka: { image, environment } })
    expect(warnings.includes('librdkafka before 2.6.1')).toBe(warns)
  })

  describe.each([
    ['cp-schema-registry', 'SCHEMA_REGISTRY_', 'KAFKASTORE_'],
    ['cp-kafka-rest', 'KAFKA_REST_', 'CLIENT_'],
  ])('%s with credentials for Kafka', (image, prefix, client) => {
    const method = `${prefix}AUTHENTICATION_METHOD`
    const server = (variables = {}, more = {}): Services => {
      const environment = {
        SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: 'kafka:9092',
        KAFKA_REST_BOOTSTRAP_SERVERS: 'kafka:9092',
        [`${prefix}${client}SECURITY_PROTOCOL`]: 'SASL_PLAINTEXT',
        [`${prefix}${client}SASL_MECHANISM`]: 'PLAIN',
        [`${prefix}${client}SASL_JAAS_CONFIG`]:
          'org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b";',
        ...variables,
      }
      return { kafka: KAFKA, server: { image, environment, ...more } }
    }

    test('asks callers for no password, as the old image did', async () => {
      const { services, warnings } = await apply(server())
      expect(services['server'].environment[method]).toBe('NONE')
      expect(warnings).toContain(`${method}=BASIC`)
    })

    test("keeps the service's own method", async () => {
      const { services, warnings } = await apply(server({ [method]: 'BASIC' }))
      expect(services['server'].environment).not.toHaveProperty(method)
      expect(warnings).not.toContain(method)
    })

    test.each([
      [{ [`${prefix}RESOURCE_EXTENSION_CLASS`]: 'com.acme.Guard' }, {}],
      [{ [`${prefix}REST_SERVLET_INITIALIZOR_CLASSES`]: 'com.acme.Guard' }, {}],
      [{}, { command: ['/etc/confluent/docker/run'] }],
      [{}, { build: {} }],
    ])('only warns if %j or %j may have protected it', async (variables, more) => {
      const { services, warnings } = await apply(server(variables, more))
      expect(services['server'].environment).not.toHaveProperty(method)
      expect(warnings).toContain(`${method}=NONE`)
    })
  })
})

describe('variables', () => {
  const image = 'bitnami/kafka:3.7'

  test.each([
    [{ KAFKA_NUM_PARTITIONS: '2', KAFKA_CFG_NUM_PARTITIONS: '3' }, 'num.partitions', '2'],
    [{ KAFKA_MAX_MESSAGE_BYTES: '2000' }, 'message.max.bytes', '2000'],
    [
      { KAFKA_MIN_INSYNC_REPLICAS: '2', KAFKA_CFG_MIN_INSYNC_REPLICAS: '3' },
      'min.insync.replicas',
      '3',
    ],
    [{ KAFKA_MIN_INSYNC_REPLICAS: 'invalid' }, 'min.insync.replicas', '1'],
    [{ KAFKA_AUTHORIZER_CLASS_NAME: 'com.acme.Rules' }, 'authorizer.class.name', ''],
    [{ KAFKA_LOG_DIRS: '/a', KAFKA_CFG_LOG_DIRS: '/b' }, 'log.dirs', '/data'],
  ] as const)("reads %j as Bitnami's image does", async (environment, key, value) => {
    expect((await configOf({ kafka: { image, environment } })).text(key)).toBe(value)
  })

  test('displaces the data directory that Bitnami used', async () => {
    const environment = { KAFKA_LOG_DIRS: '/a', KAFKA_CFG_LOG_DIRS: '/b' }
    const volumes = [{ type: 'bind', source: '/shop', target: '/a' }]
    const { kafka } = await apply({ kafka: { image, environment, volumes } })
    expect(kafka.volumes.map(({ target }) => target)).toContain('/a')
  })

  test("prefers Bitnami's mounted server.properties to variables and defaults", async () => {
    const volumes = [{ type: 'bind', source: '/shop', target: '/bitnami/kafka/config' }]
    const services = { kafka: { image, volumes, environment: { KAFKA_CFG_NUM_PARTITIONS: '3' } } }
    const project = projectWith(services)
    project.context.addFile('/shop/server.properties', 'offsets.topic.replication.factor=2')
    const config = await configOf(services, project)
    expect(config.sourceOf('num.partitions')).toBe('default')
    expect(config.sourceOf('offsets.topic.replication.factor')).toBe('default')
  })

  test('empties an invalid KAFKA_CREATE_TOPICS only if the old image ignored it', async () => {
    const environment = { KAFKA_CREATE_TOPICS: 'a b' }
    const { kafka, warnings } = await apply({ kafka: { ...KAFKA, environment } })
    expect(kafka.environment['KAFKA_CREATE_TOPICS']).toBe('')
    expect(warnings).toContain('The old image ignored KAFKA_CREATE_TOPICS')
    await expect(apply({ kafka: { image: 'wurstmeister/kafka', environment } })).rejects.toThrow(
      'Invalid topic',
    )
  })
})

describe('clients of ZooKeeper', () => {
  const kafka = {
    ...KAFKA,
    environment: {
      KAFKA_ZOOKEEPER_CONNECT: 'zk:2181',
      KAFKA_ADVERTISED_LISTENERS: 'HOST://localhost:9092,LAN://box:9093,INNER://kafka:9094',
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'HOST:PLAINTEXT,LAN:PLAINTEXT,INNER:PLAINTEXT',
    },
  }
  const other = { ...KAFKA, environment: { KAFKA_ZOOKEEPER_CONNECT: 'zk:2181/other' } }

  test.each([
    ['schema-registry', 'schema-registry', 'SCHEMA_REGISTRY_KAFKASTORE_', 'CONNECTION_URL'],
    ['kafka-rest', 'rest-proxy', 'KAFKA_REST_', 'ZOOKEEPER_CONNECT'],
  ])('gives cp-%s its role and the address of the broker', async (name, role, prefix, suffix) => {
    const extra = { image: `cp-${name}`, environment: { [prefix + suffix]: 'zk' } }
    expect((await apply({ other, kafka, extra })).services['extra']!.environment).toEqual({
      ROLE_OF_SAMSA: role,
      [`${prefix}BOOTSTRAP_SERVERS`]: 'kafka:9094',
    })
    await expect(apply({ other, extra })).rejects.toThrow(`${prefix}BOOTSTRAP_SERVERS`)
  })

  test('warns about a tool or a mounted script that knows only ZooKeeper', async () => {
    const project = projectWith({
      kafka,
      manager: { image: 'cmak', environment: { ZK_HOSTS: 'zk:2181' } },
      ui: { image: 'ui', environment: { ZK_HOSTS: 'zk:2181', BOOTSTRAP_SERVERS: 'kafka:9094' } },
      job: {
        ...KAFKA,
        command: ['sh', '/init.sh'],
        volumes: [{ type: 'bind', source: '/shop.sh', target: '/init.sh' }],
      },
    })
    project.context.addFile('/shop.sh', 'kafka-topics --create \\\n --zookeeper zk:2181')
    const { report } = await project.apply()
    const warned = report.warnings.filter(({ message }) => message.includes('ZooKeeper'))
    expect(warned.map(({ service }) => service)).toEqual(['manager', 'job'])
  })
})
