import { expect, test } from 'vitest'
import { decode, encode } from '../../../protocol/schema/codec.ts'
import { handlersWithMetrics } from '../../../src/broker/handlers/index.ts'
import { errorResponseFor } from '../../../src/broker/handlers/dispatch/error-response.ts'
import { goldenCases } from '../../protocol/golden.ts'

const WHY = { errorCode: 34, errorMessage: 'no' }

test.each(handlersWithMetrics.map((handler) => [handler.api.name, handler] as const))(
  '%s has an error response in every version',
  (name, { api, min, max }) => {
    const cases = goldenCases(`${name}Request`).filter(({ version }) => {
      return version >= min && version <= max
    })
    expect(cases).not.toEqual([])
    for (const { version, bytes, case: kind } of cases) {
      const rejection = errorResponseFor(api, version, decode(api.request, version, bytes), WHY)
      const response = decode(
        api.response,
        version,
        encode(api.response, version, rejection as never),
      )
      if (kind === 'typical') expect(JSON.stringify(response)).toMatch(/rrorCode":34\b/)
    }
  },
)

test('returns an error entry for each name or number in a request list', () => {
  const rejected = (name, version, request) => {
    const { api } = handlersWithMetrics.find((handler) => handler.api.name === name)!
    return errorResponseFor(api, version, request, WHY)
  }
  const topics = [{ name: 't', partitionIndexes: [3] }]
  expect(rejected('OffsetFetch', 1, { groupId: 'g', topics })).toMatchObject({
    topics: [
      { name: 't', partitions: [{ partitionIndex: 3, committedOffset: -1, errorCode: 34 }] },
    ],
  })
  expect(rejected('OffsetFetch', 2, { groupId: 'g', topics })).toMatchObject({
    topics: [],
    errorCode: 34,
  })
  expect(rejected('FindCoordinator', 4, { coordinatorKeys: ['g'] })).toMatchObject({
    coordinators: [{ key: 'g', nodeId: -1, port: -1, errorCode: 34 }],
  })
})
