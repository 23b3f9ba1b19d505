import { beforeEach, expect, test } from 'vitest'
import { DescribeUserScramCredentials } from '../../../protocol/api/50-describe-user-scram-credentials.ts'
import { errors } from '../../../protocol/errors.ts'
import { newRecord } from '../../../src/broker/controller/records.ts'
import { encodeRecord } from '../../../src/broker/controller/record-codec.ts'
import { scanMetadataLog } from '../../../src/broker/raft/scan.ts'
import { dataBatch } from '../../../src/broker/raft/snapshot.ts'
import { BrokerHarness, DATA } from '../../support/broker-harness.ts'
import type { RawLink } from '../../support/raw-link.ts'

let bench: BrokerHarness
let link: RawLink

beforeEach(async () => {
  bench = await BrokerHarness.start()
  link = bench.link()
})

test('reports missing credentials and rejects a duplicated user', () => {
  const send = (names: readonly string[] | null) => {
    const users = names?.map((name) => ({ name })) ?? null
    return link.sendRequest(DescribeUserScramCredentials, 0, { users })
  }
  expect(send(null)).toMatchObject({ errorCode: errors.NONE, results: [] })
  expect(send(['ann']).results).toMatchObject([
    { user: 'ann', errorCode: errors.RESOURCE_NOT_FOUND, credentialInfos: [] },
  ])
  expect(send(['ann', 'ann']).results).toMatchObject([{ errorCode: errors.DUPLICATE_RESOURCE }])
})

test('describes credentials written by Apache Kafka, without an error message', async () => {
  await bench.stop()
  const secrets = { salt: Buffer.from('s'), storedKey: Buffer.from('k') }
  const credential = { name: 'ann', mechanism: 1, ...secrets, serverKey: Buffer.from('k') }
  const record = newRecord('UserScramCredentialRecord', 0, { ...credential, iterations: 4096 })
  appendMetadata(encodeRecord(record))
  await bench.start()
  const response = bench.link().sendRequest(DescribeUserScramCredentials, 0, { users: null })
  const credentialInfos = [{ mechanism: 1, iterations: 4096 }]
  expect(response.results).toEqual([
    { user: 'ann', errorCode: errors.NONE, errorMessage: '', credentialInfos },
  ])
})

function appendMetadata(value: Buffer): void {
  const directory = `${DATA}/__cluster_metadata-0`
  const { endOffset, lastEpoch } = scanMetadataLog(bench.memory, directory)
  const batch = dataBatch([value], { baseOffset: endOffset, epoch: lastEpoch, timestampMs: 0 })
  const segment = bench.memory.readdir(directory).filter((name) => name.endsWith('.log'))
  const file = bench.memory.open(`${directory}/${segment.sort().at(-1)!}`, 'read-write')
  file.write(batch, 0, batch.length, file.size())
  file.close()
}

test('samsa.scram.users needs no secure listener, and a later addition is reported', async () => {
  const ann = 'samsa.scram.users=SCRAM-SHA-256=[name=ann,password=secret]'
  const harness = await BrokerHarness.start({ set: [ann] })
  const { results } = harness.link().sendRequest(DescribeUserScramCredentials, 0, { users: null })
  expect(results).toMatchObject([{ user: 'ann' }])
  await harness.stop()
  await harness.start([`${ann} SCRAM-SHA-256=[name=bob,password=secret]`])
  expect(harness.lines.filter((line) => line.includes('samsa.scram.users'))).toEqual([
    expect.stringMatching(/WARN.* entry 2 of/),
  ])
})

test.each([
  ['is invalid', ['samsa.scram.users=ann:secret']],
  [
    'needs a later release',
    ['samsa.scram.users=SCRAM-SHA-256=[name=ann,password=secret]', 'samsa.release.version=3.4'],
  ],
])('even without a secure listener, a start fails if samsa.scram.users %s', async (_, set) => {
  const failure = await BrokerHarness.start({ set }).catch((error) => error)
  expect(failure).toMatchObject({ name: 'StartFailure', message: expect.stringMatching(/scram/i) })
  expect(failure.message).not.toContain('secret')
})
