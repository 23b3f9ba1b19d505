// A registry in memory, behind a function with which a test changes its responses.
import { VirtualClock } from '../../../../base/virtual-clock.ts'
import { examine } from '../../../../src/addons/registry/bundled-formats.ts'
import { memoryStore, Registry } from '../../../../src/addons/registry/index.ts'
import {
  RegistryClient,
  type RegistryOptions,
} from '../../../../src/addons/registry/serde/index.ts'
import { memoryNetwork } from '../../../../src/net/memory-network.ts'
import type { RestCall } from '../../../../src/net/rest/call.ts'
import { partsOf, type RestError } from '../../../../src/net/rest/exchange.ts'
import { played } from '../../../net/rest/played.ts'

export type Send = NonNullable<RegistryOptions['send']>

export function order(...fields: object[]) {
  const text = JSON.stringify({ type: 'record', name: 'Order', fields })
  return { type: 'AVRO' as const, text }
}

const ID = { name: 'id', type: 'long' }
export const V1 = order(ID)
export const V2 = order(ID, { name: 'n', type: 'int', default: 0 })
/** Backward compatible with V2, but not with V1. */
export const V3 = order(ID, { name: 'n', type: 'int' })

export function reply(status: number, json: unknown) {
  return { status, body: JSON.stringify(json) }
}

/** The subject `o` has the versions V1 and V2. `direct` is a client without a stand-in. */
export async function standIn() {
  const clock = new VirtualClock()
  const network = memoryNetwork(clock)
  const examiner = { examine, close: () => undefined }
  const registry = new Registry(memoryStore(clock, 'cluster'), examiner, '1')
  const serve: Send = async ({ method, target, body = '' }: RestCall) => {
    const request = { method, target, ...partsOf(target), headers: {}, body: Buffer.from(body) }
    try {
      const response = await registry.serve({ ...request, user: { mayWrite: () => true } })
      return { status: response.status ?? 200, body: response.body }
    } catch (error) {
      const { status, errorCode, message } = error as RestError
      return reply(status, { error_code: errorCode, message })
    }
  }
  const connect = (options: Partial<RegistryOptions>) =>
    new RegistryClient({ url: 'http://localhost:8081', network, clock, ...options })
  const play = <Value>(work: Promise<Value>) => played(clock, work)
  const direct = connect({ send: serve })
  for (const schema of [V1, V2]) await play(direct.submit('o', schema))
  return { clock, network, serve, connect, play, direct }
}
