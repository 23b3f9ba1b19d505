// Tests transactions on a real in-memory broker, with both versions of the transaction protocol.
import { describe, expect, test } from 'vitest'
import { Codecs } from '../../protocol/records/index.ts'
import {
  committedOffsets,
  consume,
  GroupMember,
  TransactionalProducer,
} from '../../src/client/index.ts'
import type { Network } from '../../src/net/network.ts'
import { BrokerHarness, DATA } from '../support/broker-harness.ts'
import { createTopic } from '../support/requests.ts'
import { clientOf, passing } from '../support/broker-client.ts'

const [PRODUCE, ADD_PARTITIONS, END_TXN] = [0, 24, 26]
const NOBODY = { memberId: '', generationId: -1 }
const OFFSET = [{ topic: 't', partition: 0, offset: 7 }]

/**
 * Records the API key of each request, and closes the connection instead of delivering the response
 * for the APIs in `lost`.
 */
function watched(network: Network, sent: number[], lost: number[]): Network {
  return {
    listen: (address, accept) => network.listen(address, accept),
    connect(address, events, connected) {
      let lose: (() => void) | undefined
      const passed = {
        bytes: (chunk) => (lose === undefined ? events.bytes(chunk) : lose()),
        drained: () => events.drained(),
        ended: () => events.ended?.(),
        closed: (error) => events.closed(error),
      }
      network.connect(address, passed, (socket) => {
        if (socket instanceof Error) return connected(socket)
        const send = socket.send.bind(socket)
        socket.send = (parts) => {
          const api = Buffer.from(parts[0] as Uint8Array).readInt16BE(4)
          sent.push(api)
          if (lost[0] === api) lose = () => socket.destroy()
          if (lost[0] === api) lost.shift()
          return send(parts)
        }
        connected(socket)
      })
    },
  }
}

describe.each([
  [1, 'samsa.release.version=3.9'],
  [1, 'samsa.like=3.6'],
  [2, 'samsa.release.version=4.4'],
])('transaction protocol %i with %s', (protocol, setting) => {
  async function start() {
    const set = ['transaction.state.log.num.partitions=1', 'message.max.bytes=1000']
    const bench = await BrokerHarness.start({ set: [...set, setting] })
    const [sent, lost]: number[][] = [[], []]
    const client = await clientOf(bench, watched(bench.network, sent!, lost!))
    const pass = <Value>(work: Promise<Value>) => passing(bench, work)
    const open = () => pass(TransactionalProducer.open({ client, transactionalId: 'x' }))
    const read = async () => {
      await client.sleep(100)
      const values: string[] = []
      for await (const records of consume(client, 't', { codecs: new Codecs(), committed: true })) {
        values.push(...records.map(({ value }) => String(value)))
      }
      return [values.sort().join(''), (await committedOffsets(client, 'g')).get('t')?.get(0)]
    }
    return { client, sent: sent!, lost: lost!, pass, open, committed: () => pass(read()) }
  }

  const send = (producer, value, partition = 0) =>
    new Promise((resolve) =>
      producer.send(
        't',
        { timestamp: 1, key: null, value: Buffer.from(value), partition },
        resolve,
      ),
    )

  test.each(['send', 'sendAll'])(
    'a record for a missing partition also fails the records behind it (%s)',
    async (method) => {
      const { client, open, pass } = await start()
      const producer = await open()
      const responses: unknown[] = []
      const delivered = (error) => responses.push(error?.message)
      const buffer = producer.createBuffer('t')
      for (const partition of [99, 0]) {
        const record = { timestamp: 1, key: null, value: null, partition }
        if (method === 'send') producer.send('t', record, delivered)
        else buffer.add(record)
      }
      if (method === 'sendAll') producer.sendAll(buffer, delivered)
      await pass(client.sleep(5000))
      const failure = expect.stringContaining('Topic t has no partition 99')
      expect(responses).toEqual(method === 'send' ? [failure, failure] : [failure])
      await expect(pass(producer.commit())).rejects.toThrow('Topic t has no partition 99')
    },
  )

  test('records and offsets take effect on commit, and not after an abort', async () => {
    const { open, pass, committed, sent } = await start()
    const producer = await open()
    await pass(producer.commit())
    await pass(send(producer, 'x'))
    await pass(producer.sendOffsets('g', OFFSET, NOBODY))
    await pass(producer.abort())
    expect(await committed()).toEqual(['', undefined])
    for (const values of ['ab', 'cd']) {
      void send(producer, values[0], 0)
      void send(producer, values[1], 1)
      await pass(producer.sendOffsets('g', OFFSET, NOBODY))
      await pass(producer.commit())
    }
    expect(await committed()).toEqual(['abcd', 7])
    expect(sent.includes(ADD_PARTITIONS)).toBe(protocol === 1)
  })

  test('lost responses neither lose nor duplicate a record', async () => {
    const { open, pass, committed, lost } = await start()
    const producer = await open()
    for (const value of 'ab') {
      lost.push(PRODUCE, END_TXN)
      void send(producer, value)
      await pass(producer.commit())
      expect(lost).toEqual([])
    }
    expect(await committed()).toEqual(['ab', undefined])
  })

  test('a rejected record fails the commit, and the next transaction succeeds', async () => {
    const { open, pass, committed } = await start()
    const producer = await open()
    void send(producer, 'x')
    void send(producer, 'x'.repeat(2000))
    await expect(pass(producer.commit())).rejects.toMatchObject({ code: 'MESSAGE_TOO_LARGE' })
    await pass(producer.abort())
    void send(producer, 'a')
    await pass(producer.commit())
    const pending = send(producer, 'y')
    await pass(producer.abort())
    expect(await pending).toMatchObject({ message: 'The transaction was aborted' })
    void send(producer, 'b')
    await pass(producer.commit())
    expect(await committed()).toEqual(['ab', undefined])
  })

  test('a new producer with the same id aborts the open transaction and fences the old one', async () => {
    const { open, pass, committed } = await start()
    const first = await open()
    await pass(send(first, 'x'))
    const second = await open()
    void send(second, 'a')
    await pass(second.commit())
    await expect(pass(first.commit())).rejects.toMatchObject({ code: 'PRODUCER_FENCED' })
    expect(await committed()).toEqual(['a', undefined])
  })

  test('a member with a stale generation cannot commit', async () => {
    const { client, open, pass, committed } = await start()
    const producer = await open()
    await pass(send(producer, 'x'))
    const member = new GroupMember(client, 'g', ['t'])
    await pass(member.join())
    const earlier = member.committer()
    await pass(member.join())
    const rejection = { code: 'ILLEGAL_GENERATION' }
    await expect(pass(producer.sendOffsets('g', OFFSET, earlier))).rejects.toMatchObject(rejection)
    await expect(pass(producer.commit())).rejects.toMatchObject(rejection)
    await pass(producer.abort())
    expect(await committed()).toEqual(['', undefined])
  })
})

test('learns from an offset commit that the cluster has lost its data', async () => {
  const harness = await BrokerHarness.start({ set: ['transaction.state.log.num.partitions=1'] })
  const client = await clientOf(harness)
  const opening = TransactionalProducer.open({ client, transactionalId: 'x' })
  const producer = await passing(harness, opening)
  await harness.stop()
  harness.memory.rename(DATA, '/lost')
  await harness.start()
  createTopic(harness.link(), 't')
  await expect(passing(harness, producer.sendOffsets('g', OFFSET, NOBODY))).rejects.toThrow(
    'INVALID_PRODUCER_ID_MAPPING',
  )
})
