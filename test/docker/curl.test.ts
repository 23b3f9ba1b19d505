// Tests the image's minimal curl against a local HTTP server.
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { beforeEach, expect, onTestFinished, test } from 'vitest'
import { skipWithout } from '../support/platform.ts'
import { ImageRoot } from './image-root.ts'
import { sampledTest } from '../support/full-test.ts'

beforeEach((context) => skipWithout(context, 'container tools'))

/** The server echoes each request, with the next of `statuses` or else with 200. */
async function curl(line: string, statuses: number[] = []) {
  const server = createServer(async (request, response) => {
    const echo = `${request.method} ${request.headers['content-type']} ${await text(request)}`
    response.writeHead(statuses.shift() ?? 200, { 'X-Echo': 'yes' }).end(echo)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const url = `127.0.0.1:${(server.address() as AddressInfo).port}`
  return new ImageRoot({ '/body': 'a\r\nb\n' }).run(['curl', ...line.split(' '), url])
}

const FORM = 'application/x-www-form-urlencoded'

sampledTest(3).each([
  ['-sH content-type:a/b -d {"é":1}', 'POST a/b {"é":1}'],
  ['-XDELETE -d a=1 --data-raw @b --data c', `DELETE ${FORM} a=1&@b&c`],
  ['-d @body', `POST ${FORM} ab`],
  ['--data-binary @body -H Content-Type:', 'POST undefined a\r\nb\n'],
  ['--json {} -o - --url', 'POST application/json {}'],
])('curl %s sends %j', async (line, stdout) => {
  expect(await curl(line)).toEqual({ status: 0, stdout })
})

test('curl -i prints the response headers', async () => {
  expect((await curl('-i')).stdout).toMatch(/^HTTP\/1.1 200 OK\r\nX-Echo: yes\r\n.*\r\n\r\nGET/s)
})

sampledTest(5).each([
  ['-f --retry 1 --retry-delay 0.01', [503], 0],
  ['-f --retry 1 --retry-delay 0.01', [503, 503], 22],
  ['-f --retry 1 --retry-delay 0.01', [404], 22],
  ['-f --retry 1 --retry-delay 0.01 --retry-all-errors', [404], 0],
  ['-d @missing', [], 26],
  ['--retry often', [], 2],
])('curl %s with the responses %j exits with %i', async (line, statuses, status) => {
  expect((await curl(line, statuses)).status).toBe(status)
})
