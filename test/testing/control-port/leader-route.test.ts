import { expect, onTestFinished, test } from 'vitest'
import { Clusters } from '../../../src/testing/control-port/clusters.ts'
import { openControlPort } from '../../../src/testing/control-port/control-port.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { run } from '../../support/command-line.ts'

test('POST /topics/{topic}/leader moves the leader of a partition', async () => {
  const kafka = await startKafka({ brokers: 2, topics: { orders: 1 } })
  onTestFinished(() => kafka.stop())
  const here = { host: '127.0.0.1', port: 0 }
  const port = await openControlPort({ clusters: new Clusters(kafka) }, here, '1.0.0')
  onTestFinished(() => port.stop())
  for (const to of [2, 1]) {
    const { status } = await fetch(`http://127.0.0.1:${port.address.port}/topics/orders/leader`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ partition: 0, to }),
    })
    expect(status).toBe(204)
    const describe = ['kafka', 'topics', '--describe', '--topic', 'orders']
    const described = await run([...describe, '--bootstrap-server', kafka.bootstrapServers])
    expect(described).toContain(`Leader: ${to}`)
  }
})
