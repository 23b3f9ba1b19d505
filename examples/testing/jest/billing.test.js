const { useKafka } = require('samsa/testing/jest')
const { startBilling } = require('./billing')

const kafka = useKafka({ topics: { orders: 1, invoices: 1 } })

let stopBilling
beforeAll(async () => {
  stopBilling = await startBilling(kafka.bootstrapServers)
})
afterAll(() => stopBilling())

test('a paid order gets one invoice', async () => {
  await kafka.produce('orders', { value: { id: 7, total: 30, paid: true } })
  const invoice = await kafka.waitFor('invoices', ({ key }) => key === '7')
  expect(invoice.json()).toEqual({ order: 7, total: 30 })
  await kafka.waitForNoLag('billing')
  expect(await kafka.records('invoices')).toHaveLength(1)
})

test('an unpaid order gets no invoice', async () => {
  await kafka.produce('orders', { value: { id: 8, total: 30, paid: false } })
  await kafka.waitForNoLag('billing')
  expect(await kafka.records('invoices')).toEqual([])
})

test('a lost response does not duplicate the invoice', async () => {
  const fault = kafka.faults.add({ api: 'Produce', topic: 'invoices', times: 1, then: 'dropReply' })
  await kafka.produce('orders', { value: { id: 9, total: 30, paid: true } })
  await kafka.waitForNoLag('billing')
  expect(await kafka.records('invoices')).toHaveLength(1)
  expect(fault.fired).toBe(1)
})
