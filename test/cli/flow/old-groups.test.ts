// Tests when `samsa flow` shows the groups that have been inactive the longest.
import { expect, onTestFinished, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { startBroker } from '../../../src/broker/local-broker.ts'
import { findings } from '../../../src/cli/findings/command.ts'
import { flow } from '../../../src/cli/flow/command.ts'
import { bootstrapOf } from '../../../src/cli/shared/connection.ts'
import { start } from '../../../src/cli/start/command.ts'
import { commitOffsets } from '../../../src/client/admin/group-offsets.ts'
import { connectClient } from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { MAX_SHOWN_INACTIVE } from '../../../src/telemetry/group-status.ts'
import { fakeContext } from '../fake-context.ts'

test('shows an old group only if the command names the group or its topic', async () => {
  const clock = systemClock()
  const broker = fakeContext()
  const running = start(broker, ['--memory', '--port', '0'], startBroker)
  onTestFinished(async () => {
    broker.signal('SIGTERM')
    await running
  })
  const { bootstrapServers } = await broker.started()
  const bootstrap = bootstrapOf(bootstrapServers)
  const client = await connectClient({ network: tcpNetwork(), clock, bootstrap, clientId: 'shop' })
  await client.metadata(['orders'], true)
  for (let i = 0; i <= MAX_SHOWN_INACTIVE; i++)
    await commitOffsets(client, `run-${i}`, new Map([['orders', new Map([[0, 0]])]]))
  await client.close()
  const outputOf = async (...words: string[]) => {
    const context = fakeContext({ clock, network: async () => tcpNetwork() })
    await flow(context, [...words, '-b', bootstrapServers])
    return context.printed.out
  }

  const { group } = JSON.parse(await outputOf('--json')).groups.find(({ isOld }) => isOld)
  expect(await outputOf()).toMatch(/Not shown: 1 older group.\s+To see more, name a topic or group/)
  expect(await outputOf('orders')).not.toContain('To see more')
  const findingsOf = async (...words: string[]) => {
    const context = fakeContext({ clock, network: async () => tcpNetwork() })
    await findings(context, [...words, '-b', bootstrapServers])
    return context.printed.out
  }
  expect(await findingsOf()).toContain('Not shown: 1 older group. To see more, use --json.')
  expect(await findingsOf('--json')).toContain(`"${group}"`)
  for (const name of [group, 'orders']) {
    const output = await outputOf(name)
    expect(output).toContain(`group ${group} (0 members)`)
    expect(output).toContain(`Group ${group} has no members`)
  }
})
