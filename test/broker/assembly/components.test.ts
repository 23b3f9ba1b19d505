import { expect, test } from 'vitest'
import { Components } from '../../../src/broker/assembly/components.ts'

const NOBODY = () => undefined
const publish = (parts, image) => parts.publish(image, undefined)

test('a part that starts at once is told of the very next image', async () => {
  const parts = new Components(NOBODY)
  const told = []
  const part = (name) => ({
    name,
    start: () => undefined,
    published: (image) => told.push(`${name} ${image}`),
  })
  const started = parts.start([part('logs'), part('replication')])
  publish(parts, 'first')
  await started
  publish(parts, 'second')
  expect(told).toEqual(['logs first', 'replication first', 'logs second', 'replication second'])
})

test('a part that takes its time is told when it has started, those before it at once', async () => {
  const parts = new Components(NOBODY)
  const told = []
  let finish
  const started = parts.start([
    { name: 'logs', published: (image) => told.push(`logs ${image}`) },
    {
      name: 'clients',
      start: () => new Promise((resolve) => (finish = resolve)),
      published: (image) => told.push(`clients ${image}`),
    },
  ])
  publish(parts, 'first')
  finish()
  await started
  publish(parts, 'second')
  expect(told).toEqual(['logs first', 'logs second', 'clients second'])
})
