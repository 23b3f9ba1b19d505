// Runs commands against a broker whose advertised.listeners names the port of another cluster.
import { expect, onTestFinished, test } from 'vitest'
import { systemClock } from '../../base/clock.ts'
import { runCommand } from '../../src/cli/commands.ts'
import { parseAddress, withClient } from '../../src/cli/shared/connection.ts'
import { claimDataDirectory } from '../../src/config/data-directory.ts'
import type { Network } from '../../src/net/network.ts'
import { tcpNetwork } from '../../src/net/tcp-network.ts'
import { startKafka } from '../../src/testing/index.ts'
import { load, startTarget, text } from '../addons/seed/harness.ts'
import { startCommand } from '../security/running-command.ts'
import { freePorts } from '../support/port.ts'
import { fakeContext } from './fake-context.ts'

async function runAt(servers: string, line: string) {
  const context = fakeContext({ network: async () => tcpNetwork(), clock: systemClock() })
  context.addFile('/s/seed.yaml', 'topics: {t: {records: [{value: new}]}}')
  const code = await runCommand(context, `${line} --bootstrap-server ${servers}`.split(' '))
  const { out, error } = context.printed
  return { code, namesCause: /another\s+cluster/.test(out + error) }
}

test('commands fail, findings reports the cause, and the Kafka scripts do not check', async () => {
  const first = await startTarget()
  await first.apply(await load({ 'seed.yaml': 'topics: {t: {records: [{value: precious}]}}' }))
  const port = await freePorts(2)
  const advertised = `--set=advertised.listeners=PLAINTEXT://127.0.0.1:${first.started.port}`
  await startCommand([
    'start',
    '--memory',
    `--port=${port}`,
    `--console-port=${port + 1}`,
    advertised,
  ])
  const run = (line: string) => runAt(`127.0.0.1:${port}`, line)
  for (const line of [
    'seed /s --reload -y',
    'topics delete t',
    'groups delete g',
    'groups reset g --topic t --to-latest',
    'transactions abort x',
    'seed /s',
    'produce t',
    'topics alter t --config retention.ms=1',
    'topics create new',
    'topics list',
    'groups list',
  ])
    expect(await run(line), line).toEqual({ code: 1, namesCause: true })
  expect(await run('findings')).toEqual({ code: 0, namesCause: true })
  expect(await run('kafka topics --list')).toEqual({ code: 0, namesCause: false })
  for (const call of ['overview', 'deleteTopic', 'emptyTopic']) {
    const request = {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: '{"topic":"t"}',
    }
    const response = await fetch(`http://127.0.0.1:${port + 1}/api/${call}`, request)
    expect(await response.text()).toContain('another cluster')
  }
  expect((await first.records('t')).map(({ value }) => text(value))).toEqual(['precious'])
})

test.each([
  ['topics list', 1],
  ['topics delete t', 0],
  ['groups list', 1],
])("'%s' triggers a fault rule for Metadata as often as in 0.7.0", async (line, count) => {
  const kafka = await startKafka({ topics: { t: 1 } })
  onTestFinished(() => kafka.stop())
  const fault = kafka.faults.add({ api: 'Metadata', then: { delay: 1 } })
  expect(await runAt(kafka.bootstrapServers, line)).toEqual({ code: 0, namesCause: false })
  expect(fault.fired).toBe(count)
})

test("a command fails if the project's foreground broker is not at the default address", async () => {
  const kafka = await startKafka({ topics: { t: 1 } })
  onTestFinished(() => kafka.stop())
  const { clusterId } = await withClient(contextAt(kafka), undefined, (it) => it.metadata([]))
  const deleteWith = async (id: string) => {
    const context = contextAt(kafka)
    context.addFile('samsa-data/meta.properties', `version=1\ncluster.id=${id}\nnode.id=1\n`)
    await claimDataDirectory(context.fs, './samsa-data')
    return [await runCommand(context, ['topics', 'delete', 't']), context.printed.error]
  }
  expect(await deleteWith('other')).toEqual([1, expect.stringContaining('is not the one')])
  expect(await deleteWith(clusterId!)).toEqual([
    0,
    expect.stringMatching(/^Using the broker at.*\n$/),
  ])
})

/** Returns a context in which every address leads to this broker. */
function contextAt({ bootstrapServers }: { readonly bootstrapServers: string }) {
  const real = tcpNetwork()
  const connect: Network['connect'] = (_, ...rest) =>
    real.connect(parseAddress(bootstrapServers), ...rest)
  const network = { connect, listen: real.listen.bind(real) }
  return fakeContext({ network: async () => network, clock: systemClock() })
}
