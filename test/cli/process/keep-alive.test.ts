// Tests that a process neither exits in the middle of its work nor waits for an event that is past.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { expect, onTestFinished, test } from 'vitest'
import { IPC_SOCKETS_VARIABLE } from '../../../src/cli/process/console-process.ts'
import { fullTest } from '../../support/full-test.ts'
import { samsaProgram } from '../../support/samsa-process.ts'
import { startSource } from '../../support/source-process.ts'

fullTest("a broker's stop settles although only a Clock alarm is left", async () => {
  // The connection is in memory, and its request is never served, so the stop waits for the alarm
  // that ends the grace period.
  const child = await startSource(
    `import { systemClock } from './base/clock.ts'
    import { silentLogger } from './base/logger.ts'
    import { startBroker } from './src/broker/local-broker.ts'
    import { loadConfig } from './src/config/load.ts'
    import { memoryNetwork } from './src/net/memory-network.ts'
    const network = memoryNetwork(systemClock())
    const waitingList = () => {
      setImmediate(() => broker.stop().then(() => console.log('stopped')))
      return []
    }
    const options = { config: loadConfig({ port: 9092 }), log: silentLogger, memory: true }
    let broker
    startBroker({ ...options, interceptor: { waitingList } }, network).then((started) => {
      broker = started
      const apiVersions = Buffer.from('0000000a0012000000000001ffff', 'hex')
      const events = { bytes() {}, drained() {}, closed() {} }
      network.connect(broker.listeners[0], events, (socket) => socket.send([apiVersions]))
    })`,
    ['pipe', 'pipe', 'inherit'],
  )
  expect(await text(child.stdout!)).toBe('stopped\n')
})

test("the console's process exits if its broker has gone before it is ready", async () => {
  const env = { ...process.env, [IPC_SOCKETS_VARIABLE]: '1' }
  const untilDisconnected = `await new Promise((resolve) => process.on('disconnect', resolve))`
  const execArgv = ['--import', `data:text/javascript,${untilDisconnected}`]
  const child = fork(await samsaProgram(), ['console'], { env, execArgv })
  onTestFinished(() => void child.kill())
  child.disconnect()
  expect(await once(child, 'exit')).toEqual([0, null])
})
