// Moves a cluster to other machines with the scripts from `hand-over --plan` and Apache Kafka's
// tools. The machines are simulated by other loopback addresses, or by other ports when TLS
// certificates fix the host name. The move back uses the same scripts, generated for the opposite
// direction, with Samsa's bin/ in place of Apache Kafka's.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { apacheSettings } from '../../../../src/cli/cluster/hand-over/apache-settings.ts'
import {
  moveFiles,
  type MovingNode,
  serversOf,
} from '../../../../src/cli/cluster/hand-over/move-files.ts'
import { reassignmentSteps } from '../../../../src/cli/cluster/hand-over/reassignments.ts'
import {
  apacheProcesses,
  processOf,
  settingsArgument,
} from '../../../../src/platform/process-table.ts'
import { signalTo } from '../../../../src/platform/signals.ts'
import { DescribeQuorum } from '../../../../protocol/api/55-describe-quorum.ts'
import { readMetaProperties } from '../../../../storage/directory/identity.ts'
import { nodeFileSystem } from '../../../../storage/fs/node-fs.ts'
import { freePorts } from '../../../support/port.ts'
import { nodeLogs } from '../samsa-cluster.ts'
import type { Trial } from '../trial.ts'
import { sleep, until } from '../../../support/until.ts'
import { Clients, judgeReplicas } from './clients.ts'
import { PATIENCE_MS, Scene, type SceneOptions, SPAN, succeeded } from './scene.ts'

export async function toNewNodes(trial: Trial, options: SceneOptions): Promise<void> {
  const scene = new Scene(trial, options)
  const launcher = await scene.start()
  const clients = await Clients.start(trial, scene)
  const hostOf = (n: number): string => (options.isSecure === true ? '127.0.0.1' : `127.0.0.${n}`)
  await scene.run('hand-over', '--host', hostOf(2))
  await clients.mark('to another address')
  const port = await freePorts(SPAN + 1)
  const machines = [0, 1, 2].map((i) => `${hostOf(3 + i)}:${port + i}`)
  const printed = await scene.run('hand-over', '--plan', machines.join(','), '--json')
  const { folder, nodes } = JSON.parse(printed.trim().split('\n').at(-1)!) as {
    folder: string
    nodes: MovingNode[]
  }
  await runScripts(trial, scene, folder, { KAFKA: scene.kafka })
  trial.equal('the launcher has ended', await launcher.ended, 0)
  const again = scene.begin(['start', '--no-console'])
  const isRejected = (await again.ended) !== 0 && again.printed().includes('retired them')
  trial.expect('the retired nodes do not start again', isRejected, again.printed())
  await expectOnly(trial, scene, nodes)
  await clients.mark('to new nodes of Apache Kafka')

  const backPort = await freePorts(SPAN + 1)
  const ofSamsa = [0, 1, 2].map((i) => {
    const at = (offset: number) => ({ host: hostOf(6 + i), port: backPort + i + offset })
    return { id: 201 + i, address: at(0), controller: at(100) }
  })
  const back = path.join(scene.home, 'back')
  await writeWayBack(scene, { folder, nodes }, { folder: back, nodes: ofSamsa })
  trial.after(() => killNodesIn(back))
  trial.watchLogs(() => ofSamsa.flatMap(({ id }) => nodeLogs(path.join(back, `node${id}-logs`))))
  await runScripts(trial, scene, back, { KAFKA: path.resolve('.') })
  await expectOnly(trial, scene, ofSamsa)
  await clients.mark('back to new nodes of Samsa')
  await clients.finish(serversOf(ofSamsa))
  // Wait for the followers to replicate the last transaction markers.
  await sleep(3000)
  await killNodesIn(back)
  judgeReplicas(
    trial,
    ofSamsa.map(({ id }) => path.join(back, `node${id}`)),
  )
}

async function runScripts(
  trial: Trial,
  scene: Scene,
  folder: string,
  variables: NodeJS.ProcessEnv,
): Promise<void> {
  const run = (name: string) => scene.program(['sh', path.join(folder, name)], variables)
  for (const name of readdirSync(folder)
    .filter((each) => /^\d-.*\.sh$/.test(each))
    .toSorted()) {
    if (name.startsWith('3-')) {
      const early = run('4-retire.sh')
      const isRejected = (await early.ended) === 1 && early.printed().includes('still on old nodes')
      trial.expect('no node retires while it has partitions', isRejected, early.printed())
    }
    const began = performance.now()
    await succeeded(run(name))
    trial.figure(name, `${Math.round((performance.now() - began) / 1000)} s`)
  }
}

async function expectOnly(trial: Trial, scene: Scene, nodes: readonly MovingNode[]): Promise<void> {
  const found = await scene.withClient(serversOf(nodes), scene.adminFile, async (client) => {
    const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }]
    const { currentVoters } = (await client.send(DescribeQuorum, { topics })).topics[0]!
      .partitions[0]!
    const { brokers } = await client.metadata([])
    const lists = [
      currentVoters.map(({ replicaId }) => replicaId),
      brokers.map(({ nodeId }) => nodeId),
    ]
    return lists.map((ids) => ids.toSorted((a, b) => a - b))
  })
  const ids = nodes.map(({ id }) => id)
  trial.equal('voters and brokers are the new nodes', found, [ids, ids])
  await scene.expectRules(serversOf(nodes))
}

interface Side {
  readonly folder: string
  readonly nodes: readonly MovingNode[]
}

async function writeWayBack(scene: Scene, from: Side, to: Side): Promise<void> {
  const fileOf = (id: number): string => path.join(from.folder, `node${id}.properties`)
  const identities = from.nodes.map(({ id }) =>
    readMetaProperties(nodeFileSystem(), path.join(from.folder, `node${id}`)),
  ) as { clusterId: string; directoryId: string }[]
  const oldNodes = from.nodes.map((node, i) => {
    const { pid } = apacheProcesses().find((each) => settingsArgument(each) === fileOf(node.id))!
    const stop = `kill ${pid}; while grep -q . /proc/${pid}/cmdline 2>/dev/null; do sleep 1; done`
    return { ...node, directoryId: identities[i]!.directoryId, stop }
  })
  const { topics } = await scene.withClient(serversOf(from.nodes), scene.adminFile, (client) =>
    client.metadata(null),
  )
  const partitions = topics.flatMap(({ name, isInternal, partitions: all }) =>
    all.map(({ partitionIndex: index, replicaNodes: replicas }) => {
      return { topic: name!, index, isInternal, replicas, minInsyncReplicas: 2, bytes: 0 }
    }),
  )
  const files = moveFiles({
    clusterId: identities[0]!.clusterId,
    release: scene.release,
    oldNodes,
    newNodes: to.nodes,
    settings: apacheSettings(readFileSync(fileOf(from.nodes[0]!.id), 'utf8'), (name) =>
      readFileSync(name),
    ),
    steps: reassignmentSteps(
      partitions,
      to.nodes.map(({ id }) => id),
    ),
    hasDynamicQuorum: true,
    canCordon: scene.release !== '4.0.1',
    clientFile: scene.adminFile,
    retirementMarker: path.join(from.folder, 'RETIRED'),
    end: '',
  })
  mkdirSync(to.folder)
  for (const [name, text] of files) writeFileSync(path.join(to.folder, name), text)
}

/** Kills the nodes that the scripts started, identified by a properties file in `folder`. */
async function killNodesIn(folder: string): Promise<void> {
  const pids = readdirSync('/proc')
    .map(Number)
    .filter(
      (pid) => pid > 0 && processOf(pid)?.words.some((word) => word.startsWith(`${folder}/node`)),
    )
  for (const pid of pids) signalTo(pid, 'SIGKILL')
  await until('the nodes to end', PATIENCE_MS, () => pids.every((pid) => !processOf(pid)))
}
