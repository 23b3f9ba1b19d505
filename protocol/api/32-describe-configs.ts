// Describes the configuration of topics, brokers, groups and client metrics subscriptions,
// optionally with synonyms and documentation.
//
//   Version  Kafka   Change
//   1        1.1     oldest version that Apache Kafka 4 supports
//   2        2.0     the broker responds before it throttles, instead of after
//   3        2.6     request adds includeDocumentation; response adds configType, documentation
//   4        2.8     first flexible version
import { api, array, bool, int16, int32, int8, string } from '../schema/index.ts'

export const DescribeConfigs = api(32, 'DescribeConfigs', {
  versions: '1-4',
  flexible: '4+',
  listeners: ['broker', 'controller'],
  request: {
    resources: array({
      resourceType: int8,
      resourceName: string,
      configurationKeys: array(string).nullable(),
    }),
    includeSynonyms: bool.default(false),
    includeDocumentation: bool.since(3).default(false),
  },
  response: {
    throttleTimeMs: int32,
    results: array({
      errorCode: int16,
      errorMessage: string.nullable(),
      resourceType: int8,
      resourceName: string,
      configs: array({
        name: string,
        value: string.nullable(),
        readOnly: bool,
        configSource: int8.default(-1).ignorable(),
        isSensitive: bool,
        synonyms: array({ name: string, value: string.nullable(), source: int8 }).ignorable(),
        configType: int8.since(3).default(0).ignorable(),
        documentation: string.since(3).nullable().ignorable(),
      }),
    }),
  },
})
