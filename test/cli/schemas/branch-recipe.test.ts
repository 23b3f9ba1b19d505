// Runs the guide's command that checks a branch's seed against the seed of the main branch.
import { expect, test } from 'vitest'
import { fullTest } from '../../support/full-test.ts'
import { readManual } from '../../support/manual.ts'
import { samsaProgram } from '../../support/samsa-process.ts'
import { FREE_PORTS, repository } from '../project/harness.ts'

const ID = { name: 'id', type: 'int' }

function checkout(folder: string, ...fields: object[]): Record<string, string> {
  return {
    [`${folder}/samsa.yaml`]: FREE_PORTS,
    [`${folder}/seed/seed.yaml`]:
      'topics: { orders: { records: orders.jsonl } }\nschemas: { orders-value: order.avsc }',
    [`${folder}/seed/orders.jsonl`]: '{"value":{"id":1}}\n',
    [`${folder}/seed/order.avsc`]: JSON.stringify({ type: 'record', name: 'Order', fields }),
  }
}

fullTest.each([
  ['no change', [ID], /^/, true],
  ['a field with a default', [ID, { name: 'n', type: 'int', default: 0 }], /orders-value/, true],
  ['a narrower type', [ID], /is not BACKWARD compatible/, false, 'long'],
])('%s', async (_, fields, message, passes, typeOnMain = 'int') => {
  const { run } = await repository({
    ...checkout('main', { ...ID, type: typeOnMain }),
    ...checkout('branch', ...fields),
  })
  const guide = readManual('docs/add-ons/schema-registry.md')
  const [, flags, command] = /^samsa (run --no-project .*) samsa (.*)$/m.exec(guide)!
  const words = [
    ...flags!.split(' '),
    process.execPath,
    await samsaProgram(),
    ...command!.split(' '),
  ]
  const { code, out, error } = await run(words, { folder: 'branch' })
  expect([code === 0, out + error]).toEqual([passes, expect.stringMatching(message)])
})

// In the built program, the registry client has its own copy of each error class.
test('the program passes a compatible change of a registered schema', async () => {
  const { ok } = await repository({
    ...checkout('main', ID),
    ...checkout('branch', ID, { name: 'n', type: 'int', default: 0 }),
  })
  const run = 'run --no-project --schema-registry --seed main/seed --'.split(' ')
  const check = 'schemas check orders-value --schema branch/seed/order.avsc'.split(' ')
  const out = await ok([...run, process.execPath, await samsaProgram(), ...check])
  expect(out).toContain('is compatible with orders-value')
})
