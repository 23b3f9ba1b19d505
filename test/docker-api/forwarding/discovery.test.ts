// Tests how Samsa finds the user's engine. Only the sockets of fake engines are ever contacted.
import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { engineCandidates, findEngine } from '../../../src/docker-api/forwarding/discovery.ts'
import { fakeContext } from '../../cli/fake-context.ts'
import { fakeEngine } from './fake-engine.ts'

function candidates(variables = {}, files: Record<string, string> = {}) {
  const context = fakeContext({ environment: { HOME: '/me', ...variables } })
  for (const [name, text] of Object.entries(files)) context.addFile(`/me/${name}`, text)
  return engineCandidates({ ...context, platform: 'linux', uid: 7 })
}

test('prefers DOCKER_HOST, then docker.host, then the context, then the usual sockets', () => {
  const digest = createHash('sha256').update('vm').digest('hex')
  const context = {
    '.docker/config.json': '{"currentContext":"vm"}',
    [`.docker/contexts/meta/${digest}/meta.json`]: '{"Endpoints":{"docker":{"Host":"unix:///c"}}}',
  }
  const all = { ...context, '.testcontainers.properties': 'docker.host=unix\\:///b' }
  expect(candidates({ DOCKER_HOST: 'npipe:////./pipe/a' }, all)).toEqual([String.raw`\\.\pipe\a`])
  expect(candidates({}, all)).toEqual(['/b'])
  expect(candidates({}, context)).toEqual(['/c'])
  expect(candidates({}, { '.docker/config.json': '{' })).toContain('/run/user/7/docker.sock')
  expect(() => candidates({ DOCKER_CONTEXT: 'gone' })).toThrow("the Docker context 'gone'")
})

test.for([
  'tcp://docker.invalid:2375',
  'ssh://me@docker.invalid',
  'npipe:////docker.invalid/pipe/a',
  'unix:////docker.invalid/pipe/a',
])('rejects %s', (DOCKER_HOST) => {
  expect(() => candidates({ DOCKER_HOST })).toThrow('expected a local socket')
})

test('takes the first candidate that responds', async () => {
  const [first, second] = [await fakeEngine(), await fakeEngine()]
  const all = [`${first.address}-missing`, first.address, second.address]
  expect((await findEngine(all, new VirtualClock(), expect.unreachable)).socketPath).toBe(
    first.address,
  )
  expect(second.requests).toEqual([])
})

test('waits for an engine that is waking up, and says so', async () => {
  const clock = new VirtualClock()
  const { address } = await fakeEngine({
    'GET /_ping': (_, response) => {
      clock.advance(29_000)
      response.end('OK')
    },
  })
  const notices = []
  const engine = await findEngine([address], clock, (message) => notices.push(message))
  expect(engine.socketPath).toBe(address)
  expect(notices).toEqual([expect.stringContaining('Waiting up to 30 s')])
})

test('fails after 30 seconds, with the reason for each candidate', async () => {
  const clock = new VirtualClock()
  const { address } = await fakeEngine({ 'GET /_ping': () => clock.advance(30_000) })
  await expect(findEngine([`${address}-missing`, address], clock, () => undefined)).rejects.toThrow(
    /missing \(ENOENT\)\n.* \(no response within 30 s\)/,
  )
})
