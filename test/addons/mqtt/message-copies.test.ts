// Tests messages that resemble a copy of the previous message, but are not one.
import { expect, test } from 'vitest'
import { MessageCopies, subscriptionIdOf } from '../../../src/addons/mqtt/bridge/message-copies.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'

async function receiverOf(...filters) {
  const copies = new MessageCopies(filters, (await BrokerHarness.start()).clock)
  copies.isSubscribed = true
  const message = { topic: 'a/b', payload: Buffer.from('x'), retain: false, dup: false }
  return (filter, qos, properties = {}) => {
    const ofFive = { ...properties, ...(filter && { subscriptionIds: [subscriptionIdOf(filter)] }) }
    return copies.classify({ cmd: 'publish', ...message, messageId: 1, qos, ofFive })
  }
}

test('a QoS 0 message that overtakes the queue does not mark its end', async () => {
  const receive = await receiverOf('a/+')
  expect([receive('a/+', 0), receive(null, 1), receive('a/+', 1)]).not.toContain('copy')
})

test('a subscription without an identifier causes only one duplicate', async () => {
  const receive = await receiverOf('a/+')
  const kinds = [null, 'a/+', null, 'a/+', null, 'a/+'].map((filter) => receive(filter, 1))
  expect(kinds.filter((kind) => kind !== 'copy')).toHaveLength(4)
})

test('two shared subscriptions can deliver messages that differ only in a property', async () => {
  const receive = await receiverOf('$share/g/a/+', '$share/g/+/b')
  receive('$share/g/a/+', 1, { correlationData: Buffer.from('1') })
  expect(receive('$share/g/+/b', 1, { correlationData: Buffer.from('2') })).not.toBe('copy')
})
