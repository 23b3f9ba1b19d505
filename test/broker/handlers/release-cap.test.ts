// Tests samsa.like. The expected responses were recorded from a running Apache Kafka 3.9.2.
import { describe, expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { ApiVersions } from '../../../protocol/api/18-api-versions.ts'
import { ConsumerGroupDescribe } from '../../../protocol/api/69-consumer-group-describe.ts'
import { ShareGroupDescribe } from '../../../protocol/api/77-share-group-describe.ts'
import { StreamsGroupDescribe } from '../../../protocol/api/89-streams-group-describe.ts'
import { errors } from '../../../protocol/errors.ts'
import { decode } from '../../../protocol/schema/codec.ts'
import { KAFKA_RELEASES } from '../../../src/config/kafka-releases.ts'
import { loadConfig } from '../../../src/config/load.ts'
import RECORDED from '../../e2e/apache-kafka/releases/responses-3.9.2.json' with { type: 'json' }
import { batchOf } from '../../support/batches.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import type { RawLink } from '../../support/raw-link.ts'
import { produced, produceDraft } from '../../support/requests.ts'

const SOFTWARE = { clientSoftwareName: 'app', clientSoftwareVersion: '1.0' }
const SAMSA = { ...SOFTWARE, clientSoftwareName: 'samsa' }

function startLike(release: string, ...more: string[]): Promise<BrokerHarness> {
  return BrokerHarness.start({ set: [`samsa.like=${release}`, ...more] })
}

function levelsOn(link: RawLink, software = SOFTWARE): Record<string, number> {
  const { finalizedFeatures } = link.sendRequest(ApiVersions, 3, software)
  return Object.fromEntries(finalizedFeatures.map((each) => [each.name, each.maxVersionLevel]))
}

describe('compared with Apache Kafka 3.9.2', () => {
  const isListing = ({ api, version }: (typeof RECORDED)[number]): boolean =>
    api === 'ApiVersions' && version <= 4

  test.each(RECORDED.filter(isListing))(
    'ApiVersions v$version lists the same versions and features',
    async ({ version, response }) => {
      const theirs = decode(ApiVersions.response, version, Buffer.from(response!, 'hex'))
      const ours = (await startLike('3.9')).link().sendRequest(ApiVersions, version, SOFTWARE)
      expect(ours.apiKeys.toSorted((a, b) => a.apiKey - b.apiKey)).toEqual(theirs.apiKeys)
      expect(new Set(ours.supportedFeatures)).toEqual(new Set(theirs.supportedFeatures))
      expect(ours.finalizedFeatures).toEqual(theirs.finalizedFeatures)
    },
  )

  test.each(RECORDED.filter((each) => !isListing(each)))(
    '$api v$version is rejected in the same way',
    async ({ apiKey, version, request, response }) => {
      const harness = await startLike('3.9')
      const link = harness.link()
      const sent = link.sendAny(apiKey, version, Buffer.from(request, 'hex'))
      harness.settle()
      expect(sent.response?.toString('hex') ?? null).toBe(response)
      expect(link.state()).toBe(response === null ? 'closed' : 'open')
    },
  )
})

test.each([
  ['3.6', []],
  ['3.9.2', []],
  ['4.0', ['consumer']],
  ['4.1', ['consumer']],
  ['4.2', ['consumer', 'share', 'streams']],
])('release %s offers the group protocols %j', async (release, expected) => {
  const harness = await startLike(release)
  const draft = { groupIds: ['g'], includeAuthorizedOperations: false }
  const sent = {
    consumer: harness.link().send(ConsumerGroupDescribe, 0, draft),
    share: harness.link().send(ShareGroupDescribe, 1, draft),
    streams: harness.link().send(StreamsGroupDescribe, 0, draft),
  }
  harness.settle()
  const offered = Object.entries(sent).filter(([, { response }]) => {
    return response !== undefined && response.groups[0]!.errorCode !== errors.UNSUPPORTED_VERSION
  })
  expect(offered.map(([protocol]) => protocol)).toEqual(expected)
})

test('the newest release offers the same versions and levels as no limit', async () => {
  const capped = (await startLike(Object.keys(KAFKA_RELEASES).at(-1)!)).link()
  const plain = (await BrokerHarness.start()).link()
  const apisOn = (link: RawLink) => link.sendRequest(ApiVersions, 4, SOFTWARE).apiKeys
  expect(apisOn(capped)).toEqual(apisOn(plain))
  expect(levelsOn(capped)).toEqual(levelsOn(plain))
})

test('does not change the stored feature levels', async () => {
  const harness = await startLike('3.6')
  expect(levelsOn(harness.link())).toEqual({ 'metadata.version': 14 })
  await harness.stop()
  await harness.start([])
  expect(levelsOn(harness.link())).toEqual(levelsOn((await BrokerHarness.start()).link()))
})

test('does not report a higher level than the stored one', async () => {
  const harness = await startLike('4.2', 'samsa.release.version=3.9')
  expect(levelsOn(harness.link())).toEqual({ 'metadata.version': 21 })
})

test('names the key in the log when it closes a connection', async () => {
  const harness = await startLike('3.9')
  harness.link().send(Metadata, 13, { topics: [] })
  harness.settle()
  expect(harness.lines.join('\n')).toContain('(supported versions with samsa.like=3.9: 0-12)')
})

test.each([
  ['broker-2-fetcher', SAMSA, true],
  ['samsa-cluster', SAMSA, true],
  ['broker-2-markers', SAMSA, true],
  ['samsa-cli', SAMSA, false],
  ['broker-2-statistics', SAMSA, false],
  ['broker-2-fetcher-0', SOFTWARE, false],
  ['broker-2-fetcher', SOFTWARE, false],
])('client %s with software %j is exempt: %s', async (clientId, software, isExempt) => {
  const harness = await startLike('3.6')
  const link = harness.link({ clientId })
  expect('transaction.version' in levelsOn(link, software)).toBe(isExempt)
  const sent = link.send(Metadata, 13, { topics: [] })
  harness.settle()
  expect(sent.response !== undefined).toBe(isExempt)
})

test('an Apache Kafka follower is exempt, because it does not negotiate versions', async () => {
  const harness = await startLike('3.6')
  const draft = { maxWaitMs: 0, minBytes: 0, topics: [], forgottenTopicsData: [] }
  const [follower, consumer] = ['broker-2-fetcher-0', 'app'].map((clientId) =>
    harness.link({ clientId }).send(Fetch, 18, draft),
  )
  harness.settle()
  expect(follower!.response?.errorCode).toBe(errors.NONE)
  expect(consumer!.response).toBeUndefined()
})

test('brokers replicate over the client listener', async () => {
  const cluster = await ClusterHarness.start({ set: ['samsa.like=3.6'] })
  await cluster.createTopic('t', [1, 2, 3])
  const sent = cluster.link(1).send(Produce, 9, { ...produceDraft('t', batchOf(['a'])), acks: -1 })
  await cluster.until(() => sent.response !== undefined)
  expect(produced(sent.response).errorCode).toBe(errors.NONE)
  expect(cluster.valuesOnDisk(3, 't-0')).toEqual(['a'])
  expect(levelsOn(cluster.link(2))).toEqual({ 'metadata.version': 14 })
  expect(levelsOn(cluster.controllerLink(2))).toHaveProperty(['group.version'], 1)
})

test.each(['3.5', '5.0', '3', '3x9', '3.9-IV0'])('rejects the value %s', (value) => {
  expect(() => loadConfig({ set: [`samsa.like=${value}`] })).toThrow(
    'expected an Apache Kafka release from 3.6 to ',
  )
})

test('SAMSA_LIKE sets the key, unless it is empty', () => {
  const likeOf = (SAMSA_LIKE: string) => loadConfig({ environment: { SAMSA_LIKE } })
  expect(likeOf('3.9').get('samsa.like')).toBe('3.9')
  expect(likeOf('').get('samsa.like')).toBeNull()
})
