// Tests a client without credentials on a SASL listener, which closes each of its connections.
import { expect, test } from 'vitest'
import { systemClock } from '../../base/clock.ts'
import { Client } from '../../src/client/index.ts'
import { tcpNetwork } from '../../src/net/tcp-network.ts'
import { startKafka } from '../../src/testing/index.ts'
import { clientOf, passing } from '../support/broker-client.ts'
import { BrokerHarness } from '../support/broker-harness.ts'
import { listGroups } from '../../src/client/admin/groups.ts'

test('a request with retries fails within a second', async () => {
  const harness = await BrokerHarness.start({
    set: [
      'listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT',
      'sasl.enabled.mechanisms=PLAIN',
      'listener.name.plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_ann="secret";',
    ],
  })
  const client = await clientOf(harness)
  const start = harness.clock.monotonic()
  await expect(passing(harness, listGroups(client))).rejects.toMatchObject({
    code: 'CONNECTION_LOST',
  })
  expect(harness.clock.monotonic() - start).toBeLessThan(1000)
})

test('keeps retrying if a listener without SASL closes the connections', async () => {
  await using kafka = await startKafka()
  const fault = kafka.faults.add({ api: 'Metadata', times: 4, then: 'disconnect' })
  const bootstrap = [{ host: '127.0.0.1', port: Number(kafka.bootstrapServers.split(':')[1]) }]
  const client = new Client({ network: tcpNetwork(), clock: systemClock(), bootstrap })
  expect(await listGroups(client).finally(() => client.close())).toEqual([])
  expect(fault.fired).toBe(4)
})
