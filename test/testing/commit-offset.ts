// Commits an offset for a group without members, as an administrator would.
import { systemClock } from '../../base/clock.ts'
import { commitOffsets, connectClient } from '../../src/client/index.ts'
import { tcpNetwork } from '../../src/net/tcp-network.ts'
import type { TestKafka } from '../../src/testing/index.ts'

/** Commits for partition 0. */
export async function commitOffset(kafka: TestKafka, group: string, topic: string, offset: number) {
  const [host, port] = kafka.bootstrapServers.split(/[:,]/)
  const bootstrap = [{ host, port: Number(port) }]
  const client = await connectClient({ network: tcpNetwork(), clock: systemClock(), bootstrap })
  await commitOffsets(client, group, new Map([[topic, new Map([[0, offset]])]]))
  await client.close()
}
