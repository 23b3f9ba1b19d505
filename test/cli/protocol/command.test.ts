import { expect, test } from 'vitest'
import { run } from '../../support/command-line.ts'

test('lists the requests, and every message as JSON', async () => {
  expect(await run(['protocol'])).toMatch(/^ *0 {2}Produce +versions \d/m)
  const [first] = JSON.parse(await run(['protocol', '--json']))
  expect(first).toMatchObject({ name: 'ProduceRequest', apiKey: 0 })
})

test('prints the fields of one version', async () => {
  expect(await run(['protocol', 'Fetch', '4'])).toMatch(/isolationLevel +int8/)
})
