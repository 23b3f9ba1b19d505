// Tests the rules of the wallet service without a broker, on the test driver's clock.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Serdes, TopologyTestDriver } from 'samsa/streams'
import { DEAD_LETTERS, TOPICS } from '../src/topics.ts'
import { BANK, type Receipt, type Transfer } from '../src/transfer.ts'
import { buildWallets, DEDUPLICATION_WINDOW_MS } from '../src/wallets.ts'

const DEPOSIT = { id: 'deposit', from: BANK, to: 'ann', amount: 100 }
const RENT = { id: 'rent', from: 'ann', to: 'bob', amount: 60 }

function setUp() {
  const driver = new TopologyTestDriver(buildWallets(), DEAD_LETTERS)
  const input = driver.createInputTopic(TOPICS.transfers, Serdes.string, Serdes.json<Transfer>())
  const receipts = driver.createOutputTopic(TOPICS.receipts, Serdes.string, Serdes.json<Receipt>())
  const read = (topic: string) =>
    driver.createOutputTopic(topic, Serdes.string, Serdes.json()).readKeyValuesToList()
  return {
    driver,
    read,
    send: (transfer: Transfer, coin = 'BTC') => input.pipeInput(coin, transfer),
    results: () => receipts.readValuesToList().map((receipt) => receipt?.result),
  }
}

test('writes a ledger entry for the sender and one for the recipient', () => {
  const { send, read } = setUp()
  send(DEPOSIT)
  send(RENT)
  assert.deepEqual(read(TOPICS.ledger), [
    ['bank BTC', { id: 'deposit', other: 'ann', change: -100, balance: -100 }],
    ['ann BTC', { id: 'deposit', other: 'bank', change: 100, balance: 100 }],
    ['ann BTC', { id: 'rent', other: 'bob', change: -60, balance: 40 }],
    ['bob BTC', { id: 'rent', other: 'ann', change: 60, balance: 60 }],
  ])
})

test('rejects an overdraft, and keeps the coins apart', () => {
  const { send, read, results } = setUp()
  send(DEPOSIT)
  send(RENT, 'ETH')
  send({ ...RENT, id: 'more', amount: 101 })
  send({ ...RENT, id: 'all', amount: 100 })
  assert.deepEqual(results(), ['done', 'not enough money', 'not enough money', 'done'])
  assert.equal(read(TOPICS.ledger).length, 4)
})

test('rejects a balance that a number cannot hold exactly', () => {
  const { send, results } = setUp()
  send(DEPOSIT)
  send({ ...DEPOSIT, id: 'huge', amount: Number.MAX_SAFE_INTEGER })
  assert.deepEqual(results(), ['done', 'too much money'])
})

test('ignores a repeated transfer for a week, and then deletes its receipt', () => {
  const { driver, send, read, results } = setUp()
  send(DEPOSIT)
  driver.advanceWallClockTime(DEDUPLICATION_WINDOW_MS - 1)
  send(DEPOSIT)
  assert.deepEqual(results(), ['done'])
  driver.advanceWallClockTime(1)
  assert.deepEqual(read(TOPICS.receipts), [['BTC bank deposit', null]])
})

test('sends an invalid transfer to the dead letter topic, and continues', () => {
  const { send, read, results } = setUp()
  send({ ...DEPOSIT, amount: -5 })
  send(DEPOSIT, 'NO-SUCH-COIN')
  send(DEPOSIT)
  assert.deepEqual(results(), ['done'])
  assert.equal(read(TOPICS.unreadable).length, 2)
})
