// Tests that a stopped broker leaves nothing behind. In Jest, one timer keeps a whole test file in
// memory.
import { AsyncLocalStorage, createHook } from 'node:async_hooks'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { silentLogger } from '../../../base/logger.ts'
import { startBroker } from '../../../src/broker/local-broker.ts'
import { Client, GroupMember } from '../../../src/client/index.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { sampledTest } from '../../support/full-test.ts'

async function joinAndDisconnect(port: number) {
  const bootstrap = [{ host: '127.0.0.1', port }]
  const client = new Client({
    network: tcpNetwork(),
    clock: systemClock(),
    bootstrap,
    clientId: 'app',
  })
  await client.topic('t', true)
  await new GroupMember(client, 'g', ['t']).join()
  await client.close()
}

test('a stopped broker can be garbage-collected', async () => {
  let parts: WeakRef<object>[] = []
  await (async () => {
    const options = { config: loadConfig({ port: 0 }), memory: true, log: silentLogger }
    const broker = await startBroker(options, tcpNetwork(), (node) => {
      parts = [node, node.partitions, node.groups, node.clock].map((part) => new WeakRef(part))
    })
    await joinAndDisconnect(broker.listeners[0]!.port)
    await broker.stop()
  })()
  setFlagsFromString('--expose-gc')
  const collected = () => {
    runInNewContext('gc')()
    return parts.map((part) => part.deref() === undefined)
  }
  await expect.poll(collected, { timeout: 20_000 }).toEqual([true, true, true, true])
})

sampledTest(3).each([{}, { brokers: 3 }, { schemaRegistry: true, mqtt: true }])(
  'a stopped fixture with %j has no timer',
  async (options) => {
    const timers = new Map<object, string>()
    // Other test files share this process.
    const isOurs = new AsyncLocalStorage<boolean>()
    const hook = createHook({
      init(_id, type, _trigger, timer) {
        if (type === 'Timeout' && isOurs.getStore())
          timers.set(timer, new Error('A timer was left').stack!)
      },
    }).enable()
    await isOurs.run(true, async () => {
      const kafka = await startKafka({ ...options, topics: { t: 1 } })
      await kafka.produce('t', 'tea')
      await kafka.reset()
      await kafka.stop()
    })
    isOurs.disable()
    hook.disable()
    const own = [...timers].filter(([, stack]) => /base.clock\.ts/.test(stack))
    expect(own.length).toBeGreaterThan(0)
    expect(own.flatMap(([timer, stack]) => (timer['_destroyed'] ? [] : stack))).toEqual([])
  },
)
