// A response that cannot be encoded becomes UNKNOWN_SERVER_ERROR, and its connection stays open.
import { expect, test } from 'vitest'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { DescribeConfigs } from '../../../protocol/api/32-describe-configs.ts'
import { apis } from '../../../protocol/api/index.ts'
import { errors } from '../../../protocol/errors.ts'
import { decode, encode } from '../../../protocol/schema/codec.ts'
import { ERROR_CODES, isPresent, type Kind } from '../../../protocol/schema/kind.ts'
import type { Api } from '../../../protocol/schema/message.ts'
import { fallbackErrorResponse } from '../../../src/broker/handlers/dispatch/error-response.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { newTopic } from '../../support/requests.ts'

/** The longest string of the protocol. An error message that quotes it is too long. */
const LONGEST = 'x'.repeat(32_767)

test('the client gets an error for each resource, and keeps its connection', async () => {
  const bench = await BrokerHarness.start()
  const link = bench.link()
  const resources = ['1', LONGEST].map((resourceName) => {
    return { resourceType: 4, resourceName, configurationKeys: null }
  })
  const { results } = link.sendRequest(DescribeConfigs, 4, { resources })
  expect(results).toMatchObject([
    { resourceName: '1', errorCode: errors.UNKNOWN_SERVER_ERROR, configs: [] },
    { resourceName: LONGEST, errorCode: errors.UNKNOWN_SERVER_ERROR },
  ])
  expect(link.state()).toBe('open')
  expect(bench.lines.join('\n')).toMatch(/ERROR.*DescribeConfigsResponse.results.errorMessage/)
})

test('a controller keeps the connection of the broker that forwarded the request', async () => {
  const bench = await ClusterHarness.start({ nodes: 2, voters: 1 })
  bench.lines.length = 0
  const create = (topic: ReturnType<typeof newTopic>) =>
    bench.link(2).send(CreateTopics, 7, { topics: [topic], timeoutMs: 30_000 })
  const bad = create(newTopic('bad', 1, { [LONGEST]: '1' }))
  const good = create(newTopic('good', 1))
  await bench.until(() => bad.response !== undefined && good.response !== undefined, 10)
  expect(bad.response!.topics).toMatchObject([
    { name: 'bad', errorCode: errors.UNKNOWN_SERVER_ERROR },
  ])
  expect(good.response!.topics).toMatchObject([{ name: 'good', errorCode: errors.NONE }])
  expect(bench.lines.filter((line) => /connection from .* closed/.test(line))).toEqual([])
  expect(bench.failures).toEqual([])
})

/** Returns a response with one element in each list of structs, and NaN in each error code. */
function brokenResponse(kind: Kind, version: number): Record<string, unknown> {
  const present = kind.members()!.filter((member) => isPresent(member, version))
  return Object.fromEntries(
    present.map(({ name, kind: inner }) => {
      if (inner.type === '[]struct') return [name, [brokenResponse(inner, version)]]
      return [name, ERROR_CODES.has(name) ? NaN : inner.zero()]
    }),
  )
}

test.each(apis as readonly Api[])('the replacement for $name is an error', (api) => {
  for (let version = api.versions.min; version <= api.versions.max; version++) {
    const failure = fallbackErrorResponse(api, version, brokenResponse(api.response.kind, version))
    const sent = decode(api.response, version, encode(api.response, version, failure))
    expect(JSON.stringify(sent), `version ${version}`).toMatch(/rrorCode":-1/)
  }
})
