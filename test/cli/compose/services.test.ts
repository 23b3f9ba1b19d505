import { describe, expect, test } from 'vitest'
import { loadConfig } from '../../../src/config/load.ts'
import { KAFKA, projectWith, type Services } from './harness.ts'

const apply = (services: Services) => projectWith(services).apply()
const environment = { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka:9092' }

describe('images', () => {
  test("keeps a job that inherits the broker's variables", async () => {
    const kafka = { ...KAFKA, environment }
    const init = { ...kafka, command: ['/create-topics.sh'], depends_on: { kafka: {} } }
    const second = {
      ...init,
      environment: { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://second:9092' },
    }
    expect((await apply({ kafka, init, second })).report.kept).toEqual(['init'])
  })

  test('replaces brokers whose shared script sets their IDs and addresses', async () => {
    const kafka = { ...KAFKA, environment, command: ['/start.sh'] }
    const second = { ...kafka, depends_on: { kafka: {} } }
    expect((await apply({ kafka, second })).report.kept).toEqual([])
  })

  test('warns about images that are no longer built', async () => {
    const { warnings } = await apply({
      kafka: { image: 'shop/kafka', build: {}, environment },
      init: { image: 'shop/kafka', command: ['kafka-topics --list'] },
      registry: { image: 'shop/cp-schema-registry', build: {} },
    })
    expect(warnings).toContain('init: kafka no longer builds the image shop/kafka')
    expect(warnings).toContain('registry: Its Dockerfile is not used')
  })

  test.each([
    ['apache/kafka-native:4.1.0@sha256:00', 'broker', '4.1'],
    ['mirror.example:5000/bitnamilegacy/kafka:3.7.1-debian-12', 'broker', '3.7'],
    ['mirror.example:5000/apache/kafka', 'broker', null],
    ['confluentinc/cp-server:7.8.0', 'broker', '3.8'],
    ['wurstmeister/kafka:2.13-2.8.1', 'broker', '3.6'],
    ['quay.io/debezium/kafka:3.0', 'broker', null],
    ['acme/kafka:3.7', 'broker', null],
    ['confluentinc/cp-schema-registry:7.8.0', 'schema-registry', null],
    ['confluentinc/cp-kafka-rest', 'rest-proxy', null],
  ])('replaces %s with a %s like %s', async (image, role, like) => {
    const { report } = await apply({ kafka: { image, environment } })
    expect(report.replaced).toMatchObject([{ image, role, like }])
  })

  test("keeps applications, even if they share the broker's variables", async () => {
    const { services } = await apply({
      kafka: { build: {}, environment },
      app: { build: {}, environment },
      broker: { image: 'acme/mqtt-broker' },
      connect: { image: 'confluentinc/cp-kafka-connect', environment },
    })
    expect(Object.keys(services)).toEqual(['kafka'])
  })

  test.each([
    'sh -c kafka-topics.sh --create',
    'connect-distributed.sh connect.properties',
    'sleep infinity',
    '/bin/bash',
  ])('keeps the image of a service that runs %s', async (line) => {
    const { report } = await apply({
      kafka: KAFKA,
      job: { ...KAFKA, environment, command: [line] },
    })
    expect(report.kept).toEqual(['job'])
  })

  test("tells a broker's script from a job's script", async () => {
    const script = { ...KAFKA, command: ['/scripts/run.sh'] }
    const { kafka, report } = await apply({ kafka: { ...script, environment }, job: script })
    expect(kafka['command']).toBeUndefined()
    expect(report.kept).toEqual(['job'])
  })

  test('converts the old host and port variables, and a generated ID', async () => {
    const old = {
      KAFKA_ADVERTISED_HOST_NAME: 'box',
      KAFKA_ADVERTISED_PORT: '99',
      KAFKA_BROKER_ID: '-1',
    }
    const { kafka } = await apply({ kafka: { image: 'wurstmeister/kafka', environment: old } })
    const config = loadConfig({ environment: { ...old, ...kafka.environment } })
    expect(config.listeners).toMatchObject([{ port: 9092, advertised: { host: 'box', port: 99 } }])
  })

  test.each([
    ['nc -vz localhost 9092', false],
    ['kafka-topics --list', false],
    ['ps ax | grep Kafka', true],
  ])('replaces the health check %s: %s', async (line, isReplaced) => {
    const { kafka } = await apply({
      kafka: { ...KAFKA, healthcheck: { test: ['CMD-SHELL', line] } },
    })
    expect('test' in Object(kafka['healthcheck'])).toBe(isReplaced)
  })
})

describe('data', () => {
  const at = (target: string) => [{ type: 'volume', source: 'old', target }]

  test.each([
    ['bitnami/kafka', at('/bitnami'), false],
    ['bitnami/kafka', [{ type: 'volume', target: '/bitnami' }], true],
    ['confluentinc/cp-kafka', at('/var/lib/kafka/data'), false],
    ['confluentinc/cp-kafka', at('/var/lib/kafka'), true],
    ['apache/kafka', at('/var/lib/kafka/data'), true],
    ['wurstmeister/kafka', at('/kafka'), false],
    ['redpandadata/redpanda', at('/var/lib/redpanda'), true],
  ])('displaces the mount of %s, %j, and warns: %s', async (image, volumes, warns) => {
    const { kafka, warnings } = await apply({ kafka: { image, volumes } })
    expect(kafka.volumes.map(({ target }) => target)).toEqual(['/data', volumes[0]!.target])
    expect(warnings.includes('no named volume or bind mount')).toBe(warns)
  })

  test.each([
    ['apache/kafka', '/var/lib/kafka'],
    ['debezium/kafka', '/kafka'],
  ])('warns if the anonymous volume of %s covers the mount at %s', async (image, target) => {
    const { warnings } = await apply({
      kafka: { image, environment: { KAFKA_LOG_DIRS: `${target}/data` }, volumes: at(target) },
    })
    expect(warnings).toContain('no named volume or bind mount')
  })

  test("keeps the user's files that are mounted in the data folder", async () => {
    const volumes = ['/kafka/jaas.conf', '/kafka/certs', '/kafka/kafka-logs-a'].flatMap(at)
    const { kafka } = await apply({ kafka: { image: 'wurstmeister/kafka', volumes } })
    expect(kafka.volumes.map(({ target }) => target)).toEqual(['/data', '/kafka/kafka-logs-a'])
  })

  test.each([
    'kafka-server-start.sh k.properties --override log.dirs=/mnt/logs',
    'kafka-server-start.sh k.properties --override metadata.log.dir="/mnt/meta"',
    'export KAFKA_LOG_DIRS=/other,/mnt/logs; /etc/kafka/docker/run',
  ])('rejects a command that would start Samsa on the old data: %s', async (line) => {
    await expect(
      apply({ kafka: { ...KAFKA, command: [line], volumes: at('/mnt') } }),
    ).rejects.toThrow(/would write to the\sold broker's data/)
  })

  const onDirectory = (directory: string) => ({
    ...KAFKA,
    command: [`kafka-server-start.sh k.properties --override log.dirs=${directory}`],
  })

  test.each([
    [
      'a variable',
      { ...onDirectory('${DIR}'), environment: { DIR: '/mnt/a' }, volumes: at('/mnt') },
    ],
    ['an unknown variable', { ...onDirectory('$DIR'), volumes: at('/mnt') }],
    ['volumes_from', { ...onDirectory('/mnt'), volumes_from: ['store'] }],
    ['a mount that Samsa could not write to', { ...onDirectory('/mnt'), volumes: at('/mnt') }],
  ])('rejects a command that selects its directory through %s', async (_, kafka) => {
    await expect(apply({ kafka })).rejects.toThrow(/Set\sit\swith\sKAFKA_LOG_DIRS/)
  })

  test.each(['$KAFKA_LOG_DIRS', '/var/lib/kafka/data/a'])(
    'accepts the directory %s in a command',
    async (directory) => {
      const volumes = at('/var/lib/kafka/data')
      const own = { KAFKA_LOG_DIRS: '/var/lib/kafka/data/a' }
      const { warnings } = await apply({
        kafka: { ...onDirectory(directory), environment: own, volumes },
      })
      expect(warnings).not.toMatch(/is lost|stays mounted/)
    },
  )

  test('finds the old directory in a sed expression', async () => {
    const command = ["sed -i 's|log.dirs=/a|log.dirs=/mnt|' k; kafka-server-start.sh k"]
    expect(
      (await apply({ kafka: { ...KAFKA, command, volumes: at('/mnt') } })).warnings,
    ).not.toMatch(/is lost|stays mounted/)
  })

  test('warns if a new volume hides a script or a certificate', async () => {
    const own = {
      ...environment,
      KAFKA_LOG_DIRS: '/var/lib/kafka/logs',
      KAFKA_SSL_KEYSTORE_LOCATION: '/var/lib/kafka/k.jks',
    }
    const kafka = {
      ...KAFKA,
      environment: own,
      command: ['/var/lib/kafka/start.sh'],
      volumes: at('/var/lib/kafka'),
    }
    expect((await apply({ kafka })).warnings).toContain(
      'hides /var/lib/kafka/start.sh, /var/lib/kafka/k.jks. ',
    )
  })

  test('warns if a service can write to a folder that contains the old data', async () => {
    const bind = (source: string, read_only = false) => [
      { type: 'bind', source, target: '/bitnami', read_only },
    ]
    const { warnings } = await apply({
      kafka: { image: 'bitnami/kafka', volumes: bind('/shop/data/kafka') },
      cleaner: { volumes: bind('/shop/data') },
      reader: { volumes: bind('/shop', true) },
      other: { volumes: bind('/shop/da') },
    })
    expect(warnings).toContain('stays mounted in cleaner. ')
  })

  test('overrides a metadata.log.dir in a mounted server.properties', async () => {
    const { kafka } = await apply({ kafka: { ...KAFKA, volumes: at('/mnt/shared/config') } })
    expect(kafka.environment['KAFKA_METADATA_LOG_DIR']).toBe('/data')
  })

  test('warns if the old data stays mounted in any service', async () => {
    const kafka = { ...KAFKA, environment: { KAFKA_LOG_DIRS: '/mnt/a' }, volumes: at('/mnt/a') }
    expect((await apply({ kafka })).warnings).not.toContain('stays mounted')
    const withJob = await apply({ kafka, init: { image: 'busybox', volumes: at('/x') } })
    expect(withJob.warnings).toMatch(/stays mounted in init.*down --volumes/)
    const withParent = await apply({ kafka: { ...kafka, volumes: at('/mnt') } })
    expect(withParent.warnings).toContain('stays mounted in kafka')
  })

  test('keeps a mount at /data that is not the log directory', async () => {
    const { kafka } = await apply({ kafka: { ...KAFKA, volumes: at('/data/fixtures') } })
    expect(kafka.volumes).toMatchObject([
      { source: 'samsa-kafka-var-lib-kafka-data', target: '/var/lib/samsa' },
    ])
    expect(kafka.environment['KAFKA_LOG_DIRS']).toBe('/var/lib/samsa')
  })

  test("overrides both directories, also in Bitnami's spelling", async () => {
    const own = { KAFKA_CFG_LOG_DIRS: '/data', KAFKA_METADATA_LOG_DIR: '/meta' }
    const { kafka } = await apply({ kafka: { ...KAFKA, environment: own, volumes: at('/data') } })
    expect(kafka.volumes).toMatchObject([{ source: 'samsa-kafka-data', target: '/data' }])
    expect(kafka.environment).toMatchObject({ ...own, KAFKA_METADATA_LOG_DIR: '/data' })
  })

  test("keeps the configuration in Bitnami's data folder, read-only", async () => {
    const volumes = [{ type: 'bind', source: '/shop', target: '/bitnami/kafka' }]
    const project = projectWith({ kafka: { image: 'bitnami/kafka', volumes } })
    project.context.addFile('/shop/config/server.properties', '')
    expect((await project.apply()).kafka.volumes.at(-1)).toMatchObject({
      target: '/bitnami/kafka/config',
      read_only: true,
    })
  })

  test('warns about a server.properties that the image does not read', async () => {
    const volumes = [
      ...at('/etc/kafka/server.properties'),
      ...at('/mnt/shared/config/server.properties'),
    ]
    const { warnings } = await apply({ kafka: { ...KAFKA, volumes } })
    expect(warnings.match(/does not read \S+/g)).toEqual([
      'does not read /etc/kafka/server.properties.',
    ])
  })

  test('gives replicas no anonymous volume at a path that the old container mounted', async () => {
    const { kafka } = await apply({
      kafka: { ...KAFKA, scale: 2, environment: { KAFKA_LOG_DIRS: '/data' }, volumes: at('/data') },
    })
    expect(kafka.volumes).toEqual([
      { type: 'volume', target: '/var/lib/samsa' },
      { type: 'volume', source: 'samsa-kafka-data', target: '/data' },
    ])
  })

  test('gives each replica an anonymous volume', async () => {
    const { kafka } = await apply({ kafka: { ...KAFKA, deploy: { replicas: 2 } } })
    expect(kafka.volumes).toEqual([{ type: 'volume', target: '/data' }])
  })
})

describe('ZooKeeper', () => {
  const on = (connect: string, more = {}) => ({
    ...KAFKA,
    environment: { KAFKA_ZOOKEEPER_CONNECT: connect, ...more },
  })

  test('joins only the brokers with a common server and chroot', async () => {
    const { report, kafka } = await apply({
      zk: { image: 'zookeeper', container_name: 'keeper' },
      kafka: on('zk:2181,zk2:2181'),
      b: on('keeper', { KAFKA_BROKER_ID: '1001' }),
      c: on('zk:2181/other'),
      d: on('localhost:2181'),
      e: on('localhost:2181'),
    })
    expect(report.clusters).toEqual([['kafka', 'b']])
    expect(loadConfig(kafka).text('controller.quorum.voters')).toBe('1002@kafka:29900,1001@b:29901')
  })

  test('leaves brokers out of the quorum if they start later or may not start', async () => {
    const { services } = await apply({
      a: on('zk'),
      b: { ...on('zk'), depends_on: { a: { condition: 'service_healthy' } } },
      c: { ...on('zk'), depends_on: { b: { condition: 'service_started' } } },
      d: { ...on('zk'), profiles: ['large'] },
    })
    const roles = Object.values(services).map((one) => loadConfig(one).text('process.roles'))
    expect(roles).toEqual(['broker,controller', 'broker', 'broker', 'broker'])
  })

  test('does not join the brokers of unrelated profiles', async () => {
    const { report } = await apply({
      a: { ...on('zk'), profiles: ['plain'] },
      b: { ...on('zk'), profiles: ['tls'] },
    })
    expect(report.clusters).toEqual([])
  })

  const SASL = {
    KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092',
    KAFKA_INTER_BROKER_LISTENER_NAME: 'SASL_PLAINTEXT',
    KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN',
    KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: 'PLAIN',
    KAFKA_LISTENER_NAME_SASL__PLAINTEXT_PLAIN_SASL_JAAS_CONFIG:
      'org.apache.kafka.common.security.plain.PlainLoginModule required username=a password=b user_a=b;',
  }

  test('does not make the clients of a PLAINTEXT listener super users', async () => {
    const acls = { KAFKA_AUTHORIZER_CLASS_NAME: 'kafka.security.authorizer.AclAuthorizer' }
    const broker = on('zk', acls)
    await expect(apply({ kafka: broker, b: broker })).rejects.toThrow(
      /listener\sPLAINTEXT.*Nothing was written/s,
    )
    const chosen = on('zk', { ...acls, KAFKA_SUPER_USERS: 'User:ANONYMOUS' })
    expect((await apply({ kafka: chosen, b: chosen })).report.clusters).toHaveLength(1)
  })

  test('warns about the added super user, and about jobs that use ZooKeeper', async () => {
    const authorizer = 'kafka.security.authorizer.AclAuthorizer'
    const broker = on('zk', {
      KAFKA_AUTHORIZER_CLASS_NAME: authorizer,
      KAFKA_SUPER_USERS: 'User:a$$b',
      ...SASL,
    })
    const job = { ...KAFKA, command: ['kafka-topics', '--zookeeper', 'zk'] }
    const { kafka, warnings } = await apply({ kafka: broker, b: broker, job })
    expect(kafka.environment['KAFKA_SUPER_USERS']).toBe('User:a$$b;User:ANONYMOUS')
    expect(warnings).toContain('kafka: User:ANONYMOUS is now a super user')
    expect(warnings).toContain('job: Its command uses ZooKeeper')
  })
})

describe('Redpanda', () => {
  const image = 'docker.redpanda.com/redpandadata/redpanda:v24.1.1'

  test('converts the listeners, and redirects the second registry port', async () => {
    const command = [
      'redpanda',
      'start',
      '--kafka-addr=out://0.0.0.0:19092',
      '--kafka-addr',
      'in://0.0.0.0:9092',
      '--advertise-kafka-addr "out://localhost:19092, in://kafka:9092"',
      '--schema-registry-addr in://0.0.0.0:8081,out://0.0.0.0:18081',
    ]
    const { kafka } = await apply({
      kafka: { image, command, ports: [{ target: 18_081, published: '18081' }] },
    })
    expect(loadConfig(kafka).listeners).toMatchObject([
      { name: 'OUT', port: 19_092, advertised: { host: 'localhost' } },
      { name: 'IN', port: 9092, advertised: { host: 'kafka' } },
    ])
    expect(kafka['ports']).toContainEqual({ target: 8081, published: '18081' })
  })

  test('names the rpk jobs that may fail', async () => {
    const { warnings } = await apply({
      kafka: { image },
      topics: { image, command: ['topic', 'create', 'start'] },
      users: { image, entrypoint: ['sh', '-c', 'rpk security user create me'] },
      script: { image, entrypoint: ['/setup.sh'] },
    })
    expect(warnings).toContain("users: 'rpk security user' may fail")
    expect(warnings).toContain('script: This job may fail')
    expect(warnings).not.toContain('topics:')
  })
})
