// Tests when the image's health check expects a server, and when it can do without `samsa ready`.
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { beforeEach, expect, onTestFinished, test } from 'vitest'
import { skipWithout } from '../support/platform.ts'
import { ImageRoot } from './image-root.ts'
import { sampledTest } from '../support/full-test.ts'

beforeEach((context) => skipWithout(context, 'container tools'))

const TINI = 'tini -s -- samsa-entrypoint'
const LISTENERS = { KAFKA_LISTENERS: 'PLAINTEXT://:9092' }
const NOT_READY = '#!/bin/sh\nexit 1\n'
const cmdline = (line: string) => `${line} `.replaceAll(' ', '\0')
const stat = (startTime: number) => `7 (node) S${' 0'.repeat(18)} ${startTime} 0\n`

sampledTest(3).each([
  [`${TINI} sleep infinity`, {}, 0],
  [`${TINI} sleep infinity`, LISTENERS, 0],
  ['tail -f /dev/null', {}, 0],
  [`${TINI} bash`, {}, 0],
  ['sh -c cub kafka-ready 1 60; kafka-topics --list', { KAFKA_BROKER_ID: 'ignored' }, 0],
  ['bash /topics.sh', {}, 0],
  ['bash /broker.sh', {}, 1],
  ['sh -c sleep 9;./broker.sh', {}, 1],
  [`${TINI} /etc/confluent/docker/run`, {}, 1],
  [`${TINI} start`, {}, 1],
  [`${TINI} sh -c samsa start & sleep infinity`, {}, 1],
  ['sh -c until [ -f /later.sh ]; do sleep 1; done; /later.sh', LISTENERS, 1],
])('without a server, `%s` with %j has the status %i', async (line, variables, status) => {
  const root = new ImageRoot({
    '/bin/samsa': NOT_READY,
    '/proc/1/cmdline': cmdline(line),
    '/topics.sh': 'kafka-topics --list\nsleep infinity\n',
    '/broker.sh': 'sleep 9\n/etc/kafka/docker/run\n',
  })
  expect((await root.run(['samsa-health'], variables)).status).toBe(status)
})

/** Returns a container that has passed one check. From then on, `samsa ready` fails in it. */
async function checkedOnce(request: string, response: string) {
  const server = createServer((socket) => {
    socket.once('data', () => socket.end(Buffer.from(response.replaceAll(' ', ''), 'hex')))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const { port } = server.address() as AddressInfo
  const root = new ImageRoot({
    '/bin/samsa': `#!/bin/sh\necho ready at 127.0.0.1:${port} ${request}\n`,
    '/dev/shm/.keep': '',
    '/proc/1/cmdline': cmdline('sleep infinity'),
    '/proc/7/cmdline': cmdline('node /usr/local/bin/samsa start'),
    '/proc/7/stat': stat(100),
  })
  expect((await root.run(['samsa-health'])).status).toBe(0)
  root.write('/bin/samsa', NOT_READY)
  return root
}

const ONE_BROKER = '00000040 00000001 00000000 00000001'

sampledTest(4).each([
  ['Metadata', ONE_BROKER, 0],
  ['Metadata', '00000040 00000001 00000000 00000000', 1],
  ['Metadata', '', 1],
  ['ApiVersions', '00000040 00000001 0000 00000009 0000', 0],
  ['ApiVersions', '00000040 00000001 0023 00000009 0000', 1],
  ['', ONE_BROKER, 1],
])('a later check with %j and the response %j exits with %i', async (request, response, status) => {
  const root = await checkedOnce(request, response)
  expect((await root.run(['samsa-health'])).status).toBe(status)
})

test.each([
  ['restarted', '/proc/7/stat', stat(200)],
  ['exited', '/proc/7/cmdline', ''],
])('an earlier success does not count for a broker that has %s', async (_, file, text) => {
  const root = await checkedOnce('Metadata', ONE_BROKER)
  root.write(file, text)
  expect((await root.run(['samsa-health'])).status).toBe(1)
})
