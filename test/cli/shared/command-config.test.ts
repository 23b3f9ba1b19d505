// Tests how --command-config is read. The network is in memory and has no broker.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import { memoryNetwork } from '../../../src/net/memory-network.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { fakeContext } from '../fake-context.ts'

async function errorsWith(lines: string[], words = ['topics', 'list']) {
  const clock = systemClock()
  const context = fakeContext({ clock, network: async () => memoryNetwork(clock) })
  writeFile(context.fs, '/client', Buffer.from(lines.join('\r\n')))
  writeFile(context.fs, '/store', readFileSync('test/security/stores/broker.jks'))
  await runCommand(context, [...words, '--command-config', '/client'])
  return context.printed.error.replaceAll(/\s+/g, ' ')
}

test.each(['topics list', 'produce t', 'groups list', 'ready', 'console', 'schema-registry'])(
  '%s rejects a file that names other servers, unless -b overrides it',
  async (command) => {
    const [lines, words] = [['bootstrap.servers=localhost:1, localhost:2 '], command.split(' ')]
    const error = await errorsWith(lines, words)
    expect(error).toMatch(/other servers than localhost:9092.* -b localhost:1,localhost:2\./)
    expect(error).not.toContain('No broker is responding')
    const overridden = await errorsWith(lines, [...words, '-b', 'localhost:3'])
    expect(overridden).toContain('No broker is responding at localhost:3')
  },
)

test.each(['127.0.0.1:9092', '[::1]:9092', 'LOCALHOST', 'PLAINTEXT://:9092', 'a:1,localhost:9092'])(
  'accepts a file that lists the default address as %s',
  async (servers) => {
    const error = await errorsWith([`bootstrap.servers=${servers}`])
    expect(error).toContain('No broker is responding at localhost:9092')
  },
)

test('ready warns that it ignores the file beside --port', async () => {
  expect(await errorsWith([], ['ready', '--port', '1'])).toContain('Ignoring --command-config')
})

test("names librdkafka's keys and their replacements", async () => {
  const errors = await errorsWith([
    'security.protocol=sasl_ssl',
    'sasl.mechanisms=PLAIN',
    'sasl.password=secret',
  ])
  expect(errors).toContain("Ignoring librdkafka's sasl.mechanisms, sasl.password.")
  expect(errors).toContain('sasl.mechanism, sasl.jaas.config instead')
  expect(errors).not.toMatch(/GSSAPI|secret/)
})

test('names other unused keys, but not the stray lines of a private key', async () => {
  expect(await errorsWith(['securty.protocol=SSL', 'acks=0', 'MIIEvQIBADANBg'])).toContain(
    'Ignoring securty.protocol, acks, lines without a valid key, which',
  )
})

test("trims the white space that Java's client trims", async () => {
  const lines = [
    'security.protocol = SSL ',
    'ssl.keystore.location=/store\t',
    'ssl.keystore.password=\\ changeit  ',
  ]
  expect(await errorsWith([...lines, 'ssl.key.password: keypass '])).toMatch(/^samsa: No broker/)
  expect(await errorsWith([...lines, 'ssl.key.password=keypass\u00A0'])).toContain('password')
})
