// Connects `samsa mqtt` to an MQTT broker that requires a client certificate.
import { EventEmitter, once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { createServer } from 'node:tls'
import { expect, onTestFinished, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { mqtt } from '../../../src/cli/mqtt/command.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { ownCertificates } from '../../../src/security/local-ca.ts'
import { readPem } from '../../../src/security/stores.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { fakeContext } from '../fake-context.ts'

const { caCertificate, broker } = ownCertificates(['127.0.0.1'], Date.now())
const other = ownCertificates(['other'], Date.now()).broker
const [{ key, chain }] = readPem(broker, null).keys
const FILES = {
  ca: caCertificate,
  key,
  cert: chain.join('\n'),
  both: broker,
  other,
  otherKey: readPem(other, null).keys[0].key,
}
const CONNACK = Buffer.of(0x20, 3, 0, 0, 0)
const PINGREQ = 0xc0
const PINGRESP = Buffer.of(0xd0, 0)

/** Runs the bridge until its first attempt to connect has ended, and returns that log line. */
async function attempt(options: string) {
  const kafka = await startKafka({ topics: { t: 1 } })
  onTestFinished(() => kafka.stop())
  const server = createServer(
    { key, cert: FILES.cert, ca: caCertificate, requestCert: true },
    (socket) => {
      socket.on('error', () => undefined).once('data', () => socket.write(CONNACK))
      // The bridge waits for a PINGRESP before it stops.
      socket.on('data', (bytes) => {
        for (let at = 0; bytes[at] === PINGREQ; at += 2) socket.write(PINGRESP)
      })
    },
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const log = new EventEmitter()
  const outcome = once(log, 'outcome').then(([line]) => line)
  const context = fakeContext({
    clock: systemClock(),
    network: async () => tcpNetwork(),
    out: (line) => String(line).includes('the MQTT broker at') && log.emit('outcome', line),
    stopSignal: () => outcome,
  })
  for (const [name, text] of Object.entries(FILES))
    writeFile(context.fs, `/${name}`, Buffer.from(text))
  const url = `mqtts://127.0.0.1:${(server.address() as AddressInfo).port}`
  await mqtt(
    context,
    `-b ${kafka.bootstrapServers} -c ${url} -r a<=t --ca-file /ca ${options}`.trim().split(' '),
  )
  return outcome
}

test.each([
  ['', 'pass --cert-file and --key-file'],
  ['--cert-file /other', 'check that the broker trusts the certificate'],
  ['--cert-file /cert --key-file /key', 'Connected'],
  ['--cert-file /both', 'Connected'],
])('with %j, logs %j', async (options, line) => {
  expect(await attempt(options)).toContain(line)
})

test.each([
  ['--key-file /key', '--key-file requires --cert-file'],
  ['--cert-file /cert', 'no private key'],
  ['--cert-file /key', 'no certificate'],
  ['--cert-file /cert --key-file /otherKey', 'does not match'],
])('rejects %j', async (options, message) => {
  await expect(attempt(options)).rejects.toThrow(message)
})
