// Tests what `samsa consume` says while it stops.
import { expect, test } from 'vitest'
import { passing } from '../../support/broker-client.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { append, createTopic } from '../../support/requests.ts'
import { launch } from '../run-client-command.ts'

async function stopReader(leaveDelayMs: number) {
  let isStopping = false
  const harness = await BrokerHarness.start({
    interceptor: {
      arrived: ({ apiName }) =>
        isStopping && apiName === 'LeaveGroup' ? { delayMs: leaveDelayMs } : null,
    },
  })
  createTopic(harness.link(), 'orders')
  append(harness.link(), 'orders', ['tea'])
  const reader = launch(harness, 'consume orders -f -g readers --from-beginning')
  await passing(
    harness,
    waitFor(harness, () => reader.printed.out === 'tea\n'),
  )
  isStopping = true
  return reader.stop()
}

async function waitFor({ clock }: BrokerHarness, isTrue: () => boolean) {
  while (!isTrue()) await new Promise<void>((resolve) => clock.at(clock.monotonic() + 50, resolve))
}

test('says how to exit if the broker delays the stop', async () => {
  expect(await stopReader(20_000)).toMatchObject({
    code: 0,
    error:
      'Still stopping. Press Ctrl-C again to exit at once.\n' +
      'samsa: No response from 127.0.0.1:9092 for 5 s; still waiting\n',
  })
})

test('says nothing if the stop is quick', async () => {
  expect(await stopReader(500)).toMatchObject({ code: 0, error: '' })
})
