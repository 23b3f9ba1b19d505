// An ID never changes its meaning in a project.
import fs from 'node:fs'
import path from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { beforeEach, expect, test } from 'vitest'
import { fullTest } from '../../support/full-test.ts'
import { skipWithout } from '../../support/platform.ts'
import { FREE_PORTS, repository } from './harness.ts'
import { idsOf, recordSchema } from './ids.ts'

beforeEach((context) => skipWithout(context, 'signals'))

const PAY = recordSchema('Pay')
const PERSON = recordSchema('Person')
const OWN = recordSchema('Own')
const FILES = {
  'seed/seed.yaml': 'schemas: {pay-value: pay.avsc}',
  'seed/pay.avsc': PAY,
  'seed/person.avsc': PERSON,
}
const GROWN = 'schemas: {person-value: person.avsc, pay-value: pay.avsc}'
const MEMORY = 'memory: true'

async function keepsIds(before: string, after: string, commands: string[]) {
  const { write, ok, status } = await repository({ ...FILES, 'samsa.yaml': FREE_PORTS + before })
  await ok('start --detach')
  const first = await status()
  const { producerId, register, schema, call } = idsOf(first)
  const producer = await producerId()
  expect([await register('own', OWN), await register(':.eu:own', OWN)]).toEqual([2, 1])
  write('seed/seed.yaml', GROWN)
  write('samsa.yaml', FREE_PORTS + after)
  for (const command of commands) {
    if (command === 'kill') process.kill(first.pid, 'SIGKILL')
    else await ok(command)
  }
  expect(await producerId()).toBe(producer + 1000)
  expect(await call('GET', '/subjects?deleted=true')).toEqual(['pay-value', 'person-value'])
  expect([await schema(1), await schema(2), await schema(3)]).toEqual([PAY, OWN, PERSON])
  expect([await schema(1, ':.eu:'), await schema(1, 'own')]).toEqual([OWN, OWN])
  expect(await schema(1, 'unknown')).toBe(PAY)
  expect([await register(':.eu:pay', PAY), await register('other', OWN)]).toEqual([2, 2])
}

test('IDs keep their meaning after a reset', () => keepsIds('', '', ['reset --yes']))

for (const [title, before, after, ...commands] of [
  ['two resets of a stopped broker', '', '', 'stop', 'reset -y', 'reset -y', 'start --detach'],
  ['a reset with data-dir', 'data-dir: data', 'data-dir: data', 'reset --yes'],
  ['a change of data-dir', '', 'data-dir: data', 'restart'],
  ['a restart in memory', MEMORY, MEMORY, 'restart'],
  ['a reset in memory', MEMORY, MEMORY, 'reset --yes'],
  ['a kill in memory', MEMORY, MEMORY, 'kill', 'start --detach'],
  ['a move into memory', '', MEMORY, 'restart'],
  ['a move to the disk', MEMORY, '', 'restart'],
  ['a reset with a control port', 'control-port: 0', 'control-port: 0', 'reset --yes'],
] as const)
  fullTest(`IDs keep their meaning after ${title}`, () => keepsIds(before, after, [...commands]))

const IN_MEMORY = '--memory --port 0 --schema-registry-port 0 --no-console'
const EVENTUALLY = { timeout: 60_000, interval: 100 }

for (const options of ['--detach', '--detach --control-port 0', '', '--control-port 0']) {
  fullTest(`without samsa.yaml, IDs outlast a restart of --memory ${options}`, async () => {
    const { root, ok, status, foreground } = await repository()
    const words = `${IN_MEMORY} ${options}`.trim().split(' ')
    const started = words.includes('--detach') ? undefined : await foreground(words)
    if (started === undefined) await ok(['start', ...words])
    const before = idsOf(await status())
    const producer = await before.producerId()
    expect(await before.register('pay', PAY)).toBe(1)
    await ok('restart')
    const { producerId, register, schema } = idsOf(await status())
    expect(await producerId()).toBe(producer + 1000)
    expect([await register('person', PERSON), await schema(1)]).toEqual([2, PAY])
    if (started === undefined) return
    await started.end()
    expect(fs.readdirSync(root)).toEqual(['.git'])
  })
}

fullTest(
  'with a control port, a new broker in memory does not start at producer ID 0',
  async () => {
    const { status, foreground } = await repository()
    const first = await foreground(IN_MEMORY.split(' '))
    await first.end()
    await foreground(['--memory', '--no-console', '--control-port', '0', '--port', first.port])
    expect(await idsOf(await status()).producerId()).toBeGreaterThanOrEqual(1000)
  },
)

fullTest("a second broker, with IDs of its own, does not become the project's", async () => {
  const { ok, status, foreground } = await repository({
    ...FILES,
    'samsa.yaml': FREE_PORTS + MEMORY,
  })
  await ok('start --detach')
  await foreground()
  await ok('stop')
  // A broker looks for a free socket once per second.
  await pause(2500)
  expect((await status()).pid).toBeUndefined()
})

fullTest('IDs are recorded again after samsa-data was deleted under the broker', async () => {
  const { root, ok, status, foreground } = await repository({
    ...FILES,
    'samsa.yaml': FREE_PORTS + MEMORY,
  })
  await foreground()
  fs.rmSync(path.join(root, 'samsa-data'), { recursive: true })
  await expect.poll(async () => (await status()).state, EVENTUALLY).toBe('running')
  expect(await idsOf(await status()).register('own', OWN)).toBe(2)
  await ok('restart')
  expect(await idsOf(await status()).schema(2)).toBe(OWN)
})

fullTest('a seed keeps the IDs without a registry port, until samsa-data is deleted', async () => {
  const withoutRegistry = FREE_PORTS.replace('schema-registry-port: 0\n', '')
  const { root, write, ok, status } = await repository({ ...FILES, 'samsa.yaml': withoutRegistry })
  await ok('start --detach')
  write('seed/seed.yaml', GROWN)
  await ok('reset --yes')
  write('samsa.yaml', FREE_PORTS)
  await ok('restart')
  expect(await idsOf(await status()).schema(1)).toBe(PAY)
  await ok('stop')
  fs.rmSync(path.join(root, 'samsa-data'), { recursive: true })
  await ok('start --detach')
  expect(await idsOf(await status()).schema(1)).toBe(PERSON)
})

fullTest('an import and a permanent deletion outlast later starts', async () => {
  const { ok, status } = await repository({ ...FILES, 'samsa.yaml': FREE_PORTS })
  await ok('start --detach')
  const { register, schema, call } = idsOf(await status())
  expect([await register('own', OWN), await register('gone', '"string"')]).toEqual([2, 3])
  await ok('restart')
  await call('DELETE', '/subjects/gone')
  await call('DELETE', '/subjects/gone?permanent=true')
  expect(await schema(3)).toBeUndefined()
  await ok('reset --yes')
  await call('PUT', '/mode/person', { mode: 'IMPORT' })
  expect(await register('person', PERSON, { id: 2, version: 1 })).toBe(2)
  await ok('reset --yes')
  expect([await schema(2), await schema(3)]).toEqual([PERSON, undefined])
  expect([await register('own', OWN), await register('person', PERSON)]).toEqual([4, 2])
})

fullTest('an incomplete last line is ignored, and other damage names its remedy', async () => {
  const { root, run, ok, status } = await repository({ ...FILES, 'samsa.yaml': FREE_PORTS })
  const journal = path.join(root, 'samsa-data/.samsa-schema-ids')
  await ok('start --detach')
  fs.appendFileSync(journal, '{"schema":{"sub')
  await ok('restart')
  const { register, schema } = idsOf(await status())
  await register('own', OWN)
  await ok('reset --yes')
  expect(await schema(2)).toBe(OWN)
  await ok('stop')
  fs.appendFileSync(journal, 'text\n')
  expect((await run('start --detach')).error).toMatch(/schema-ids is damaged.\s+Delete\s+it/)
  fs.rmSync(journal)
  await ok('start --detach')
})

fullTest('a damaged ID file is found before the broker is stopped', async () => {
  const { write, root, run, ok, status } = await repository({ ...FILES, 'samsa.yaml': FREE_PORTS })
  await ok('start --detach')
  const { pid } = await status()
  for (const file of ['samsa-data/.samsa-schema-ids', 'samsa-data/.samsa-producer-ids']) {
    write(file, 'text\n')
    for (const command of ['restart', 'reset --yes']) {
      expect((await run(command)).error).toMatch(/-ids\s+is\s+damaged/)
      expect(await status()).toMatchObject({ state: 'running', pid })
    }
    fs.rmSync(path.join(root, file))
  }
  await ok('restart')
})

fullTest("a reset names the connected applications, but not Samsa's own clients", async () => {
  const project = `${FREE_PORTS}mqtt-port: 0\nrest-port: 0\ncontrol-port: 0`
  const { run, ok, status } = await repository({ ...FILES, 'samsa.yaml': project })
  await ok('start --detach')
  expect(await run('reset --yes')).toMatchObject({ code: 0, error: '' })
  const client = idsOf(await status()).connect('billing')
  try {
    await client.metadata([])
    expect((await run('reset --yes')).error).toMatch(
      /^Applications are connected: billing\nRestart/,
    )
  } finally {
    await client.close()
  }
})
