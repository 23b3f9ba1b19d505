// Plants bugs in the client, which its assertions must turn into errors instead of lost records.
import { afterEach, expect, test, vi } from 'vitest'
import { BatchBuilder } from '../../protocol/records/builder.ts'
import { Codecs } from '../../protocol/records/index.ts'
import { CompletedFetch } from '../../src/client/fetch/completed-fetch.ts'
import { consume, Producer } from '../../src/client/index.ts'
import { send, startHarness } from './cluster-harness.ts'

const BROKEN = { name: 'BrokenInvariant' }

afterEach(() => void vi.restoreAllMocks())

test('a reader fails if it drops fetched records', async () => {
  const { create, write, newClient, pass } = await startHarness()
  await create('t', 1)
  for (const letter of 'ab') await write('t', [letter.repeat(600_000)])
  vi.spyOn(CompletedFetch.prototype, 'take').mockImplementationOnce(function (
    this: CompletedFetch,
  ) {
    this.isDrained = true
  })
  const reader = consume(newClient(), 't', { codecs: new Codecs() })
  await expect(pass(reader.next())).rejects.toMatchObject(BROKEN)
})

test('a producer stops before it reuses a sequence number', async () => {
  const { create, newClient, pass } = await startHarness()
  await create('t', 1)
  const producer = new Producer({ client: newClient() })
  await pass(send(producer, 't', { value: 'a' }))
  vi.spyOn(BatchBuilder.prototype, 'build').mockImplementationOnce(function (
    this: BatchBuilder,
    fields,
  ) {
    return this.build({ ...fields, baseSequence: 0 })
  })
  for (const value of 'bc') {
    expect((await pass(send(producer, 't', { value }))).error).toMatchObject(BROKEN)
  }
})
