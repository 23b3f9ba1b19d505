// Tests the image's scripts without building an image. The programs that they start are replaced by
// stubs that print their arguments. test/e2e/container-image/ runs the scripts in containers.
import { spawnSync } from 'node:child_process'
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeEach, expect, test } from 'vitest'
import { fullTest, sampledTest } from '../support/full-test.ts'
import { skipWithout } from '../support/platform.ts'

const bin = path.resolve(import.meta.dirname, '../../docker/bin')
const home = mkdtempSync(path.join(tmpdir(), 'samsa-image-'))
afterAll(() => rmSync(home, { recursive: true }))
beforeEach((context) => skipWithout(context, 'container tools'))

function program(name: string, text: string) {
  writeFileSync(path.join(home, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 })
}

function run(script: string, words: string[], variables: Record<string, string> = {}) {
  const env = { PATH: `${home}:${process.env['PATH']}`, ...variables }
  const { status, stdout } = spawnSync(script, words, { env, encoding: 'utf8' })
  return { status, stdout }
}

test('the entry point passes on a variable with a hyphen in its name', () => {
  const name = 'KAFKA_LISTENER_NAME_CLIENT_SCRAM-SHA-512_SASL_JAAS_CONFIG'
  const { stdout } = run(path.join(bin, 'samsa-entrypoint'), ['env'], { [name]: 'module;' })
  expect(stdout).toContain(`${name}=module;\n`)
})

test('`run` first executes additions to `configure` and `ensure`, and exits if they fail', () => {
  const script = path.join(home, 'run')
  symlinkSync(path.join(bin, 'samsa-run-steps'), script)
  program('configure', 'echo "user $NAME"')
  // Testcontainers empties the file in this way, which also removes the shebang line.
  writeFileSync(path.join(home, 'ensure'), '\necho ensured\n', { mode: 0o755 })
  program('launch', 'echo launched "$@"')
  expect(run(script, ['NAME=ann', '--set', 'a=b'])).toEqual({
    status: 0,
    stdout: 'user ann\nensured\nlaunched --set a=b\n',
  })
  appendFileSync(path.join(home, 'configure'), 'exit 3\n')
  expect(run(script, [])).toEqual({ status: 3, stdout: 'user \n' })
})

test('kafka-configs --zookeeper connects to the inter-broker listener instead', () => {
  program('samsa', 'echo "$SAMSA_KAFKA_LAYOUT" "$@"')
  const variables = {
    KAFKA_LISTENERS: 'SECURE://0.0.0.0:9096,OLD_BROKER://:1,BROKER://0.0.0.0:19092',
    KAFKA_INTER_BROKER_LISTENER_NAME: 'BROKER',
  }
  const words = ['--alter', '--zookeeper', 'localhost:2181', '--user', 'ann']
  expect(run(path.join(bin, 'kafka-configs'), words, variables).stdout).toBe(
    '3 kafka configs --alter --zookeeper localhost:2181 --user ann --bootstrap-server localhost:19092\n',
  )
})

sampledTest(3).each([
  [{ SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: 'broker:9092' }, 'schema-registry'],
  [{ KAFKA_REST_ZOOKEEPER_CONNECT: 'zk:2181' }, 'rest-proxy'],
  [{ ROLE_OF_SAMSA: 'schema-registry', KAFKA_BROKER_ID: '1' }, 'schema-registry'],
  [
    { SCHEMA_REGISTRY_URL: 'http://registry', SCHEMA_REGISTRY_PORT: 'tcp://10.0.0.1:8081' },
    'broker',
  ],
  [{ SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: 'broker:9092', KAFKA_NODE_ID: '1' }, 'broker'],
  [{ KAFKA_REST_BOOTSTRAP_SERVERS: 'broker:9092' }, 'rest-proxy'],
  [{ KAFKA_REST_BOOTSTRAP_SERVERS: 'broker:9092', KAFKA_CFG_NODE_ID: '1' }, 'broker'],
])('with %j, the role of the container is %s', (variables, role) => {
  expect(run(path.join(bin, 'samsa-role'), [], variables).stdout).toBe(`${role}\n`)
})

/** Creates a folder that stands in for the container's file system. */
function imageRoot(files: Record<string, string>, executable: string[] = []) {
  const root = mkdtempSync(path.join(home, 'root-'))
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(path.dirname(root + file), { recursive: true })
    writeFileSync(root + file, text, { mode: executable.includes(file) ? 0o755 : 0o644 })
  }
  return { TEST_IMAGE_ROOT: root }
}

sampledTest(2).each([
  ['-z -w 2 broker 29092', '2'],
  ['-zvw3 broker 29092', '3'],
  ['broker 29092 -z -w 4', '4'],
  ['-z broker 29092', '0'],
])('nc %s connects to broker:29092 with timeout %s', (line, seconds) => {
  program('timeout', 'echo "$1 $6 $7"')
  expect(run(path.join(bin, 'nc'), line.split(' ')).stdout).toBe(`${seconds} broker 29092\n`)
})

sampledTest(2).each([
  ['kafka-ready -b a:1 3 20', '--bootstrap-server a:1 --brokers 3 --wait 20'],
  [
    'kafka-ready 1 5 --bootstrap_broker_list=SSL://a:1,SSL://b:2 -c /dev/null',
    '--bootstrap-server a:1,b:2 --command-config /dev/null --brokers 1 --wait 5',
  ],
  ['kafka-ready -c FILE 1 5', '--bootstrap-server c:3 --command-config FILE --brokers 1 --wait 5'],
  ['kafka-ready -z zookeeper:2181 1 5', '--brokers 1 --wait 5'],
])('translates cub %s to samsa ready', (line, expected) => {
  program('samsa', 'echo "$@"')
  const file = path.join(home, 'client.properties')
  writeFileSync(file, 'bootstrap.servers = c:3\r\n')
  const { stdout } = run(path.join(bin, 'cub'), line.replace('FILE', file).split(' '))
  expect(stdout).toBe(`ready ${expected.replace('FILE', file)}\n`)
})

test('cub zk-ready succeeds without a ZooKeeper', () => {
  expect(run(path.join(bin, 'cub'), ['zk-ready', 'zookeeper:2181', '40']).status).toBe(0)
})

test('the REST proxy of a container waits for its broker', () => {
  program('samsa', 'echo "$@"')
  const PATH = `${home}:${bin}:${process.env['PATH']}`
  const { stdout } = run(path.join(bin, 'samsa-entrypoint'), ['rest-proxy', '-b', 'a:1'], { PATH })
  expect(stdout).toBe('rest-proxy --wait 120 -b a:1\n')
})

test("the health check passes the broker's own file and listener options to samsa ready", () => {
  program('samsa', 'echo "$@"')
  const words =
    'node /usr/local/bin/samsa start --memory /s.properties -p 1 --set=a=b --rest-port 2 '
  const root = imageRoot({ '/proc/7/cmdline': words.replaceAll(' ', '\0') })
  expect(run(path.join(bin, 'samsa-health'), [], root).stdout).toBe(
    'ready /s.properties -p 1 --set=a=b\n',
  )
})

test.each([
  ['0A', 0],
  ['01', 1],
])(
  'the health check of a REST proxy whose socket is in state %s exits with %i',
  (state, status) => {
    program('samsa', 'exit 9')
    const row = (own: string, inode: number) => `0: 0:1F92 0:0 ${own} 0:0 0:0 0 1000 0 ${inode} 1\n`
    const root = imageRoot({
      '/proc/1/cmdline': 'node\0/usr/local/bin/samsa\0rest-proxy\0',
      '/proc/1/fd/0': '',
      '/proc/net/tcp': row('0A', 11),
      '/proc/net/tcp6': row(state, 42),
    })
    symlinkSync('socket:[42]', `${root.TEST_IMAGE_ROOT}/proc/1/fd/20`)
    expect(run(path.join(bin, 'samsa-health'), [], root).status).toBe(status)
  },
)

test('init scripts run in order before the first start only, and may set variables', () => {
  const files = {
    '/docker-entrypoint-initdb.d/1.sh': '#!/bin/sh\necho executed\n',
    '/docker-entrypoint-initdb.d/2.sh': 'export NAME=sourced$UNSET\n',
    '/docker-entrypoint-initdb.d/notes.txt': 'exit 1\n',
    '/bitnami/kafka/data/.keep': '',
  }
  const root = imageRoot(files, ['/docker-entrypoint-initdb.d/1.sh'])
  const start = () => run(path.join(bin, 'samsa-init'), ['sh', '-c', 'echo started $NAME'], root)
  expect(start()).toEqual({ status: 0, stdout: 'executed\nstarted sourced\n' })
  expect(start()).toEqual({ status: 0, stdout: 'started\n' })
})

test('a failed init script does not stop the start, and runs again at the next one', () => {
  const script = '/docker-entrypoint-initdb.d/1.sh'
  const files = { [script]: '#!/bin/sh\necho tried\nexit 3\n', '/bitnami/kafka/data/.keep': '' }
  const root = imageRoot(files, [script])
  const start = () => run(path.join(bin, 'samsa-init'), ['echo', 'started'], root).stdout
  expect([start(), start()]).toEqual(['tried\nstarted\n', 'tried\nstarted\n'])
})

test.each(['exit 0', 'exit 3', 'set -eu; echo "$UNSET"'])(
  'a sourced init script that ends with `%s` does not stop the start',
  (text) => {
    const root = imageRoot({ '/docker-entrypoint-initdb.d/1.sh': `export NAME=ann\n${text}\n` })
    const started = run(path.join(bin, 'samsa-init'), ['sh', '-c', 'echo started $NAME'], root)
    expect(started).toEqual({ status: 0, stdout: 'started ann\n' })
  },
)

test('init scripts run once on a volume at /bitnami that is still empty', () => {
  const root = imageRoot({ '/docker-entrypoint-initdb.d/1.sh': 'echo ran\n' })
  const start = () => run(path.join(bin, 'samsa-init'), ['true'], root).stdout
  expect([start(), start()]).toEqual(['ran\n', ''])
})

sampledTest(2).each([
  [{ '/data/meta.properties': '' }, {}, true],
  [{ '/own/meta.properties': '' }, { KAFKA_LOG_DIRS: '/own,/other' }, true],
  [{ '/data/meta.properties': '' }, { KAFKA_LOG_DIRS: '/own' }, false],
  [{}, {}, false],
])('a new container says if its init scripts meet kept data: %j, %j', (files, variables, says) => {
  const root = imageRoot({ ...files, '/docker-entrypoint-initdb.d/1.sh': 'echo ran\n' })
  const command = ['-c', `"${path.join(bin, 'samsa-init')}" true 2>&1`]
  const start = () => run('/bin/sh', command, { ...root, ...variables }).stdout
  const first = start()
  expect([first.includes('already holds data'), first.endsWith('ran\n')]).toEqual([says, true])
  expect(start()).toBe('')
})

test('a folder mounted at /seed becomes the seed of the broker', () => {
  program('samsa-role', 'echo broker')
  program('samsa-init', 'echo "$@"')
  const start = () => run(path.join(bin, 'samsa-run'), ['--memory'], { TEST_IMAGE_ROOT: home })
  expect(start().stdout).toBe('samsa-volume samsa start --memory\n')
  mkdirSync(path.join(home, 'seed'))
  expect(start().stdout).toBe(`samsa-volume samsa start --seed=${home}/seed --memory\n`)
})

fullTest(
  "the entry point passes Samsa's commands to Samsa, even if the system has the same name",
  () => {
    program('samsa', 'echo samsa "$@"')
    for (const name of ['topics', 'groups', 'export', 'help', 'status', 'logs']) {
      expect(run(path.join(bin, 'samsa-entrypoint'), [name, '-x']).stdout).toBe(
        `samsa ${name} -x\n`,
      )
    }
  },
)

test.each([
  ['tini', 0],
  ['samsa-init', 9],
])('if a client command is a child of %s, the health check exits with %i', (parent, status) => {
  program('samsa', 'exit 9')
  const root = imageRoot({
    '/proc/2/comm': `${parent}\n`,
    '/proc/3/cmdline': 'node\0/usr/local/bin/samsa\0consume\0orders\0',
    '/proc/3/status': 'Name:\tnode\nPPid:\t2\n',
  })
  expect(run(path.join(bin, 'samsa-health'), [], root).status).toBe(status)
})

test('the broker gets the gateway of each network', () => {
  program('samsa-init', 'echo "$SAMSA_CONTAINER_HOST"')
  const routes = 'eth0 00000000 0100590A\neth1 00000000 0101590A\neth1 0001590A 00000000\n'
  const PATH = `${home}:${bin}:${process.env['PATH']}`
  const variables = { PATH, ...imageRoot({ '/proc/net/route': routes }) }
  expect(run(path.join(bin, 'samsa-run'), [], variables).stdout).toBe('10.89.0.1,10.89.1.1\n')
})
