import { createPrivateKey } from 'node:crypto'
import { request as httpsRequest } from 'node:https'
import * as fc from 'fast-check'
import { Kafka, logLevel, type SASLOptions } from 'kafkajs'
import { describe, expect, test } from 'vitest'
import { StartFailure } from '../../base/start-failure.ts'
import { StartFlags } from '../../src/docker-api/redpanda/flags.ts'
import { kafkaListenersOf } from '../../src/docker-api/redpanda/listeners.ts'
import { mergeSettings } from '../../src/docker-api/redpanda/settings.ts'
import { ownCertificates } from '../../src/security/local-ca.ts'
import { fullTest, sampledTest } from '../support/full-test.ts'
import { demultiplexed, type Docker, runWithDocker } from './docker-client.ts'
import { tar } from './tar.ts'
import { sampleSize } from '../support/sample.ts'

const IMAGE = 'docker.redpanda.com/redpandadata/redpanda:v24.2.7'
const MARKER = '# Injected by testcontainers\n'
const START = ['redpanda', 'start', '--mode=dev-container', '--smp=1']
const SCRIPT = ['sh', '-c', 'while [ ! -f /start.sh ]; do sleep 0.1; done; /start.sh']
const NODE_COMMAND = ['sh', '-c', `echo 'Waiting for script...'; ${SCRIPT[2]}`]

/** Starts a container, whose server may still wait for uploads. */
async function start(docker: Docker, Cmd: readonly string[], Env: readonly string[] = []) {
  const exposed = [9092, 8081, 8082, 9644].map((port) => [`${port}/tcp`, {}])
  const created = await docker.call('POST /containers/create', {
    Image: IMAGE,
    Cmd,
    Env,
    ExposedPorts: Object.fromEntries(exposed),
    HostConfig: { PublishAllPorts: true },
  })
  expect(created.status, created.json.message).toBe(201)
  const id = created.json.Id
  await docker.start(id)
  const { Ports } = (await docker.call(`GET /containers/${id}/json`)).json.NetworkSettings
  const portOf = (port: number) => Number(Ports[`${port}/tcp`][0].HostPort)
  return {
    id,
    portOf,
    upload: async (name: string, text: string) => docker.upload(id, await tar({ name, text })),
    log: async () =>
      demultiplexed((await docker.call(`GET /containers/${id}/logs?stdout=1`)).bytes).stdout,
    http: (
      port: number,
      path: string,
      { login = '', body = undefined as object | undefined, type = 'application/json' } = {},
    ) =>
      fetch(`http://localhost:${portOf(port)}${path}`, {
        headers: { 'content-type': type, ...(login && { authorization: `Basic ${btoa(login)}` }) },
        ...(body && { method: 'POST', body: JSON.stringify(body) }),
      }),
  }
}

interface Files {
  readonly bootstrap?: string
  readonly authentication?: string
  readonly more?: string
  readonly others?: Readonly<Record<string, string>>
  readonly variables?: readonly string[]
}

/** Starts a container as the modules for Java and Go do. */
async function withFiles(docker: Docker, files: Files = {}) {
  const container = await start(docker, ['/entrypoint-tc.sh', ...START], files.variables)
  for (const [name, text] of Object.entries(files.others ?? {})) await container.upload(name, text)
  await container.upload('/etc/redpanda/.bootstrap.yaml', MARKER + (files.bootstrap ?? ''))
  expect(await container.log()).toBe('')
  const uploaded = await container.upload(
    '/etc/redpanda/redpanda.yaml',
    `${MARKER}redpanda:
  kafka_api:
    - { name: external, address: 0.0.0.0, port: 9092, authentication_method: ${files.authentication ?? 'none'} }
    - { name: my.alias, address: my.alias, port: 9093, authentication_method: ${files.authentication ?? 'none'} }
  advertised_kafka_api:
    - { name: external, address: localhost, port: ${container.portOf(9092)} }
    - { name: my.alias, address: my.alias, port: 9093 }
${files.more ?? ''}`,
  )
  return { ...container, error: uploaded.json.message }
}

async function createTopic(port: number, options: { sasl?: SASLOptions; ssl?: object } = {}) {
  const brokers = [`localhost:${port}`]
  const admin = new Kafka({
    brokers,
    ...options,
    logLevel: logLevel.NOTHING,
    retry: { retries: 0 },
  }).admin()
  try {
    await admin.connect()
    await admin.createTopics({ topics: [{ topic: 'orders' }] })
    const { topics } = await admin.fetchTopicMetadata({ topics: ['orders'] })
    return {
      partitions: topics[0].partitions.length,
      ...(await admin.describeCluster()).brokers[0],
    }
  } catch (error) {
    return { error: String(error.errors?.[0] ?? error) }
  } finally {
    await admin.disconnect()
  }
}

const scram = (username: string, password: string) => ({
  sasl: { mechanism: 'scram-sha-256', username, password } as const,
})
const user = (username: string) => ({ username, password: 'secret', algorithm: 'SCRAM-SHA-256' })

describe('startup', () => {
  test('waits for redpanda.yaml, and serves Kafka, the registry and the proxy', async () => {
    const { notices } = await runWithDocker(async (docker) => {
      const bootstrap =
        'superusers:\n  []\ndefault_topic_partitions: 3\ndata_transforms_enabled: true'
      const { portOf, log, http } = await withFiles(docker, { bootstrap })
      expect(await log()).toContain('Successfully started Redpanda!')
      expect(await createTopic(portOf(9092))).toEqual({
        partitions: 3,
        nodeId: 0,
        host: 'localhost',
        port: portOf(9092),
      })
      const schema = await http(8081, '/subjects/orders-value/versions', {
        body: { schema: '"int"' },
      })
      expect(await schema.json()).toMatchObject({ id: 1 })
      const type = 'application/vnd.kafka.json.v2+json'
      const sent = await http(8082, '/topics/orders', { type, body: { records: [{ value: 1 }] } })
      expect(await sent.json()).toMatchObject({ offsets: [{ offset: 0 }] })
    })
    expect(notices).toContain(`Replaced ${IMAGE} with Samsa, which behaves as Apache Kafka does`)
    expect(notices).toContain("Ignored Redpanda's properties data_transforms_enabled.")
    expect(notices).not.toContain('Nothing listens')
  })

  test('reads the flags of an uploaded script', async () => {
    const { notices } = await runWithDocker(async (docker) => {
      const { portOf, upload, log } = await start(docker, SCRIPT)
      await upload(
        '/start.sh',
        '#!/bin/bash\n/usr/bin/rpk redpanda start --check=false --node-id 4 \\\n' +
          '--kafka-addr PLAINTEXT://0.0.0.0:29092,OUTSIDE://0.0.0.0:9092 ' +
          `--advertise-kafka-addr PLAINTEXT://127.0.0.1:29092,OUTSIDE://127.0.0.1:${portOf(9092)} ` +
          '--set redpanda.enable_idempotence=true --set "redpanda.default_topic_partitions=2" ',
      )
      expect(await log()).toContain('Started Kafka API server')
      expect(await createTopic(portOf(9092))).toMatchObject({
        partitions: 2,
        nodeId: 4,
        host: '127.0.0.1',
      })
    })
    expect(notices).not.toContain('Ignored')
  })

  sampledTest(4).for([
    { bootstrap: MARKER, marker: MARKER },
    { bootstrap: 'superusers: []', marker: MARKER },
    { bootstrap: MARKER, marker: '' },
    { bootstrap: MARKER, marker: MARKER, overwritten: 'redpanda: { node_id: 1 }' },
  ])('waits for the redpanda.yaml that follows the Node.js script, with %j', async (files) => {
    await runWithDocker(async (docker) => {
      const { upload, log, portOf } = await start(docker, NODE_COMMAND)
      await upload('/etc/redpanda/.bootstrap.yaml', files.bootstrap)
      if (files.overwritten) await upload('/etc/redpanda/redpanda.yaml', files.overwritten)
      await upload('/start.sh', '#!/bin/bash\nrpk redpanda start --mode dev-container')
      expect(await log()).toBe('Waiting for script...\n')
      await upload('/etc/redpanda/redpanda.yaml', `${files.marker}redpanda: { node_id: 7 }`)
      expect(await createTopic(portOf(9092))).toMatchObject({ nodeId: 7 })
    })
  })

  test("uses a test's own files that precede its script, with BOM and CRLF", async () => {
    await runWithDocker(async (docker) => {
      const { upload, portOf } = await start(docker, NODE_COMMAND)
      await upload('/etc/redpanda/.bootstrap.yaml', '\uFEFFdefault_topic_partitions: 2\r\n')
      await upload('/etc/redpanda/redpanda.yaml', '\uFEFFredpanda:\r\n  node_id: 7\r\n')
      await upload('/start.sh', '\uFEFF#!/bin/bash\r\nrpk redpanda start \\\r\n --smp 1\r\n')
      expect(await createTopic(portOf(9092))).toMatchObject({ nodeId: 7, partitions: 2 })
    })
  })

  test("waits for redpanda.yaml if a shell runs the module's entrypoint", async () => {
    await runWithDocker(async (docker) => {
      const { log } = await start(docker, ['sh', '-c', 'exec /entrypoint-tc.sh redpanda start'])
      expect(await log()).toBe('')
    })
  })

  sampledTest(3).for([
    'sleep 0.1; /start.sh',
    'sh /start.sh',
    'chmod +x /start.sh && exec /bin/bash /start.sh',
  ])("accepts '%s' after the wait for a script", async (end) => {
    await runWithDocker(async (docker) => {
      const command = ['sh', '-c', SCRIPT[2].replace(/\/start.sh$/, end)]
      const { upload, log } = await start(docker, command)
      await upload('/start.sh', 'rpk redpanda start')
      expect(await log()).toContain('Started Kafka API server')
    })
  })

  sampledTest(4).for([
    [[]],
    [START],
    [['/usr/bin/rpk', ...START]],
    [['sh', '-c', 'exec rpk redpanda start --seeds localhost']],
  ])('starts at once with the command %j', async ([command]) => {
    await runWithDocker(async (docker) => {
      const { portOf } = await start(docker, command, ['KAFKA_NUM_PARTITIONS=9'])
      expect(await createTopic(portOf(9092))).toMatchObject({ partitions: 1 })
    })
  })

  test("lets --set and --like override Redpanda's properties", async () => {
    const { notices } = await runWithDocker(
      async (docker) => {
        const { portOf } = await withFiles(docker, { bootstrap: 'default_topic_partitions: 3' })
        expect(await createTopic(portOf(9092))).toMatchObject({ partitions: 5 })
      },
      { flags: ['--set', 'num.partitions=5', '--like', '3.9'] },
    )
    expect(notices).toContain('behaves as Apache Kafka 3.9 does')
  })
})

describe('security', () => {
  const basic = `
schema_registry:
  schema_registry_api: [{ name: main, port: 8081, authentication_method: http_basic }]
pandaproxy:
  pandaproxy_api: [{ name: main, port: 8082, authentication_method: http_basic }]`

  test('authenticates and authorizes the users of the Admin API on every port', async () => {
    await runWithDocker(async (docker) => {
      const bootstrap = 'superusers:\n  - admin\nkafka_enable_authorization: true'
      const { portOf, http } = await withFiles(docker, {
        bootstrap,
        authentication: 'sasl',
        more: basic,
      })
      for (const name of ['admin', 'guest']) {
        expect((await http(9644, '/v1/security/users', { body: user(name) })).status).toBe(200)
      }
      const port = portOf(9092)
      expect((await createTopic(port, scram('admin', 'wrong'))).error).toMatch(
        /authentication failed/i,
      )
      expect((await createTopic(port, scram('guest', 'secret'))).error).toMatch(/authoriz/i)
      expect(await createTopic(port, scram('admin', 'secret'))).toMatchObject({ partitions: 1 })
      for (const [login, status] of [
        ['', 401],
        ['guest:wrong', 401],
        ['guest:secret', 200],
      ] as const) {
        expect((await http(8081, '/subjects', { login })).status).toBe(status)
        expect((await http(8082, '/topics', { login })).status).toBe(status)
      }
      expect(await (await http(8082, '/topics', { login: 'guest:secret' })).json()).toEqual([])
      expect(await (await http(8082, '/topics', { login: 'admin:secret' })).json()).toEqual([
        'orders',
      ])
    })
  })

  fullTest('applies enable_sasl to listeners that name no method', async () => {
    await runWithDocker(async (docker) => {
      const flags = [
        '--set',
        'redpanda.enable_sasl=true',
        '--set',
        'redpanda.superusers=["a", "admin"]',
      ]
      const { portOf } = await start(
        docker,
        [...START, ...flags],
        ['RP_BOOTSTRAP_USER=admin:secret'],
      )
      expect(await createTopic(portOf(9092))).toHaveProperty('error')
      expect(await createTopic(portOf(9092), scram('admin', 'secret'))).toMatchObject({
        partitions: 1,
      })
    })
  })

  sampledTest(4).for([
    'redpanda.kafka_api=[{"address":"0.0.0.0","port":9092,"authentication_method":"sasl"}]',
    'redpanda={"rpc_server":{"port":33145},"enable_sasl":true}',
    'redpanda.rack= --set redpanda.enable_sasl=true',
    'redpanda.enable_sasl=yes',
  ])('requires SASL after --set %s, and exports a variable', async (setting) => {
    await runWithDocker(async (docker) => {
      const script =
        'export RP_BOOTSTRAP_USER=admin:secret\n' +
        `rpk redpanda start --set ${setting} --set redpanda.superusers=[admin]`
      const port = (await start(docker, ['sh', '-c', script])).portOf(9092)
      expect(await createTopic(port, scram('admin', 'secret'))).toMatchObject({ partitions: 1 })
      expect((await createTopic(port)).error).toMatch(/Closed connection|SASL/)
    })
  })

  test('reads JSON in --set as it does in a file', async () => {
    const name = fc.stringMatching(/^[a-z_]{1,5}$/)
    const { section } = fc.letrec((tie) => ({
      section: fc.dictionary(name, tie('value'), { maxKeys: 3 }),
      value: fc.oneof(
        { maxDepth: 3 },
        fc.constantFrom('sasl', 'host:9092', '/tls/key.pem', 9092, true),
        fc.array(tie('value'), { maxLength: 3 }),
        tie('section'),
      ),
    }))
    const settingsOf = (node: string, line: string) =>
      mergeSettings({ node }, new StartFlags(line, {}, 'host'))
    await fc.assert(
      fc.property(section, (redpanda) => {
        expect(settingsOf('', `--set 'redpanda=${JSON.stringify(redpanda)}' --smp 1`)).toEqual(
          settingsOf(JSON.stringify({ redpanda }), ''),
        )
      }),
      { seed: 102, numRuns: sampleSize(200) },
    )
  })

  test('names the security settings that have no effect', async () => {
    const { notices } = await runWithDocker(async (docker) => {
      const settings = [
        'redpanda.kafka_api[0].authentication_method=sasl',
        'redpanda.admin_api_tls=[{ name: other, enabled: true }]',
        'pandaproxy_client.scram_password=hunter2',
        'pandaproxy_client.brokers=[]',
        'schema_registry.mode_mutability=false',
      ].flatMap((setting) => ['--set', setting])
      await start(docker, [...START, '--kafka-addr', 'external://0.0.0.0:9092', ...settings])
    })
    expect(notices).toContain("Ignored the security settings for the name '' in redpanda.kafka_api")
    expect(notices).toContain("for the name 'other' in redpanda.admin_api_tls")
    expect(notices).toContain(
      'properties schema_registry.mode_mutability, pandaproxy_client.scram_password.',
    )
    expect(notices).not.toContain('hunter2')
  })

  test('keeps the TLS settings if only advertised addresses are declared', () => {
    const line = '--advertise-kafka-addr a://a:1,b://b:2 --set redpanda.kafka_api_tls.enabled=true'
    const flags = new StartFlags(line, {}, 'host')
    const { bound } = kafkaListenersOf(mergeSettings({}, flags), flags)
    expect(bound.map(({ tls }) => tls !== undefined)).toEqual([true, true])
  })

  test('lets only a superuser create users if admin_api_require_auth is set', async () => {
    await runWithDocker(async (docker) => {
      const { http } = await withFiles(docker, {
        bootstrap: 'superusers: [admin]\nadmin_api_require_auth: true',
        variables: ['RP_BOOTSTRAP_USER=admin:secret'],
      })
      const create = async (login: string, body: object = user('guest')) =>
        (await http(9644, '/v1/security/users', { login, body })).status
      expect((await http(9644, '/')).status).toBe(404)
      expect([await create(''), await create('admin:wrong')]).toEqual([401, 401])
      expect([await create('admin:secret'), await create('guest:secret')]).toEqual([200, 403])
      expect(await create('admin:secret', { ...user('x'), algorithm: 'MD5' })).toBe(400)
      expect(await create('admin:secret', { ...user('x'), password: 1 })).toBe(400)
      expect(await create('admin:secret', { ...user('x'), password: '${A}' })).toBe(400)
    })
  })

  fullTest('serves TLS with the uploaded certificate', async () => {
    const { caCertificate, broker } = ownCertificates(['localhost'], Date.now())
    const others = {
      '/tls/key.pem': createPrivateKey(broker).export({ type: 'sec1', format: 'pem' }).toString(),
      '/tls/cert.pem': broker.slice(broker.indexOf('-----BEGIN CERTIFICATE')),
    }
    const tls = 'enabled: true, key_file: /tls/key.pem, cert_file: /tls/cert.pem'
    const more = `  kafka_api_tls: [{ name: external, ${tls} }]\n  admin_api_tls: [{ ${tls} }]`
    await runWithDocker(async (docker) => {
      const { portOf, error } = await withFiles(docker, { others, more })
      expect(error).toBeUndefined()
      expect(await createTopic(portOf(9092), { ssl: { ca: [caCertificate] } })).toMatchObject({
        partitions: 1,
      })
      const status = await new Promise((resolve, reject) => {
        const options = { ca: caCertificate, agent: false }
        httpsRequest(`https://localhost:${portOf(9644)}/`, options, (response) =>
          resolve(response.resume().statusCode),
        )
          .on('error', reject)
          .end()
      })
      expect(status).toBe(404)
    })
  })
})

describe('errors', () => {
  test('rejects other admin requests and rpk, and prints the reason', async () => {
    const { notices } = await runWithDocker(async (docker) => {
      const { id, http } = await start(docker, START)
      expect((await http(9644, '/v1/cluster/health_overview')).status).toBe(501)
      expect((await docker.exec(id, 'rpk topic create orders')).exitCode).toBe(127)
    })
    expect(notices).toContain('does not serve GET /v1/cluster/health_overview')
    expect(notices).toContain("cannot execute 'rpk' in a Redpanda container")
  })

  sampledTest(3).for([
    [['topic', 'create', 'orders']],
    [['rpk', 'acl', 'user', 'create', '-p', 'hunter2']],
    [['sh', '-c', 'rpk redpanda start & rpk topic create orders']],
    [['sh', '-c', 'rpk redpanda start\nrpk topic create orders']],
    [['sh', '-c', 'RP_BOOTSTRAP_USER=admin:hunter2 rpk redpanda start']],
    [['sh', '-c', 'export RP_BOOTSTRAP_USER=admin:hunter2 && rpk redpanda start']],
    [['sh', '-c', 'echo hunter2 > /password; rpk redpanda start']],
    [['sh', '-c', `rpk redpanda config set redpanda.enable_sasl true; ${SCRIPT[2]}`]],
    [['sh', '-c', `${SCRIPT[2]} & rpk topic create orders`]],
  ])('rejects the command %j', async ([Cmd]) => {
    const { notices } = await runWithDocker((docker) =>
      docker.call('POST /containers/create', { Image: IMAGE, Cmd }),
    )
    expect(notices).toContain('runs no rpk command or shell')
    expect(notices).not.toContain('hunter2')
  })

  sampledTest(5).for<[Files, string]>([
    [{ bootstrap: 'a: 1\nb: [' }, 'Cannot read .bootstrap.yaml'],
    [{ bootstrap: 'a: &a [*a]' }, 'Cannot read .bootstrap.yaml'],
    [{ bootstrap: 'password: *hunter2' }, 'Cannot read .bootstrap.yaml'],
    [{ bootstrap: 'password: |hunter2' }, 'in line 2'],
    [{ more: '    - { name: external, address: b, port: 1 }' }, 'advertised_kafka_api'],
    [{ bootstrap: 'default_topic_partitions: many' }, 'default_topic_partitions'],
    [{ bootstrap: 'sasl_mechanisms: [SCRAM, GSSAPI]', authentication: 'sasl' }, 'GSSAPI'],
    [{ authentication: 'mtls_identity' }, "authentication_method 'mtls_identity'"],
    [{ more: '  seed_servers: [{ host: { address: other } }]' }, 'cluster of several containers'],
    [{ more: '  admin: { port: 9092 }' }, "Invalid port '9092'"],
    [
      { more: '  admin_api_tls: [{ enabled: true, key_file: /etc/hosts }]' },
      "'/etc/hosts', does not exist",
    ],
    [{ more: '  admin_api_tls: [{ enabled: true, key_file: /etc }]' }, "'/etc', does not exist"],
    [{ variables: ['RP_BOOTSTRAP_USER=admin'] }, 'Invalid RP_BOOTSTRAP_USER'],
    [{ variables: ['RP_BOOTSTRAP_USER=admin:${A}'] }, 'unresolved placeholder'],
  ])('does not start with %j', async ([files, reason]) => {
    await runWithDocker(async (docker) => {
      const { id, error } = await withFiles(docker, files)
      expect(error).toContain(`Samsa cannot start ${IMAGE}.`)
      expect(error).toContain(reason)
      expect(error).not.toContain('hunter2')
      expect((await docker.call(`GET /containers/${id}/json`)).json.State.ExitCode).toBe(1)
    })
  })

  test('names the flags behind an invalid listener', async () => {
    await runWithDocker(async (docker) => {
      const flags = ['--kafka-addr=a://0.0.0.0:9092,b://0.0.0.0:9092']
      await expect(start(docker, [...START, ...flags])).rejects.toThrow(
        /both use port 9092\..* The listeners come from --kafka-addr/,
      )
    })
  })

  test('rejects a --config that names another file', async () => {
    await runWithDocker(async (docker) => {
      await start(docker, [...START, '--config', '/etc/redpanda/redpanda.yaml'])
      await expect(start(docker, [...START, '--config=/my.yaml'])).rejects.toThrow(
        'does not read /my.yaml (from --config)',
      )
    })
  })

  test('reads any text as settings, or explains why not', async () => {
    const pieces = [
      'redpanda',
      ':',
      ' ',
      '\n',
      '- ',
      '[',
      ']',
      '{',
      '}',
      '&a ',
      '*a',
      '!!',
      '.',
      '=',
      '--set ',
      '__proto__',
      '0',
    ]
    const text = fc.array(fc.constantFrom(...pieces), { maxLength: 20 }).map((all) => all.join(''))
    await fc.assert(
      fc.property(text, text, (node, line) => {
        try {
          expect(mergeSettings({ node }, new StartFlags(line, {}, 'host'))).toBeInstanceOf(Map)
        } catch (error) {
          expect(error).toBeInstanceOf(StartFailure)
        }
      }),
      { seed: 102, numRuns: sampleSize(500) },
    )
  })
})
