// Tests the messages that a user gets while securing a local cluster and its clients.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test, vi } from 'vitest'
import { scratchDirectory } from '../support/samsa-process.ts'
import { issue } from '../support/test-ca.ts'
import { clusterPort, startCommand } from './running-command.ts'
import { fullTest } from '../support/full-test.ts'

const CA = issue('root')
const TRUST = 'ssl.truststore.location=ca.pem'
const KEY = 'ssl.keystore.location=own.pem'
const TLS = [KEY, 'listener.security.protocol.map=PLAINTEXT:SSL,CONTROLLER:SSL']

async function harness(nodes: number) {
  const [cwd, port] = [scratchDirectory(), await clusterPort()]
  const write = (name: string, text: string) => writeFileSync(path.join(cwd, name), text)
  const configure = (...lines: string[]) =>
    write('c', ['security.protocol=SSL', ...lines].join('\n'))
  write('ca.pem', CA.certificate)
  write('own.pem', issue('localhost', { by: CA, hosts: ['localhost'] }).store)
  configure(TRUST, KEY)
  const words = `cluster start -n ${nodes} -p ${port} --no-console --command-config c`.split(' ')
  const start = (settings: string[], ready = /cluster kill/) =>
    startCommand([...words, ...settings.flatMap((one) => ['--set', one])], { cwd, ready })
  const outputOf = (line: string) =>
    startCommand(line.split(' '), { cwd, ready: /(?!)/ }).catch(String)
  return { port, configure, start, outputOf }
}

fullTest(
  'names the missing client setting, and keeps the other keys after a later --set',
  async () => {
    const { port, configure, start, outputOf } = await harness(1)
    const first = await start([...TLS, TRUST, 'ssl.client.auth=required', 'samsa.token=secret'])
    expect
      .soft(first.out)
      .toMatch(/greetings .* --command-config c\n.*--watch --command-config c\n/)
    expect.soft(await outputOf('cluster status')).toContain('--command-config')
    expect(await outputOf('cluster status --command-config c')).not.toContain('--command-config')
    expect(await outputOf(`topics list -b 127.0.0.1:${port} --command-config c`)).toContain(
      'lists no IP address',
    )
    const chain = `ssl.keystore.certificate.chain=${CA.certificate.replaceAll('\n', '\\n')}`
    for (const [expected, ...settings] of [
      ['ssl.keystore.location has no private key', TRUST, 'ssl.keystore.location=ca.pem'],
      ['ssl.keystore.key has no private key', TRUST, 'ssl.keystore.key=own.pem', chain],
      ['ssl.truststore.location', KEY],
      ['line continuation', `ssl.truststore.certificates=${CA.certificate}`],
    ]) {
      configure(...settings)
      expect
        .soft(await outputOf(`topics list -b localhost:${port} --command-config c`))
        .toContain(expected)
    }
    await first.stop()
    configure()
    const second = await start([TRUST])
    expect(second.printed()).not.toMatch(/Warning|secret|ssl.truststore/)
    expect(await outputOf('config samsa-cluster/node1.properties')).toContain(
      'ssl.client.auth=required',
    )
  },
  60_000,
)

test('shows why nodes cannot reach each other while it waits for them', async () => {
  const { printed } = await (await harness(2)).start(TLS, /Starting/)
  const cause = /Node \d is not ready yet: .*ssl.truststore.location.*\nSee .*node\d\.log/
  await vi.waitFor(() => expect(printed()).toMatch(cause), 45_000)
}, 60_000)
