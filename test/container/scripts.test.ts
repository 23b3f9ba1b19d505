// The scripts of the image, without an image: programs that say what they were given stand in for
// those that they start. main.ts runs them in containers.
import { spawnSync } from 'node:child_process'
import { appendFileSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, expect, test } from 'vitest'

const bin = path.resolve(import.meta.dirname, '../../docker/bin')
const home = mkdtempSync(path.join(tmpdir(), 'samsa-image-'))
afterAll(() => rmSync(home, { recursive: true }))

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

test('`run` does what was added to `configure` and `ensure` first, and ends where that fails', () => {
  const script = path.join(home, 'run')
  symlinkSync(path.join(bin, 'samsa-run-steps'), script)
  program('configure', 'echo "user $NAME"')
  // Emptied as Testcontainers does it: not even a first line is left.
  writeFileSync(path.join(home, 'ensure'), '\necho ensured\n', { mode: 0o755 })
  program('launch', 'echo launched "$@"')
  expect(run(script, ['NAME=ann', '--set', 'a=b'])).toEqual({
    status: 0,
    stdout: 'user ann\nensured\nlaunched --set a=b\n',
  })
  appendFileSync(path.join(home, 'configure'), 'exit 3\n')
  expect(run(script, [])).toEqual({ status: 3, stdout: 'user \n' })
})

test('kafka-configs asks the listener between brokers in place of ZooKeeper', () => {
  program('samsa', 'echo "$@"')
  const variables = {
    KAFKA_LISTENERS: 'SECURE://0.0.0.0:9096,OLD_BROKER://:1,BROKER://0.0.0.0:19092',
    KAFKA_INTER_BROKER_LISTENER_NAME: 'BROKER',
  }
  const words = ['--alter', '--zookeeper', 'localhost:2181', '--user', 'ann']
  expect(run(path.join(bin, 'kafka-configs'), words, variables).stdout).toBe(
    'kafka configs --alter --bootstrap-server localhost:19092 --user ann\n',
  )
})

test.each([
  [{ SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: 'broker:9092' }, 'schema-registry'],
  [
    { SCHEMA_REGISTRY_URL: 'http://registry', SCHEMA_REGISTRY_PORT: 'tcp://10.0.0.1:8081' },
    'broker',
  ],
  [{ SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: 'broker:9092', KAFKA_NODE_ID: '1' }, 'broker'],
])('with %j a container is a %s', (variables, role) => {
  expect(run(path.join(bin, 'samsa-role'), [], variables).stdout).toBe(`${role}\n`)
})
