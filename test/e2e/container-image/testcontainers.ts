// Describes how the Kafka modules of Testcontainers start an image: the environment, a command that
// waits for a start script, the script that they copy in once the mapped port is known, and the log
// line that they wait for.
import path from 'node:path'
import type { Service } from './compose.ts'

export interface Module {
  readonly name: string
  readonly service: Service
  readonly start: { readonly file: string; readonly text: string }
  readonly ready: RegExp
  /** A shell command that the module runs in the container before clients connect. */
  readonly afterwards?: string
  /** The port on which other containers reach the broker (default: 9092). */
  readonly inside?: number
}

const COMMON = {
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '1',
  KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS: '1',
  KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: '1',
  KAFKA_LOG_FLUSH_INTERVAL_MESSAGES: '9223372036854775807',
  KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: '0',
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
  KAFKA_INTER_BROKER_LISTENER_NAME: 'BROKER',
}
const KRAFT = {
  ...COMMON,
  CLUSTER_ID: '4L6g3nShT-eMCtK--X86sw',
  KAFKA_NODE_ID: '1',
  KAFKA_PROCESS_ROLES: 'broker,controller',
  KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
  KAFKA_CONTROLLER_QUORUM_VOTERS: '1@localhost:9094',
}
const RUNNING = /Transitioning from RECOVERY to RUNNING/
/** The host port to which the engine maps the client port. */
const MAPPED = 33_001

function waitingFor(file: string, shell = ''): string[] {
  return ['sh', '-c', `while [ ! -f ${file} ]; do sleep 0.1; done; ${shell}${file}`]
}

function java(name: string, run: string): Module {
  const file = '/tmp/testcontainers_start.sh'
  return {
    name,
    service: {
      environment: {
        ...KRAFT,
        KAFKA_LISTENERS: 'PLAINTEXT://:9093,BROKER://:9092,CONTROLLER://:9094',
      },
      ports: [{ host: MAPPED, container: 9093 }],
      healthcheck: undefined,
      command: waitingFor(file),
    },
    start: {
      file,
      text:
        '#!/bin/bash\n' +
        `export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:${MAPPED},BROKER://broker:9092\n` +
        `${run} \n`,
    },
    ready: RUNNING,
  }
}

const LISTENERS = 'PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092,CONTROLLER://0.0.0.0:9094'
const FORMAT = 'kafka-storage format --ignore-formatted -t'

const STORE = path.resolve(import.meta.dirname, '../../security/stores/ec.p12')
const ADD_USER = `${FORMAT} "${KRAFT.CLUSTER_ID}" -c /etc/kafka/kafka.properties --add-scram`

/** Describes the Node module with a listener for SCRAM over TLS. Its shell runs as PID 1. */
function withScram(name: string, mode: Record<string, string>, before: string): Module {
  const file = `/tmp/${name}.sh`
  const [entrypoint, ...command] = waitingFor(file)
  const controller = 'KAFKA_PROCESS_ROLES' in mode ? ',CONTROLLER://0.0.0.0:9094' : ''
  const advertised = `BROKER://broker:9092,SECURE://localhost:${MAPPED},INSIDE://broker:9097`
  return {
    name,
    service: {
      environment: {
        ...mode,
        KAFKA_LISTENERS: `SECURE://0.0.0.0:9096,INSIDE://0.0.0.0:9097,BROKER://0.0.0.0:9092${controller}`,
        KAFKA_LISTENER_SECURITY_PROTOCOL_MAP:
          'BROKER:PLAINTEXT,SECURE:SASL_SSL,INSIDE:SASL_SSL,CONTROLLER:PLAINTEXT',
        KAFKA_SSL_PROTOCOL: 'TLSv1.2',
        KAFKA_SSL_KEYSTORE_LOCATION: '/etc/kafka/secrets/server.keystore.pfx',
        KAFKA_SSL_KEYSTORE_PASSWORD: 'changeit',
        KAFKA_SSL_KEYSTORE_TYPE: 'PKCS12',
        KAFKA_SASL_ENABLED_MECHANISMS: 'SCRAM-SHA-512',
        ...Object.fromEntries(
          ['SECURE', 'INSIDE'].map((listener) => [
            `KAFKA_LISTENER_NAME_${listener}_SCRAM-SHA-512_SASL_JAAS_CONFIG`,
            'org.apache.kafka.common.security.scram.ScramLoginModule required;',
          ]),
        ),
      },
      mounts: [{ from: STORE, to: '/etc/kafka/secrets/server.keystore.pfx' }],
      // The SCRAM user must be created in the data directory that the broker then opens.
      volumes: ['/var/lib/kafka/data'],
      ports: [{ host: MAPPED, container: 9096 }],
      healthcheck: undefined,
      entrypoint: entrypoint!,
      command,
    },
    start: {
      file,
      text: `#!/bin/bash
export KAFKA_ADVERTISED_LISTENERS=${advertised}
${before}
/etc/confluent/docker/run
`,
    },
    ready: RUNNING,
    inside: 9097,
  }
}

export const MODULES: readonly Module[] = [
  java('testcontainers-java-apache', '/etc/kafka/docker/run'),
  java('testcontainers-java-confluent', '/etc/confluent/docker/run'),
  withScram(
    'testcontainers-scram',
    KRAFT,
    `echo '${ADD_USER} "SCRAM-SHA-512=[name=client,password=client-secret]"' >> /etc/confluent/docker/configure`,
  ),
  {
    ...withScram(
      'testcontainers-scram-zookeeper',
      { ...COMMON, KAFKA_BROKER_ID: '1', KAFKA_ZOOKEEPER_CONNECT: 'localhost:2181' },
      `echo '' > /etc/confluent/docker/ensure
echo 'clientPort=2181' > zookeeper.properties
zookeeper-server-start zookeeper.properties &`,
    ),
    afterwards:
      'until nc -z localhost 2181; do sleep 0.1; done; kafka-configs --alter --zookeeper localhost:2181 ' +
      "--entity-type users --entity-name client --add-config 'SCRAM-SHA-512=[password=client-secret]'",
  },
  {
    name: 'testcontainers-go',
    service: {
      environment: { ...KRAFT, CLUSTER_ID: '', KAFKA_LISTENERS: LISTENERS },
      ports: [{ host: MAPPED, container: 9093 }],
      healthcheck: undefined,
      command: waitingFor('/usr/sbin/testcontainers_start.sh', 'bash '),
    },
    start: {
      file: '/usr/sbin/testcontainers_start.sh',
      text: `#!/bin/bash
source /etc/confluent/docker/bash-config
export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:${MAPPED},BROKER://broker:9092
sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' /etc/confluent/docker/configure
echo '${FORMAT} "$(kafka-storage random-uuid)" -c /etc/kafka/kafka.properties' >> /etc/confluent/docker/configure
echo '' > /etc/confluent/docker/ensure
/etc/confluent/docker/configure
/etc/confluent/docker/launch`,
    },
    ready: RUNNING,
  },
  {
    name: 'testcontainers-node-and-python',
    service: {
      environment: {
        ...COMMON,
        KAFKA_BROKER_ID: '1',
        KAFKA_LISTENERS: LISTENERS.replace(/,CON.*/, ''),
      },
      ports: [{ host: MAPPED, container: 9093 }],
      healthcheck: undefined,
      command: waitingFor('/tc-start.sh', 'sh '),
    },
    start: {
      file: '/tc-start.sh',
      text: `#!/bin/bash
echo 'clientPort=2181' > zookeeper.properties
echo 'dataDir=/var/lib/zookeeper/data' >> zookeeper.properties
zookeeper-server-start zookeeper.properties &
export KAFKA_ZOOKEEPER_CONNECT='localhost:2181'
export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:${MAPPED},BROKER://$(hostname -i):9092
. /etc/confluent/docker/bash-config
/etc/confluent/docker/configure
/etc/confluent/docker/launch`,
    },
    ready: /\[KafkaServer id=\d+\] started/,
  },
]
