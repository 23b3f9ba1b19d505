// Deletes groups that have no members.
//
//   Version  Kafka   Change
//   0        1.1     initial version
//   1        2.0     the broker responds before it throttles, instead of after
//   2        2.4     first flexible version
//   3        4.4     response adds errorMessage
import { api, array, int16, int32, string } from '../schema/index.ts'

export const DeleteGroups = api(42, 'DeleteGroups', {
  versions: '0-3',
  flexible: '2+',
  request: { groupsNames: array(string) },
  response: {
    throttleTimeMs: int32,
    results: array({
      groupId: string,
      errorCode: int16,
      errorMessage: string.since(3).nullable().default(null).ignorable(),
    }),
  },
})
