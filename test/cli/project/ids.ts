// Asks a project's running broker for IDs, as its applications do.
import { systemClock } from '../../../base/clock.ts'
import { InitProducerId } from '../../../protocol/api/22-init-producer-id.ts'
import { errorName } from '../../../protocol/errors.ts'
import { Client } from '../../../src/client/client.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'

export const recordSchema = (name: string, type = 'int') =>
  JSON.stringify({ type: 'record', name, fields: [{ name: 'field', type }] })

export function idsOf(status: { bootstrapServers: string; schemaRegistryUrl?: string }) {
  const call = async (method: string, path: string, body?: object) => {
    const headers = { 'content-type': 'application/json', connection: 'close' }
    const options = { method, headers, ...(body && { body: JSON.stringify(body) }) }
    return JSON.parse(await (await fetch(`${status.schemaRegistryUrl}${path}`, options)).text())
  }
  const connect = (clientId: string) => {
    const bootstrap = [{ host: 'localhost', port: Number(status.bootstrapServers.split(':')[1]) }]
    return new Client({ network: tcpNetwork(), clock: systemClock(), clientId, bootstrap })
  }
  return {
    call,
    register: async (subject: string, schema: string, more = {}): Promise<number> =>
      (await call('POST', `/subjects/${subject}/versions`, { schema, ...more })).id,
    schema: async (id: number, context = ''): Promise<string | undefined> =>
      (await call('GET', `/schemas/ids/${id}?subject=${context}`)).schema,
    connect,
    async producerId(): Promise<number> {
      const client = connect('test')
      try {
        const draft = { transactionalId: null, transactionTimeoutMs: 0 }
        const { errorCode, producerId } = await client.send(InitProducerId, draft)
        if (errorCode !== 0) throw new Error(errorName(errorCode))
        return producerId
      } finally {
        await client.close()
      }
    },
  }
}
