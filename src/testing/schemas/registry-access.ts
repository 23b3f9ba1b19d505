// Reads the fixture's own schema registry without HTTP. The lookups need no user or certificate,
// and a test's fake timers and HTTP mocks do not affect them.
import { isError } from '../../../base/built-in-types.ts'
import type { Clock } from '../../../base/clock.ts'
import type { SchemaRecords } from '../../addons/registry/bundled-formats.ts'
import type { StartedRegistry } from '../../addons/registry/started-registry.ts'
import { memoryNetwork } from '../../net/memory-network.ts'
import type { RestCall } from '../../net/rest/call.ts'
import { partsOf, type RestError } from '../../net/rest/exchange.ts'

/** Returns the registry's schemas, with an empty cache. The first call loads the formats. */
export async function schemaRecordsOf(
  { url, serve }: StartedRegistry,
  clock: Clock,
): Promise<SchemaRecords> {
  const formats = await import('../../addons/registry/bundled-formats.ts')
  const send = async ({ method, target }: RestCall) => {
    const request = { method, target, ...partsOf(target), headers: {}, body: Buffer.alloc(0) }
    try {
      const { status = 200, body } = await serve({ ...request, user: { mayWrite: () => false } })
      return { status, body }
    } catch (error) {
      // The registry's bundle has its own copy of the class.
      if (!isError(error) || error.name !== 'RestError') throw error
      const { status, errorCode, message } = error as RestError
      return { status, body: JSON.stringify({ error_code: errorCode, message }) }
    }
  }
  // A missing schema may be registered at any time.
  const options = { url, clock, network: memoryNetwork(clock), send, failureKeptMs: 0 }
  return new formats.SchemaRecords(new formats.RegistryClient(options))
}
