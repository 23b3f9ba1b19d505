// Tests when the broker of `samsa start` detects findings, and that they reach the console.
import { expect, test, vi } from 'vitest'
import { silentLogger } from '../../../base/logger.ts'
import { systemClock } from '../../../base/clock.ts'
import { brokerWarnings } from '../../../src/addons/console/problems.ts'
import { startBroker } from '../../../src/broker/local-broker.ts'
import { CLUSTER_NODE_VARIABLE } from '../../../src/cli/process/process-life.ts'
import { findingsObserver } from '../../../src/cli/start/findings.ts'
import { connectClient, fetchBatches, produce } from '../../../src/client/index.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import type { ProblemsReport } from '../../../src/telemetry/problem.ts'
import type { ClientsReport } from '../../../src/telemetry/report.ts'
import { Telemetry } from '../../../src/telemetry/telemetry.ts'
import { begin, run } from '../../support/command-line.ts'
import { fakeContext } from '../fake-context.ts'

const clock = systemClock()

function observerWith(set: string[], environment = {}) {
  return findingsObserver(fakeContext({ clock, environment }), loadConfig({ set }))
}

test.each([
  'samsa.findings.enable=false',
  'samsa.profile=kafka',
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
])('findings are off with %s', (setting) => {
  expect(observerWith([setting])).toBeUndefined()
})

test('findings are off on a node of a cluster', () => {
  expect(observerWith([], { [CLUSTER_NODE_VARIABLE]: '1' })).toBeUndefined()
})

test('a development broker reports findings to the console', async () => {
  const broker = await startBroker({
    config: loadConfig({ port: 0 }),
    memory: true,
    log: silentLogger,
    telemetry: new Telemetry(clock),
    observer: observerWith([]),
  })
  const bootstrap = [{ host: 'localhost', port: broker.listeners[0].port }]
  const client = await connectClient({ network: tcpNetwork(), clock, bootstrap, clientId: 'shop' })
  try {
    const topic = await client.topic('orders', true)
    const from = { leader: broker.nodeId, topic, wanted: new Map([[0, 0]]) }
    const limits = { maxWaitMs: 0, maxBytes: 1e6, partitionMaxBytes: 1e6, committed: false }
    // The detectors are loaded in the background.
    const report = await vi.waitFor(async () => {
      await client.topic('ordres', true)
      await produce(client, 'ordres', [{ key: null, value: Buffer.from('a') }])
      await fetchBatches(client, from, limits)
      const found = (await broker.report({ about: 'clients' })) as ClientsReport
      expect(found.findings).toMatchObject([{ kind: 'mistyped-topic', clientId: 'shop' }])
      return found
    }, 20_000)
    const { problems } = (await broker.report({ about: 'problems' })) as ProblemsReport
    expect(brokerWarnings(problems, [report], 0)).toMatchObject([{ kind: 'finding' }])
  } finally {
    await client.close()
    await broker.stop()
  }
})

test('the flow names the services of a broker with a control port', async () => {
  let stop
  const stopped = new Promise((resolve) => (stop = resolve))
  const { context, ended } = begin(['start', '--memory', '--port=0', '--control-port=0'], {
    stopSignal: () => stopped,
    services: async () => async (all) => all.map(() => ({ id: 'service:1', name: 'billing' })),
  })
  const port = await vi.waitFor(() => /listening +\S+:(\d+)/.exec(context.printed.out)![1], 60_000)
  const bootstrap = [{ host: 'localhost', port: Number(port) }]
  const client = await connectClient({ network: tcpNetwork(), clock, bootstrap, clientId: 'shop' })
  try {
    await client.topic('bills', true)
    await produce(client, 'bills', [{ key: null, value: null }])
    const { clients } = JSON.parse(await run(['flow', '--json', '-b', `localhost:${port}`]))
    expect(clients).toMatchObject([{ service: { name: 'billing' } }])
  } finally {
    await client.close()
    stop('SIGTERM')
    await ended
  }
})
