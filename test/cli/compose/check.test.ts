// Tests the check that `samsa compose` runs on its own result.
import { describe, expect, test } from 'vitest'
import { KAFKA, projectWith, type Services } from './harness.ts'

const apply = (services: Services, ...words: string[]) => projectWith(services).apply(...words)
const failure = (services: Services) =>
  apply(services).then(
    () => 'no error',
    (error) => error.message.replaceAll('\n', ' '),
  )
const bind = (source: string, target: string) => ({ type: 'bind', source, target })
const BITNAMI = { image: 'bitnami/kafka:3.7', volumes: [bind('/shop/data', '/bitnami')] }
const shell = (script: string) => ['sh', '-c', script]

describe('settings', () => {
  test.each([
    [{ KAFKA_NUM_PARTITIONS: 'many' }, "Invalid value 'many' for num.partitions"],
    [{ KAFKA_AUTHORIZER_CLASS_NAME: 'com.acme.Rules' }, 'a custom Java authorizer'],
    [{ KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092' }, 'Unsupported SASL mechanism GSSAPI'],
    [{ KAFKA_LISTENERS: 'SSL://:9092', KAFKA_SSL_KEYSTORE_FILENAME: 'k.jks' }, 'does not exist'],
    [{ KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: 'a:1,b:1' }, 'Set controller.quorum.voters'],
    [{ KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://_{HOSTNAME_COMMAND}:9092' }, 'does not run HOST'],
  ])('writes nothing if the broker would reject %j', async (environment, reason) => {
    const kafka = { ...KAFKA, environment }
    expect(await failure({ kafka })).toMatch(
      new RegExp(`^kafka cannot start on Samsa.*${reason}.*--keep`),
    )
    const project = projectWith({ kafka })
    await project.apply().catch(() => undefined)
    expect(project.context.fs.readdir('.')).toEqual(['compose.yaml'])
  })

  test.each([
    ['cp-schema-registry', { SCHEMA_REGISTRY_LISTENERS: '8081' }, "Invalid entry '8081'"],
    ['cp-schema-registry', { SCHEMA_REGISTRY_LISTENERS: 'https://:8081' }, 'Invalid TLS settings'],
    ['cp-kafka-rest', { KAFKA_REST_AUTHENTICATION_METHOD: 'BASIC' }, 'only if it connects'],
  ])('checks %s with %j', async (image, environment, reason) => {
    expect(await failure({ kafka: KAFKA, extra: { image, environment } })).toContain(reason)
  })

  const invalid = { ...KAFKA, environment: { KAFKA_NUM_PARTITIONS: 'many' } }

  test('only warns about a service whose profile is not enabled', async () => {
    const services = { kafka: KAFKA, old: { ...invalid, profiles: ['old'] } }
    expect((await apply(services)).warnings).toContain('old: It cannot start on Samsa. Invalid')
    await expect(apply(services, '--profile', 'old')).rejects.toThrow('old cannot start')
  })

  test.each([
    ['/etc/kafka/docker/run', true],
    ['export KAFKA_NUM_PARTITIONS=2; /etc/kafka/docker/run', false],
    ['kafka-server-start /etc/kafka/kafka.properties --override num.partitions=2', false],
  ])('follows the command %s, and warns: %s', async (script, warns) => {
    const { warnings } = await apply({ kafka: { ...invalid, command: shell(script) } })
    expect(warnings.includes('unless its scripts correct this')).toBe(warns)
  })

  test('reads mounted files, and only warns if one may still be created', async () => {
    const environment = {
      KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092',
      KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN',
      KAFKA_OPTS: '-Djava.security.auth.login.config=/opt/bitnami/kafka/config/own/jaas.conf',
    }
    const volumes = [bind('/shop/secrets', '/opt/kafka/config/own')]
    const project = projectWith({ kafka: { ...KAFKA, environment, volumes } })
    expect((await project.apply()).warnings).toMatch(/as they are now.*jaas.conf does not exist/)
    const module = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_a="b";'
    project.context.addFile('/shop/secrets/jaas.conf', `KafkaServer { ${module} };`)
    expect((await project.apply()).warnings).not.toContain('start')
  })

  test("names the files that may belong to the old image's user", async () => {
    const environment = {
      KAFKA_CFG_LISTENERS: 'SASL_PLAINTEXT://:9092',
      KAFKA_CLIENT_PASSWORDS_FILE: '/run/passwords',
    }
    const volumes = [bind('/shop/passwords', '/run/passwords')]
    const project = projectWith({ kafka: { ...BITNAMI, environment, volumes } })
    project.context.addFile('/shop/passwords', 'secret')
    expect((await project.apply()).warnings).toContain(`read /run/passwords, set 'user: "1001"'`)
  })

  test('checks a mounted server.properties', async () => {
    const volumes = [bind('/shop/config', '/mnt/shared/config')]
    const project = projectWith({ kafka: { ...KAFKA, volumes } })
    project.context.addFile('/shop/config/server.properties', 'num.partitions=many')
    await expect(project.apply()).rejects.toThrow(/server.properties,\sline\s1/)
  })

  test('rejects a mounted script that selects the old data', async () => {
    const volumes = [bind('/shop', '/shop')]
    const kafka = { ...KAFKA, ports: [{ target: 9092 }], command: ['/shop/start.sh'], volumes }
    const project = projectWith({ kafka })
    project.context.addFile('/shop/start.sh', 'KAFKA_LOG_DIRS=/shop/data /etc/kafka/docker/run')
    await expect(project.apply()).rejects.toThrow(/sets\sthe\sdirectory\s\/shop\/data/)
  })

  test.each([
    ['1@a:9093,2@b:9093', {}, undefined],
    ['1@a:9093,2@10.0.0.2:19093', {}, undefined],
    ['1@a:9093,2@b:9094', {}, 'matches 2@b:9094'],
    ['1@a:9093,2@b:9093,3@c:9093', {}, 'matches 3@c:9093'],
    ['1@a:9093,2@b:9093', { a: { condition: 'service_healthy' } }, 'b starts later'],
  ])('checks the voters %s with the dependencies %j', async (voters, depends_on, problem) => {
    const node = (id: string) => ({
      ...KAFKA,
      environment: {
        KAFKA_NODE_ID: id,
        KAFKA_CONTROLLER_QUORUM_VOTERS: voters,
        KAFKA_LISTENERS: 'PLAINTEXT://:9092,CONTROLLER://:9093',
        KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
      },
    })
    const { warnings } = await apply({ a: node('1'), b: { ...node('2'), depends_on } })
    if (problem) expect(warnings).toContain(problem)
    else expect(warnings).not.toContain('voters')
  })
})

describe('commands', () => {
  const RUN = '/opt/bitnami/scripts/kafka/run.sh'

  test.each([
    `/opt/bitnami/scripts/kafka/setup.sh && ${RUN}`,
    '/entrypoint.sh /run.sh & until nc -z localhost 9092; do sleep 1; done; wait',
    `echo a=b >>/opt/bitnami/kafka/config/server.properties; exec ${RUN}`,
    `printf x >/tmp/own.sh; cd /tmp && ./own.sh; $TOOL; ${RUN}`,
    `TOPICS="kafka-topics.sh --bootstrap-server kafka:9092"; ${RUN} & $TOPICS --list`,
    `ready() { ./opt/bitnami/kafka/bin/kafka-topics.sh --list; }; ${RUN} & ready`,
  ])('accepts %s', async (script) => {
    expect((await apply({ kafka: { ...BITNAMI, command: shell(script) } })).warnings).toBe('')
  })

  test.each([
    [`. /opt/bitnami/scripts/libkafka.sh; ${RUN}`, 'lack /opt/bitnami/scripts/libkafka.sh.'],
    [`export IP="$(ip route | jq .)"; ${RUN}`, 'lack ip, jq.'],
    [`cp /etc/hosts /tmp/; /tmp/own.sh; ${RUN}`, 'lack /tmp/own.sh.'],
    [`timeout -s KILL 5 bash -ec 'dub wait zk 2181 5'; ${RUN}`, 'lack dub.'],
    ['kafka-server-start.sh /etc/kafka/server.properties', 'lack /etc/kafka/server.properties.'],
    [`echo x >/etc/kafka/kraft/a; ${RUN}`, 'lack /etc/kafka/kraft.'],
    [`sed -i s/a/b/ ${RUN}; ${RUN}`, `only root can write ${RUN}`],
    [`${RUN} & kafka-topics.sh --list --zookeeper zk`, 'uses ZooKeeper'],
  ])('warns about %s', async (script, problem) => {
    const { warnings } = await apply({ kafka: { ...BITNAMI, command: shell(script) } })
    expect(warnings).toContain(problem)
  })

  test("follows mounted scripts from the old image's working directory", async () => {
    const volumes = [bind('/shop', '/scripts'), bind('/init', '/docker-entrypoint-initdb.d')]
    const kafka = { ...BITNAMI, volumes, ports: [{ target: 9092 }], command: ['scripts/a.sh'] }
    const { apply, context } = projectWith({ kafka })
    context.addFile('/shop/a.sh', `#!/bin/bash\n/scripts/a.sh\n/scripts/b.py\n/scripts/c\n${RUN}`)
    context.addFile('/shop/b.py', '#!/usr/bin/env python3\nimport os')
    context.addFile('/init/users.sh', 'keytool -list')
    const result = await apply()
    expect(result.kafka['working_dir']).toBe('/')
    expect(result.warnings).toContain('lack python3, /scripts/c. ')
    expect(result.warnings).toMatch(/users.sh may fail.* lack keytool\./)
  })

  test.each(['post_start', 'pre_stop'])('checks a %s hook', async (kind) => {
    const hooks = [{ command: ['create-topics.sh'], user: 'kafka' }]
    const { warnings } = await apply({ kafka: { image: 'wurstmeister/kafka', [kind]: hooks } })
    expect(warnings).toMatch(new RegExp(`${kind} hook may fail.* lack create-topics.sh`))
    expect(warnings).toContain('hook runs as kafka')
  })

  test.each([
    [['CMD', '/opt/bitnami/scripts/kafka/healthcheck.sh'], true],
    [['CMD', 'kafka-metadata-shell.sh', '--snapshot', 'x'], true],
    [['CMD-SHELL', 'ub kafka-ready 1 5 || exit 1'], true],
    [['CMD-SHELL', 'grep started /opt/kafka/logs/server.log'], true],
    [['CMD-SHELL', 'curl -f localhost:8090/kafka/v3/clusters'], true],
    [['CMD-SHELL', 'echo >/dev/tcp/localhost/9092'], false],
    [['CMD-SHELL', '/bin/kafka-topics --list | grep -q ps >/dev/null 2>&1'], false],
    [['NONE'], false],
  ])('replaces the health check %j: %s', async (words, isReplaced) => {
    const { kafka } = await apply({ kafka: { ...KAFKA, healthcheck: { test: words } } })
    expect('test' in Object(kafka['healthcheck'])).toBe(isReplaced)
  })

  test("warns about a mount that hides Samsa's installation", async () => {
    const volumes = [{ type: 'volume', source: 'all', target: '/opt/bitnami/kafka' }]
    expect((await apply({ kafka: { ...BITNAMI, volumes } })).warnings).toContain("hides Samsa's")
  })
})

test.for([
  [
    { command: ['kafka-server-start.sh', 'x', '--override', 'sasl.enabled.mechanisms=PLAIN'] },
    'sasl.enabled',
  ],
  [
    { volumes: [{ type: 'bind', source: '/s', target: '/x/server.properties' }] },
    'authorizer.class',
  ],
  [{ deploy: { replicas: 3 } }, 'separate\\scluster'],
] as const)('writes nothing if %j would be open or split', async ([service, text]) => {
  const environment = { KAFKA_ZOOKEEPER_CONNECT: 'zk:2181', KAFKA_ADVERTISED_HOST_NAME: 'kafka' }
  const project = projectWith({ kafka: { image: 'wurstmeister/kafka', environment, ...service } })
  project.context.addFile('/s', '#sasl.enabled.mechanisms=PLAIN\nauthorizer.class.name=a.B\n')
  await expect(project.apply()).rejects.toThrow(new RegExp(`${text}.*Nothing was written`, 's'))
})
