// Tests `samsa start --mqtt-host`. The tests record the requested host, and bind only loopback.
import { expect, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import { thisMachine } from '../../../src/cli/process/machine.ts'
import { exposureWarning } from '../../../src/cli/start/mqtt-host.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { ANONYMOUS } from '../../../src/net/session.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { fakeContext } from '../fake-context.ts'

const NAMES = ['localhost', 'laptop', '127.0.0.1', '192.0.2.5', '2001:db8::5', '::1']

async function started(words: string, environment = {}, names = NAMES) {
  const hosts: string[] = []
  const [network, tcp] = [tcpNetwork(), tcpNetwork()]
  network.listen = ({ host }, accept) => {
    hosts.push(host)
    if (host !== '192.0.2.99') return tcp.listen({ host: '127.0.0.1', port: 0 }, accept)
    return Promise.reject(Object.assign(new Error('listen'), { code: 'EADDRNOTAVAIL' }))
  }
  const context = fakeContext({
    environment,
    clock: systemClock(),
    network: async () => network,
    machine: { ...thisMachine(), names: () => names },
    ready: () => context.signal('SIGTERM'),
  })
  const code = await runCommand(context, `start --memory --port 0 ${words}`.split(' '))
  const devices = context.printed.out.match(/(?<=devices {4}mqtt:..)\S+(?=:\d+\n)/g) ?? []
  return { code, hosts, devices, ...context.printed }
}

test.each([
  ['0.0.0.0', ['192.0.2.5']],
  ['::', ['192.0.2.5', '[2001:db8::5]']],
  ['192.0.2.5', ['192.0.2.5']],
  ['127.0.0.1', []],
])('opens only the MQTT port on %s, for devices at %j', async (host, devices) => {
  const result = await started(`--rest-port 0 --mqtt-port 0 --mqtt-host ${host}`)
  expect(result).toMatchObject({ code: 0, hosts: ['localhost', host], devices })
  expect(result.out).toContain('listening  localhost:')
  expect(/WARN.*can publish and subscribe/.test(result.out)).toBe(devices.length > 0)
})

test('warns even if the machine is in no network yet', async () => {
  const { out } = await started('--mqtt-port 0 --mqtt-host 0.0.0.0', {}, ['localhost'])
  expect(out).toContain('need no password')
})

test('does not warn if the listener requires a password', async () => {
  const { out, devices } = await started('--mqtt-port 0 --mqtt-host 0.0.0.0', {
    KAFKA_LISTENERS: 'PLAINTEXT://localhost:0,SASL_PLAINTEXT://localhost:0',
    KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN',
    KAFKA_LISTENER_NAME_SASL__PLAINTEXT_PLAIN_SASL_JAAS_CONFIG:
      'org.apache.kafka.common.security.plain.PlainLoginModule required user_a="b";',
  })
  expect(devices).toEqual(['192.0.2.5'])
  expect(out).not.toContain('need no password')
})

test.each([
  ['none', true],
  ['requested', true],
  ['required', false],
])('with TLS and ssl.client.auth=%s, the warning is %s', (clientCertificate, warns) => {
  const guard = { tls: { tls: { clientCertificate } }, identify: () => ANONYMOUS } as never
  expect(
    exposureWarning(['mqtts://a:1'], guard, loadConfig({ environment: {} })) !== undefined,
  ).toBe(warns)
})

test.each([
  ['--mqtt-host 0.0.0.0', 2, '--mqtt-host requires --mqtt-port'],
  ['--mqtt-port 0 --mqtt-host=', 2, '--mqtt-host'],
  ['--mqtt-port 0 --mqtt-host 1883', 2, "Invalid value '1883'"],
  ['--mqtt-port 0 --mqtt-host 0.0.0', 2, "Invalid value '0.0.0'"],
  ['--mqtt-port 0 --mqtt-host 0.0.0.0:1883', 2, 'without a port'],
  ['--mqtt-port 0 --mqtt-host 192.0.2.99', 1, 'does not belong to this machine'],
])('rejects %s', async (words, code, message) => {
  expect(await started(words)).toMatchObject({ code, error: expect.stringContaining(message) })
})
