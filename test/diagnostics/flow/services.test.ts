// Tests the flow report when the processes behind the connections are known.
import { beforeEach, describe, expect, test } from 'vitest'
import { groupProblems } from '../../../src/diagnostics/flow/report/problems.ts'
import { combineServices } from '../../../src/telemetry/services.ts'
import { append, read } from '../../support/requests.ts'
import { type Consumer, Watched } from './watched.ts'

const [BILLING, SHOP] = ['billing-app', 'shop'].map((name, i) => ({ id: `service:${i}`, name }))
let broker: Watched
let current
let lookups: number

beforeEach(async () => {
  lookups = 0
  broker = await Watched.start([], async (connections) => {
    lookups++
    if (current instanceof Error) throw current
    return Array.isArray(current) ? current : connections.map(() => current)
  })
})

/** The connections that `act` opens belong to the service, or to a list of them in turn. */
async function inProcess(service, act) {
  current = service
  const result = act()
  await broker.flow()
  return result
}

async function nodes() {
  const list = (all) => all.map(({ topic, records }) => `${topic}:${records}`).join()
  const all = combineServices((await broker.flow()).clients)
  return all.map(({ name, reads, writes }) => `${list(reads)} > ${name} > ${list(writes)}`).sort()
}

test('combines numbered client IDs, with one lookup after the requests', async () => {
  await inProcess(BILLING, () => {
    broker.consumer('invoices', { clientId: 'billing-0' })
    append(broker.link('billing-1'), 'payments', ['a'])
    expect(lookups).toBe(0)
  })
  expect(await nodes()).toEqual(['orders:0 > billing-app > payments:1'])
  expect(await broker.edges()).toEqual(['billing-1 > payments: 1', 'orders > invoices: 0'])
  expect(lookups).toBe(1)
})

test("separates services that share a framework's client ID", async () => {
  await inProcess(SHOP, () => append(broker.link('faststream-0.6'), 'orders', ['a']))
  await inProcess(BILLING, () => {
    broker.consumer('invoices', { clientId: 'faststream-0.6' })
    append(broker.link('faststream-0.6'), 'payments', ['a'])
  })
  expect(await nodes()).toEqual([' > shop > orders:1', 'orders:0 > billing-app > payments:1'])
})

test.each(['rdkafka', 'named', ''])(
  'a restart continues the client %j, which stays the writer',
  async (id) => {
    for (const value of ['a', 'b']) {
      const link = broker.link(id)
      await inProcess(SHOP, () => append(link, 'orders', [value]))
      broker.close(link)
    }
    const { clients } = await broker.flow()
    expect(clients).toMatchObject([{ isConnected: false, service: SHOP, writes: [{ records: 2 }] }])
    expect((await broker.way(1)).writer?.id).toBe(clients[0]!.id)
  },
)

test('uses the client ID if a connection closes before its lookup, or if that fails', async () => {
  const link = broker.link('job')
  append(link, 'orders', ['a'])
  broker.close(link)
  await inProcess(new Error('no /proc'), () => append(broker.link('job'), 'orders', ['b']))
  expect(await nodes()).toEqual([' > job > orders:2'])
})

test('does not give a group the writes of a short-lived producer with its client ID', async () => {
  await inProcess(BILLING, () => broker.consumer('invoices', { clientId: 'app' }))
  const link = broker.link('app')
  append(link, 'payments', ['a'])
  broker.close(link)
  expect(await broker.edges()).toEqual(['app > payments: 1', 'orders > invoices: 0'])
})

test('does not give a group in an unknown process the writes of a known process', async () => {
  await inProcess(undefined, () => broker.consumer('invoices', { clientId: 'app' }))
  await inProcess(SHOP, () => append(broker.link('app'), 'payments', ['a']))
  expect(await broker.edges()).toEqual(['app > payments: 1', 'orders > invoices: 0'])
})

test('does not give a group the writes with its client ID if neither process is known', async () => {
  await inProcess(undefined, () => append(broker.link('app'), 'payments', ['a']))
  await inProcess(undefined, () => broker.consumer('invoices', { clientId: 'app' }))
  expect(await broker.edges()).toEqual(['app > payments: 1', 'orders > invoices: 0'])
})

test('numbers services with one name, and gives none a group that they share', async () => {
  for (const service of [SHOP, { ...BILLING, name: 'shop' }]) {
    await inProcess(service, () => [
      broker.consumer('both'),
      append(broker.link(), 'payments', ['a']),
    ])
  }
  expect(await nodes()).toEqual([
    ' > shop #1 > payments:1',
    ' > shop #2 > payments:1',
    'orders:0 > both > ',
  ])
})

describe('a new connection that fetches before its process is known', () => {
  let billing: Consumer
  let shop: Consumer

  beforeEach(async () => {
    billing = await inProcess(BILLING, () => broker.consumer('invoices').fetch(0))
    shop = await inProcess(SHOP, () => broker.consumer('carts').fetch(0))
    await inProcess(undefined, () => append(broker.link('job'), 'orders', ['a', 'b', 'c']))
    broker.close(shop.fetcher)
  })

  test('returns to the group of its own service', async () => {
    const old = billing.fetcher
    await inProcess([BILLING, SHOP], () => {
      billing.fetcher = broker.link()
      billing.fetch(0)
      broker.close(old)
      shop.fetcher = broker.link()
      shop.fetch(2)
    })
    expect(await broker.edges()).toEqual([
      'orders > carts: 1',
      'orders > invoices: 3',
      'job > orders: 3',
    ])
  })

  test('gives way to the reader that it has displaced', async () => {
    await inProcess([{ id: 'service:2', name: 'audit' }, SHOP], () => {
      read(broker.link(), 'orders', { offset: 0 })
      shop.fetcher = broker.link()
      shop.fetch(2)
    })
    expect(await broker.edges()).toContain('orders > carts: 1')
    expect(await nodes()).toContain('orders:3 > audit > ')
  })
})

test('names the empty group of a service that also has an active one', async () => {
  await inProcess(BILLING, () => broker.consumer('invoices', { clientId: 'billing' }))
  const [active] = (await broker.flow()).clients
  const empty = { ...active!, id: 'other', group: 'audit', members: [], isConnected: false }
  const problems = groupProblems({ ...empty, reads: [{ ...active!.reads[0]!, lag: 3 }] })
  const titles = (clients) => combineServices(clients)[0]!.problems.map(({ title }) => title)
  expect(titles([{ ...empty, problems }])).toEqual(['No members'])
  expect(
    titles([
      { ...active, problems: [] },
      { ...empty, problems },
    ]),
  ).toEqual(['Empty: audit'])
})
