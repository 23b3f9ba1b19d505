import { expect, test } from 'vitest'
import { addOnHost } from '../../../src/cli/start/add-on-host.ts'
import { loadConfig } from '../../../src/config/load.ts'

test.each([
  [true, '', ''],
  [true, '127.0.0.1', 'localhost'],
  [false, '', 'localhost'],
])('with samsa.container=%s and a second listener on %j, the host is %j', (isOn, second, host) => {
  const config = loadConfig({
    set: [
      `samsa.container=${isOn}`,
      `listeners=PLAINTEXT://localhost:29092,HOST://${second}:9092`,
      'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT',
    ],
  })
  expect(addOnHost(config, config.listeners[0]!)).toBe(host)
})
