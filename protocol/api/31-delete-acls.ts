// Deletes the ACLs that match the given filters and returns them.
//
//   Version  Kafka   Change
//   1        2.0     oldest version that Apache Kafka 4 supports
//   2        2.5     first flexible version
//   3        3.3     resource type USER
import { api, array, int16, int32, int8, string } from '../schema/index.ts'

export const DeleteAcls = api(31, 'DeleteAcls', {
  versions: '1-3',
  flexible: '2+',
  listeners: ['broker', 'controller'],
  request: {
    filters: array({
      resourceTypeFilter: int8,
      resourceNameFilter: string.nullable(),
      patternTypeFilter: int8.default(3),
      principalFilter: string.nullable(),
      hostFilter: string.nullable(),
      operation: int8,
      permissionType: int8,
    }),
  },
  response: {
    throttleTimeMs: int32,
    filterResults: array({
      errorCode: int16,
      errorMessage: string.nullable(),
      matchingAcls: array({
        errorCode: int16,
        errorMessage: string.nullable(),
        resourceType: int8,
        resourceName: string,
        patternType: int8.default(3),
        principal: string,
        host: string,
        operation: int8,
        permissionType: int8,
      }),
    }),
  },
})
