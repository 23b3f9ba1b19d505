// What `samsa exercise check` says about the ordinary mistakes of a beginner.
import path from 'node:path'
import { expect, test } from 'vitest'
import { pause, systemClock } from '../../base/clock.ts'
import { runCommand } from '../../src/cli/commands.ts'
import { nodeFileSystem } from '../../storage/fs/node-fs.ts'
import { documentOf } from '../testing/trace/saved.ts'
import { fakeContext } from '../cli/fake-context.ts'
import { temporaryFolder } from '../cli/exercise/temporary-folder.ts'
import { fullTest } from '../support/full-test.ts'
import { skipWithout } from '../support/platform.ts'

async function check(words, more = {}) {
  const real = { fs: nodeFileSystem(), clock: systemClock(), pause, environment: process.env }
  const context = fakeContext({ ...real, ...more })
  await runCommand(context, ['exercise', 'check', ...words])
  return context.printed
}

/** Once the output includes `idle`, the check's waits pass quickly. */
async function reportOf(exercise, script, idle = '[1] idle') {
  const timeline = path.join(temporaryFolder(), 'timeline.html')
  const program = `
    const { Kafka } = require('kafkajs')
    const kafka = new Kafka({ brokers: [process.env.KAFKA_BOOTSTRAP_SERVERS], logLevel: 0 })
    const producer = kafka.producer()
    const consumer = kafka.consumer({ groupId: 'invoicing' })
    const send = (topic, message) => producer.send({ topic, messages: [message] })
    void (async () => { ${script} })()`
  let isIdle = false
  const options = ['--json', '--verbose', '--timeline', timeline]
  const { out } = await check([exercise, ...options, '--', process.execPath, '-e', program], {
    error: (text) => (isIdle ||= text.includes(idle)),
    pause: (ms) => (isIdle ? new Promise(setImmediate) : pause(ms)),
  })
  return JSON.parse(out)
}

const consuming = (topic, body) => `
  await producer.connect()
  await consumer.subscribe({ topic: '${topic}', fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message: { key, value } }) => { ${body} } })`

test('asks for -- if an option of the command may be meant for Samsa', async () => {
  expect((await check(['2', 'python3', '-u', 'main.py', '--verbose'])).error).toContain('after --')
})

// On Windows, cmd.exe reports a missing command.
test.for([
  ['python3 main.py', 'without quotes'],
  ['main.py', 'interpreter'],
])('says what to do if the command is %j', async ([command, advice], context) => {
  skipWithout(context, 'shell')
  expect((await check(['2', '--', command])).error).toContain(advice)
})

test('points to the address if a program fails to reach port 9092', async () => {
  const script = 'console.error("Unable to bootstrap from localhost:9092"); process.exitCode = 1'
  expect((await reportOf('2', script)).hint).toContain('KAFKA_BOOTSTRAP_SERVERS')
})

fullTest('names a mistyped output topic, and does not blame the commit', async () => {
  const body = `await send('invoice', { key, value }); console.log('idle')`
  const { message } = await reportOf('at-least-once', consuming('orders', body), '[2] idle')
  expect(message).toContain('the topic invoice, but the task names invoices')
  expect(message).not.toContain('committed')
})

fullTest('names the lanes of the timeline after the instances, as the messages do', async () => {
  const body = `await send('invoices', { key, value })`
  const { timeline } = await reportOf('at-least-once', consuming('orders', body))
  const { lanes, events } = documentOf(timeline).timelines[0]!
  expect(lanes).toEqual(['Test', 'Instance 1'])
  expect(events.find(({ kind }) => kind === 'delivery')?.group).toBe('invoicing')
})

fullTest('names a mistyped input topic', async () => {
  const script = `${consuming('order', '')}; console.log('idle')`
  const { message } = await reportOf('at-least-once', script)
  expect(message).toContain('the topic order, but the task names orders')
})

fullTest('fails a program that invoices an order whose quantity is not a number', async () => {
  const body = `
    let order
    try { order = JSON.parse(value) } catch {}
    if (order?.price === undefined) await send('orders-dlt', { key, value, headers: { error: 'x' } })
    else {
      const invoice = { order: order.id, total: order.quantity * order.price }
      await send('invoices', { key, value: JSON.stringify(invoice) })
    }`
  expect(await reportOf('dead-letters', consuming('orders', body))).toMatchObject({
    reason: 'wrong-output',
    message: expect.stringContaining('not an integer, but it got an invoice'),
  })
})

fullTest(
  'fails a program that handles only the first record of a batch, and shows its commit',
  async () => {
    const script = `
    await producer.connect()
    await consumer.subscribe({ topic: 'orders', fromBeginning: true })
    await consumer.run({ eachBatch: async ({ batch: { messages: [{ key, value }] } }) => {
      const { id, quantity, price } = JSON.parse(value)
      await send('invoices', { key, value: JSON.stringify({ order: id, total: quantity * price }) })
    } })`
    const { reason, id, hint, events } = await reportOf('at-least-once', script)
    expect(reason).toBe('lost')
    expect(hint).toContain('several records')
    expect(events).toContainEqual(expect.stringMatching(`committed offset .*no result for ${id}`))
  },
)
