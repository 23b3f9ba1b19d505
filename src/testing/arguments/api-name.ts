// Validates the name of a Kafka API. It is apart from the other checks, so that
// samsa/testing/remote does not load the protocol.
import { apis } from '../../../protocol/api/index.ts'
import type { ApiName } from '../requests/request-log.ts'
import { formatValue, rejectName } from './arguments.ts'

export function checkApi(api: unknown): asserts api is ApiName {
  const names = apis.map(({ name }) => name)
  if (names.includes(api as string)) return
  const message = `Unknown Kafka API ${typeof api === 'string' ? api : formatValue(api)}`
  rejectName(message, String(api), names, 'see docs/reference/compatibility.md')
}
