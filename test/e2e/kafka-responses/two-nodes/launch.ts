// Starts a two-node cluster. Node 1 is a broker and the controller, and node 2 is only a broker.
// Scenarios connect to node 2, which forwards requests to the controller and can be a follower.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { startApache } from '../../apache-kafka/apache.ts'
import type { Cluster } from '../../apache-kafka/cluster.ts'
import { serverProperties } from '../../apache-kafka/node.ts'
import { stablePort } from '../../../support/port.ts'
import { startSamsa } from '../../apache-kafka/samsa.ts'

const CLUSTER_ID = 'b3JhY2xlLW9mLXNhbXNhMQ'
export const MAX_SHARE_SESSIONS = 2

/** These settings are tested here because they would interfere with the one-node scenarios. */
const RESTRICTIONS = {
  'group.coordinator.rebalance.protocols': 'classic',
  'group.share.max.share.sessions': String(MAX_SHARE_SESSIONS),
  'group.share.max.size': String(MAX_SHARE_SESSIONS),
}

/** Returns node 2. Stopping it stops both nodes. */
export async function launchTwoNodes(
  program: 'apache' | 'samsa',
  releaseVersion: string,
): Promise<Cluster> {
  const controllerPort = await stablePort()
  const start = async (config: Record<string, string>, port: number): Promise<Cluster> => {
    if (program === 'apache') {
      const cluster = await startApache({
        releaseVersion,
        controllerPort,
        config,
        clusterId: CLUSTER_ID,
      })
      return { ...cluster, bootstrap: { ...cluster.bootstrap, port } }
    }
    const home = mkdtempSync(path.join(tmpdir(), 'samsa-node-'))
    const [dataDir, properties] = [path.join(home, 'logs'), path.join(home, 'server.properties')]
    writeFileSync(properties, serverProperties({ dataDir, port, controllerPort, config }))
    const own = { 'samsa.cluster.id': CLUSTER_ID, 'samsa.release.version': releaseVersion }
    const cluster = await startSamsa({ properties, dataDir, port, config: own })
    return {
      ...cluster,
      async stop(options) {
        await cluster.stop(options)
        if (options?.keep !== true) rmSync(home, { recursive: true, force: true })
      },
    }
  }
  const first = await start(RESTRICTIONS, await stablePort())
  try {
    const port = await stablePort()
    const listeners = `PLAINTEXT://127.0.0.1:${port}`
    const own = { 'node.id': '2', 'process.roles': 'broker', listeners }
    const second = await start({ ...RESTRICTIONS, ...own, 'advertised.listeners': listeners }, port)
    return {
      ...second,
      async stop(options) {
        await second.stop(options)
        await first.stop(options)
      },
    }
  } catch (error) {
    await first.stop()
    throw error
  }
}
