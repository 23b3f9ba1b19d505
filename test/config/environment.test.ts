import { expect, test } from 'vitest'
import { loadConfig } from '../../src/config/load.ts'

test('reads Bitnami’s variable names, which take precedence over plain KAFKA_ names', () => {
  const config = loadConfig({
    environment: {
      KAFKA_CFG_NUM_PARTITIONS: '5',
      KAFKA_NUM_PARTITIONS: '2',
      KAFKA_KRAFT_CLUSTER_ID: 'MkU3OEVBNTcwNTJENDM2Qk',
    },
  })
  expect(config.get('num.partitions')).toBe(5)
  expect(config.get('samsa.cluster.id')).toBe('MkU3OEVBNTcwNTJENDM2Qk')
  expect(config.warnings).toEqual([])
})

test('ignores the variables of samsa run, and of the Python and Java packages', () => {
  const environment = {
    SAMSA_FIRST_CLUSTER_IN_USE: 'http://127.0.0.1:1',
    SAMSA_JUNIT_PROBE: 'probe.jar',
    SAMSA_RUN_LOCK_FOLDER: 'round',
    SAMSA_TEST_LOG: 'tests',
    SAMSA_TEST_ONLY: 'only.txt',
    SAMSA_NODE: '/n',
    SAMSA_PROGRAM_NAME: 'samsa',
    SAMSA_RUNTIME_DIR: '/r',
  }
  expect(loadConfig({ environment }).warnings).toEqual([])
})

test('lists ignored KAFKA_ variables in one warning', () => {
  const config = loadConfig({
    environment: {
      KAFKA_NUM_PARTITION: '5',
      KAFKA_CFG_ZOOKEEPER_CONNECT: 'zookeeper:2181',
      KAFKA_ENABLE_KRAFT: 'yes',
      KAFKA_OPTS: '-Dx=y',
    },
  })
  expect(config.warnings).toEqual([
    'Ignoring KAFKA_CFG_ZOOKEEPER_CONNECT (Samsa does not use ZooKeeper; ' +
      'brokers form a cluster through controller.quorum.voters).',
    'Ignoring environment variables that match no supported configuration key: KAFKA_ENABLE_KRAFT, ' +
      'KAFKA_NUM_PARTITION (did you mean KAFKA_NUM_PARTITIONS?).',
  ])
})

test.each(['SAMSA', 'KAFKA', 'SAMSA_CONSOLE', 'KAFKA_UI'])(
  'ignores the variables that Kubernetes sets for the service %s',
  (service) => {
    const address = 'tcp://10.0.0.1:9092'
    const config = loadConfig({
      environment: {
        [`${service}_SERVICE_HOST`]: '10.0.0.1',
        [`${service}_SERVICE_PORT`]: '9092',
        [`${service}_SERVICE_PORT_CLIENTS`]: '9092',
        [`${service}_PORT`]: address,
        [`${service}_PORT_9092_TCP`]: address,
        [`${service}_PORT_9092_TCP_PROTO`]: 'tcp',
        [`${service}_PORT_9092_TCP_PORT`]: '9092',
        [`${service}_PORT_9092_TCP_ADDR`]: '10.0.0.1',
      },
    })
    expect(config.warnings).toEqual([])
    expect(config.listeners).toEqual(loadConfig().listeners)
  },
)

test.each([
  ['true', '', ''],
  ['false', 'localhost', '::1'],
])(
  'listens on the advertised ports if only those are set (container: %s)',
  (isInContainer, v4, v6) => {
    const config = loadConfig({
      environment: {
        SAMSA_CONTAINER: isInContainer,
        KAFKA_ADVERTISED_LISTENERS:
          'PLAINTEXT://broker:19092, PLAINTEXT_HOST://localhost:9092,V6://[::1]:7',
        KAFKA_LISTENER_SECURITY_PROTOCOL_MAP:
          'PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT,V6:PLAINTEXT',
        KAFKA_LISTENERS: '',
      },
    })
    expect(config.listeners.map(({ name, host, port }) => [name, host, port])).toEqual([
      ['PLAINTEXT', v4, 19_092],
      ['PLAINTEXT_HOST', v4, 9092],
      ['V6', v6, 7],
    ])
    expect(config.listeners.map(({ advertised }) => advertised?.host)).toEqual([
      'broker',
      'localhost',
      '::1',
    ])
  },
)

test('an error in advertised.listeners names that key', () => {
  const environment = { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://a:9092,OTHER://b:9092' }
  expect(() => loadConfig({ environment })).toThrow(
    'Listeners PLAINTEXT and OTHER in advertised.listeners both use port 9092. Each listener needs its own port.',
  )
})

test('keeps the listeners from the file if a variable sets only advertised.listeners', () => {
  const config = loadConfig({
    file: { name: 'server.properties', text: 'listeners=PLAINTEXT://:9092' },
    environment: { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://example.org:443' },
  })
  expect(config.listeners[0]).toMatchObject({ port: 9092, advertised: { port: 443 } })
  expect(config.warnings).toEqual([])
})

test('uses container defaults in a container, and explicit settings override them', () => {
  const environment = { SAMSA_CONTAINER: 'true' }
  const config = loadConfig({ environment })
  expect(config.listeners).toMatchObject([{ host: '', port: 9092, advertised: null }])
  expect(config.logDirectories).toEqual(['/data'])
  expect(config.get('group.initial.rebalance.delay.ms')).toBe(0)
  const text = 'listeners=PLAINTEXT://:5\nlog.dirs=/here'
  const changed = loadConfig({ environment, file: { name: 'server.properties', text } })
  expect(changed.listeners).toMatchObject([{ port: 5 }])
  expect(changed.logDirectories).toEqual(['/here'])
})

test('a container with one advertised port listens on both that port and 9092', () => {
  const config = loadConfig({
    environment: {
      SAMSA_CONTAINER: 'true',
      KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://localhost:19092',
    },
  })
  const told = { host: 'localhost', port: 19_092 }
  expect(config.listeners).toMatchObject([
    { name: 'PLAINTEXT', port: 19_092, protocol: 'PLAINTEXT', advertised: told },
    { name: 'PUBLISHED', port: 9092, protocol: 'PLAINTEXT', advertised: told },
  ])
})

test('an advertised listener without a host uses the address the client connected to', () => {
  const environment = {
    KAFKA_CFG_LISTENERS: 'PLAINTEXT://:9092',
    KAFKA_CFG_ADVERTISED_LISTENERS: 'PLAINTEXT://:9092',
  }
  expect(loadConfig({ environment }).listeners[0]!.advertised).toBeNull()
})

test.each(['LICENSE', 'BALANCER'])("suggests no other key for Confluent's %s topic", (topic) => {
  const { warnings } = loadConfig({
    environment: { [`KAFKA_CONFLUENT_${topic}_TOPIC_REPLICATION_FACTOR`]: '1' },
    overrides: [`confluent.${topic.toLowerCase()}.topic.replication.factor=1`],
  })
  expect(warnings).toHaveLength(2)
  expect(warnings.join()).not.toMatch(/did you mean/i)
})
