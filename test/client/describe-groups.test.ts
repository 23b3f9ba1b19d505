import { afterEach, expect, test, vi } from 'vitest'
import { errors } from '../../protocol/errors.ts'
import { describeGroup, Link } from '../../src/client/index.ts'
import { startHarness } from './cluster-harness.ts'

afterEach(() => void vi.restoreAllMocks())

/** Describes group g on a broker that sends these responses, by API name. */
async function describeWith(responses: Record<string, object>) {
  const { newClient, pass } = await startHarness()
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its own `this`
  const { call } = Link.prototype
  vi.spyOn(Link.prototype, 'call').mockImplementation(async function (this: Link, request) {
    return (responses[request.api.name] as never) ?? call.call(this, request)
  })
  return pass(describeGroup(newClient(), 'g'))
}

function listedButFailing(errorCode: number) {
  return {
    ListGroups: { errorCode: errors.NONE, groups: [{ groupId: 'g', groupType: 'classic' }] },
    DescribeGroups: { groups: [{ groupId: 'g', errorCode, members: [] }] },
  }
}

test('returns undefined for a group that was deleted after it was listed', async () => {
  expect(await describeWith(listedButFailing(errors.GROUP_ID_NOT_FOUND))).toBeUndefined()
})

test('rejects if the group cannot be described', async () => {
  const errorCode = errors.GROUP_AUTHORIZATION_FAILED
  await expect(describeWith(listedButFailing(errorCode))).rejects.toMatchObject({ errorCode })
})

test('rejects if the groups cannot be listed', async () => {
  const errorCode = errors.CLUSTER_AUTHORIZATION_FAILED
  const described = describeWith({ ListGroups: { errorCode, groups: [] } })
  await expect(described).rejects.toMatchObject({ errorCode })
})
