// Replaces the entire configuration of resources, so omitted keys revert to their defaults. Prefer
// IncrementalAlterConfigs.
//
//   Version  Kafka   Change
//   0        0.11.0  initial version
//   1        2.0     the broker responds before it throttles, instead of after
//   2        2.8     first flexible version
import { api, array, bool, int16, int32, int8, string } from '../schema/index.ts'

export const AlterConfigs = api(33, 'AlterConfigs', {
  versions: '0-2',
  flexible: '2+',
  listeners: ['broker', 'controller'],
  request: {
    resources: array({
      resourceType: int8,
      resourceName: string,
      configs: array({ name: string, value: string.nullable() }),
    }),
    validateOnly: bool,
  },
  response: {
    throttleTimeMs: int32,
    responses: array({
      errorCode: int16,
      errorMessage: string.nullable(),
      resourceType: int8,
      resourceName: string,
    }),
  },
})
