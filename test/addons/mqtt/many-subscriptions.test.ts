// The work for a subscription must not depend on the number of subscriptions or retained messages.
// The tests count the steps of loops over maps and sets, because times vary.
import { expect, test } from 'vitest'
import { until } from '../../support/broker-client.ts'
import { start } from './own-port.ts'
import { sampleAt } from '../../support/sample-at.ts'

async function countSteps(run) {
  let steps = 0
  const restores = [new Map(), new Set()].map((collection) => {
    const prototype = Object.getPrototypeOf(collection.values())
    const { next } = prototype
    prototype.next = function () {
      steps++
      return next.call(this)
    }
    return () => (prototype.next = next)
  })
  await run().finally(() => restores.forEach((restore) => restore()))
  return steps
}

async function stepsFor(pattern, count) {
  const { bench, device } = await start(['# => all'])
  const numbers = Array.from({ length: count }, (_, n) => n + 1)
  const [writer, reader] = [await device().connect('writer'), await device().connect('reader')]
  for (const n of numbers) writer.publish(`home/${n}/state`, 'on', 1, true)
  await until(bench, () => writer.acknowledged().length === count)
  const exchange = (response, packetOf) => {
    for (const n of numbers)
      reader.link.send({ messageId: n, ...packetOf(pattern.replace('N', n)) })
    return until(
      bench,
      () => reader.received.filter(({ cmd }) => cmd === response).length === count,
    )
  }
  return countSteps(async () => {
    await exchange('suback', (topic) => ({ cmd: 'subscribe', subscriptions: [{ topic, qos: 1 }] }))
    await until(bench, () => reader.messages.length === (pattern.startsWith('$share') ? 0 : count))
    await exchange('unsuback', (topic) => ({ cmd: 'unsubscribe', unsubscriptions: [topic] }))
  })
}

test.each(sampleAt([2], ['home/N/state', 'home/N/#', '+/N/state', '$share/g/home/N/+']))(
  'the work for subscriptions to %s grows linearly',
  async (pattern) => {
    expect(await stepsFor(pattern, 400)).toBeLessThan(5 * (await stepsFor(pattern, 100)))
  },
)
