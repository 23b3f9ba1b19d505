// Schema files in a project whose broker has a registry.
import { expect, test } from 'vitest'
import { FREE_PORTS, repository } from './harness.ts'
import { fullTest } from '../../support/full-test.ts'

const ORDER = '{"type":"record","name":"Order","fields":[{"name":"id","type":"int"}]}'
const input = '{"id":7}\n'

async function started() {
  const project = await repository({
    'samsa.yaml': FREE_PORTS,
    'seed/seed.yaml': 'topics: {}\n',
    'order.avsc': ORDER,
  })
  await project.ok('start --detach')
  const read = (words: string) => project.ok(`consume ${words} --from-beginning`)
  return { ...project, read }
}

fullTest("produce registers a schema file in the project's registry", async () => {
  const { run, ok, read } = await started()
  expect((await run('produce made --generate 1')).error).toContain('Use --value-schema FILE')
  await ok('produce made --generate 1 --value-schema order.avsc')
  expect(await read('made')).toMatch(/^\{"id":-?\d+\}\n$/)

  for (const schema of ['order.avsc', 'latest', '1'])
    await ok(`produce orders --value-schema ${schema}`, { input })
  expect(await read('orders --raw')).toBe('\0\0\0\0\x01\x0e\n'.repeat(3))
  expect(await read('orders')).toBe(input.repeat(3))
  expect(await read('orders --value-schema order.avsc')).toBe(input.repeat(3))
})

fullTest('a schema file for the keys needs no subject for the values', async () => {
  const { ok, read } = await started()
  await ok('produce keyed --key-schema order.avsc -k |', { input: '{"id":7}|text\n' })
  expect(await read('keyed -k | --raw')).toBe('\0\0\0\0\x01\x0e|text\n')
  expect(await read('keyed -k | --key-schema order.avsc')).toBe('{"id":7}|text\n')
})

test('with --raw, a schema file is not registered, and its records have no schema ID', async () => {
  const { ok, read } = await started()
  await ok('produce bare --value-schema order.avsc --raw', { input })
  expect(await read('bare')).toBe('\x0e\n')
  expect(await read('bare --value-schema order.avsc')).toBe(input)
  expect(await ok('schemas versions --json')).not.toContain('bare-value')
})
