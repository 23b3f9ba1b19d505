// Tests against a real broker that only the owner of the partition writes.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { useKafka } from 'samsa/testing/node'
import { createClient } from '../../lib/client.ts'
import { connectProducer } from '../../lib/service.ts'
import { type Term, workInTurns } from '../src/leadership.ts'
import { TOPICS } from '../src/topics.ts'

const WAIT = { timeoutMs: 60_000 }

const kafka = useKafka({ seed: 'seed' })

/** Starts a collector that writes its name and the number of its term. */
async function start(name: string) {
  const stopping = new AbortController()
  const events: string[] = []
  let terms = 0
  async function work({ isOver, write }: Term): Promise<void> {
    events.push('works')
    const messages = [{ key: 'k', value: `${name} ${++terms}` }]
    for (; !isOver(); await sleep(50)) await write([{ topic: TOPICS.means, messages }])
  }
  const working = workInTurns(createClient(kafka.bootstrapServers, { clientId: name }), work, {
    signal: stopping.signal,
    onJoin: (isOwner) => events.push(isOwner ? 'owns' : 'stands by'),
  })
  while (events.length === 0) await sleep(10)
  return { events, stop: () => (stopping.abort(), working) }
}

const written = (text: string) => kafka.waitFor(TOPICS.means, ({ value }) => value === text, WAIT)

test('the standby writes only after the active collector has left', async () => {
  const [first, second] = [await start('a'), await start('b')]
  await written('a 1')
  assert.deepEqual(second.events, ['stands by'])
  await first.stop()
  await written('b 1')
  await second.stop()
})

test('a fenced collector works again only after the group has assigned it the partition', async () => {
  const collector = await start('a')
  await written('a 1')
  const client = createClient(kafka.bootstrapServers, { clientId: 'rival' })
  const rival = await connectProducer(client, { transactionalId: 'collector' })
  await rival.transaction()
  await rival.disconnect()
  await written('a 2')
  await collector.stop()
  assert.deepEqual(collector.events, ['owns', 'works', 'owns', 'works'])
})
