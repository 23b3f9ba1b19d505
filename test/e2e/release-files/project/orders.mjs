// Uses the fixture of the installed tarball.
import { deepEqual } from 'node:assert/strict'
import { test } from 'node:test'
import { useKafka } from 'samsa/testing/node'

const kafka = useKafka({ topics: { orders: 3 } })

void test('reads a record back', async () => {
  await kafka.produce('orders', { key: '7', value: { paid: true } })
  deepEqual((await kafka.waitFor('orders')).json(), { paid: true })
})
