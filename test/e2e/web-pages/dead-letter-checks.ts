// Checks that the console sends a dead letter back once, edited or not, and beside the command.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { Kafka, logLevel } from 'kafkajs'
import { call, type Check, create, register, send } from './scene.ts'
import { startWithConsole, Visitor } from './visitor.ts'

const ORDER = JSON.stringify({
  type: 'record',
  name: 'Order',
  fields: [{ name: 'id', type: 'long' }],
})
const FAILURE = {
  '__connect.errors.topic': 'orders',
  '__connect.errors.partition': '2',
  '__connect.errors.exception.class.name': 'org.apache.kafka.connect.errors.DataException',
  '__connect.errors.exception.message': 'Failed to deserialize data for topic orders to Avro',
}

function checkAt(width: number, colorScheme: string): Check {
  return async (_, scene) => {
    if (scene.start === undefined) return
    const own = await startWithConsole(['--schema-registry-port', '0'])
    try {
      const { registry } = await call(own, 'cluster', {})
      const id = await register(registry, 'orders-value', { schema: ORDER })
      const kafka = new Kafka({ brokers: [own.bootstrap], logLevel: logLevel.NOTHING })
      await create(kafka, 'orders', 3)
      await create(kafka, 'failed', 1)
      const headers = { trace: 't', ...FAILURE }
      await send(
        kafka,
        'failed',
        ['{"id":"one"}', '{"id":2}', 'three', 'four'].map((value) => ({
          key: 'k',
          value,
          headers,
        })),
      )
      const visitor = await Visitor.arrive(scene.browser, own.url, {
        viewport: { width, height: 800 },
        colorScheme,
      })
      const { page } = visitor
      const dialog = page.getByRole('dialog')
      const sendBack = dialog.getByRole('button', { name: 'Send back', exact: true })

      await visitor.open('/topics/failed?record=0:0')
      await visitor.button('Edit and send back')
      await page.getByRole('textbox', { name: 'Value', exact: true }).fill('{"id":1}')
      await sendBack.click()
      await dialog.getByText('Sent 1 record back to orders.').waitFor()
      assert.ok(await sendBack.isDisabled())

      // Resend does the same if its target is the source.
      await visitor.open('/topics/failed?record=0:1')
      await visitor.button('Resend')
      await page.getByLabel('Target topic').fill('orders')
      await sendBack.click()
      await dialog.getByText('Sent 1 record back to orders.').waitFor()
      for (const offset of [0, 1]) {
        const sent = await call(own, 'record', { topic: 'orders', partition: 2, offset })
        assert.deepEqual(
          Buffer.from(sent.value.text),
          Buffer.from([0, 0, 0, 0, id, 2 * (offset + 1)]),
        )
        assert.deepEqual(
          sent.headers.map(([name]) => name),
          ['trace', 'samsa.dead-letter'],
        )
      }

      const command = (...words: string[]) =>
        execFileSync(
          process.execPath,
          [
            'bin/samsa',
            'dead-letters',
            'send-back',
            'failed',
            '-b',
            own.bootstrap,
            '--json',
            ...words,
          ],
          { encoding: 'utf8' },
        )
      assert.equal(JSON.parse(command('--filter', 'offset < 3')).count, 1)
      await visitor.open('/topics/failed')
      await visitor.button('Send back 4 listed')
      await dialog.getByText('3 records have been sent back before.').waitFor()
      await visitor.button('Send 1 record')
      await dialog.getByText('Sent 1 record back to orders.').waitFor()
      assert.equal(JSON.parse(command()).count, 0)
      assert.deepEqual(visitor.problems, [])
      await visitor.leave()
    } finally {
      await own.stop()
    }
  }
}

export const DEAD_LETTER_CHECKS: Readonly<Record<string, Check>> = {
  'dead letters: each goes back once, in a wide window': checkAt(1280, 'light'),
  'dead letters: each goes back once, on a phone': checkAt(390, 'dark'),
}
