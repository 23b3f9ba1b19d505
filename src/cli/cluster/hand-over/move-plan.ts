// `samsa cluster hand-over --plan` writes the files for migrating a running cluster to other
// machines. It does not change the cluster.
//
// The new nodes have IDs from 101. One, three or five of them become voters, with controller ports
// at their client port plus 100. Partitions move in steps of at most 50 partitions or 1 GB.
import path from 'node:path'
import { posixWord } from '../../../../base/shell-words.ts'
import { readMetaProperties } from '../../../../storage/directory/identity.ts'
import { createDirectory } from '../../../../storage/fs/durable-directory.ts'
import { join } from '../../../../storage/fs/path.ts'
import { readFile, replaceFile } from '../../../../storage/fs/whole-file.ts'
import {
  cordonsDirectories,
  KRAFT_VERSION,
  METADATA_VERSION,
} from '../../../broker/controller/features.ts'
import { levelAtStart, levelOfRelease } from '../../../broker/controller/releases.ts'
import { StartFailure, usageFailure } from '../../../../base/start-failure.ts'
import { textOf } from '../../../../base/file-text.ts'
import type { Address } from '../../../net/network.ts'
import {
  addressText,
  clientAddress,
  type ClusterPlan,
  CONTROLLER_PORTS,
  controllerAddress,
  dataDirectory,
  hostIn,
  hostOf,
  isLoopback,
  MAX_NODES,
  nodeIds,
  SECURE_LISTENER,
  isVotingNode,
} from '../plan.ts'
import { splitList } from '../../shared/arguments.ts'
import { retirementMarker } from '../retirement.ts'
import { settingsIn } from './apache-settings.ts'
import {
  type PreflightFinding,
  hiddenFindings,
  note,
  obstacle,
  releaseOf,
  risk,
} from './findings.ts'
import { type ClusterDirectory, settingsForApache } from './goals.ts'
import { type Move, MOVE_FILE, moveFiles, type MovingNode, type OldNode } from './move-files.ts'
import { reassignmentSteps } from './reassignments.ts'
import type { Survey } from './survey.ts'
import { type FileOutput, hasMark, keepUserFiles } from '../../shared/user-files.ts'

const DEFAULT_PORT = 9092
const LAST_PORT = 65_535 - CONTROLLER_PORTS

/** Parses the value of --plan, such as `a,b:9093`. Throws StartFailure. */
export function machinesIn(text: string): Address[] {
  const machines = splitList(text).map((entry) => {
    const [, host = entry.trim(), digits] = /^([^:]+|\[.+\]):(\d+)$/.exec(entry.trim()) ?? []
    const port = Number(digits ?? DEFAULT_PORT)
    if (port >= 1 && port <= LAST_PORT) return { host: hostIn('--plan', host), port }
    throw usageFailure(
      `Invalid value '${entry}' in --plan: expected a port from 1 to ${LAST_PORT}.`,
    )
  })
  const taken = machines.flatMap((each) => [each, controllerOn(each)]).map(addressText)
  const twice = taken.find((address, i) => taken.indexOf(address) !== i)
  if (twice === undefined) return machines
  throw usageFailure(
    `Two nodes in --plan would both listen on ${twice}. Give each node its own machine or port.`,
  )
}

function controllerOn({ host, port }: Address): Address {
  return { host, port: port + CONTROLLER_PORTS }
}

/**
 * Returns the new nodes. Their IDs are higher than any that `samsa cluster add` can assign, and are
 * the same each time the plan is written.
 */
export function newNodesOn({ first }: ClusterPlan, machines: readonly Address[]): MovingNode[] {
  const firstId = Math.ceil((first + MAX_NODES) / 100) * 100 + 1
  const voters = [5, 3, 1].find((count) => count <= machines.length)!
  return machines.map((address, i) => {
    return { id: firstId + i, address, controller: i < voters ? controllerOn(address) : undefined }
  })
}

export function moveFindings(
  plan: ClusterPlan,
  survey: Survey,
  newNodes: readonly MovingNode[],
): PreflightFinding[] {
  const findings = hiddenFindings(survey)
  const isLocal = nodeIds(plan).some((id) => isLoopback(hostOf(plan, id)))
  if (isLocal && newNodes.some(({ address }) => !isLoopback(address.host))) {
    findings.push(
      obstacle(
        'The nodes listen on a loopback address, which other machines cannot reach. First ' +
          'make them listen on a host name of this machine: samsa cluster hand-over --host ' +
          'NAME',
      ),
    )
  }
  const widest = survey.partitions.reduce((max, one) => Math.max(max, one.replicas.length), 0)
  const copies = Math.max(widest, Math.min(3, plan.voters))
  if (copies > newNodes.length) {
    findings.push(
      obstacle(
        `The new cluster needs ${copies} machines, but --plan lists only ${newNodes.length}. ` +
          'Each replica of a partition needs its own machine. Add machines to --plan.',
      ),
    )
  }
  if (levelAtStart(KRAFT_VERSION, survey.levels.get(METADATA_VERSION) ?? 0) === 0) {
    findings.push(
      obstacle(
        'Changing the controller quorum requires metadata.version 3.9 or later. Upgrade with: ' +
          'kafka-features.sh upgrade --release-version 3.9',
      ),
    )
  }
  const old = nodeIds(plan).flatMap((id) => [clientAddress(plan, id), controllerAddress(plan, id)])
  const taken = newNodes
    .flatMap(({ address }) => [address, controllerOn(address)].map(addressText))
    .find((address) => old.some((each) => addressText(each) === address))
  if (taken !== undefined)
    findings.push(
      obstacle(`An existing node already listens on ${taken}. Choose another port in --plan.`),
    )
  if (plan.secure !== undefined) {
    findings.push(
      risk(
        `The new nodes will have no ${SECURE_LISTENER} listener, because the certificate ` +
          'that --secure generated does not include their host names. To keep that listener, ' +
          "add it to `listeners` in each new node's properties file, with a certificate for " +
          'that node.',
      ),
    )
  }
  if (plan.hosts !== undefined) {
    findings.push(
      risk(
        "An earlier 'samsa cluster hand-over --host' did not finish, so only some of the " +
          'nodes listen on the new host.',
      ),
    )
  }
  if (newNodes.length > 1 && survey.partitions.some(({ replicas }) => replicas.length === 1)) {
    findings.push(
      note(
        'Topics with replication factor 1 keep it after the migration. To add replicas, ' +
          'extend the "replicas" lists in the step*.json files that --plan writes.',
      ),
    )
  }
  return findings
}

export interface MoveOptions {
  readonly newNodes: readonly MovingNode[]
  /** The command that runs Samsa from any working directory. */
  readonly program: string
  readonly clientFile: string | undefined
}

/** Collects everything that the generated files need. Throws StartFailure. */
export function moveOf(
  place: ClusterDirectory,
  plan: ClusterPlan,
  survey: Survey,
  requested: MoveOptions,
): Move {
  const { newNodes, program, clientFile } = requested
  const level = survey.levels.get(METADATA_VERSION) ?? 0
  const cluster = (words: string): string =>
    `${program} cluster ${words} --data-dir ${posixWord(path.resolve(place.directory))}`
  // A failing `status` means that the cluster has stopped. The `--version` call first rules out
  // that the program is missing.
  const stop = (words: string): string =>
    `${program} --version >/dev/null\nif ${cluster('status')} >/dev/null 2>&1; then\n  ${cluster(words)}\nfi`
  const oldNodes = nodeIds(plan).map((id): OldNode => {
    const controller = isVotingNode(plan, id) ? controllerAddress(plan, id) : undefined
    const directoryId = directoryIdOf(place, id)
    return {
      id,
      address: clientAddress(plan, id),
      controller,
      directoryId,
      stop: stop(`stop ${id}`),
    }
  })
  return {
    clusterId: plan.clusterId,
    release: releaseOf(Math.max(level, levelOfRelease('4.0')!)),
    oldNodes,
    newNodes,
    settings: settingsForApache(place, plan, plan.first),
    steps: reassignmentSteps(
      survey.partitions,
      newNodes.map(({ id }) => id),
    ),
    hasDynamicQuorum: (survey.levels.get(KRAFT_VERSION) ?? 0) > 0,
    canCordon: cordonsDirectories(level),
    clientFile: clientFile === undefined ? undefined : path.resolve(clientFile),
    retirementMarker: path.resolve(retirementMarker(place.directory)),
    end: stop('stop'),
  }
}

function directoryIdOf({ fs, directory }: ClusterDirectory, id: number): string {
  const found = readMetaProperties(fs, dataDirectory(directory, id))
  if (typeof found === 'object' && found.directoryId !== undefined) return found.directoryId
  throw new StartFailure(
    `Cannot read the directory ID from meta.properties in ${dataDirectory(directory, id)}.`,
  )
}

/**
 * Writes the files and returns their folder. An existing properties file with the same addresses is
 * kept, because the user may have edited it and a node may be running with it.
 */
export function writeMove(place: ClusterDirectory & FileOutput, move: Move): string {
  const { fs, directory } = place
  const folder = join(directory, 'hand-over')
  createDirectory(fs, folder)
  const files = moveFiles(move)
  const isKept = (name: string): boolean =>
    name.endsWith('.properties') &&
    files.has(name) &&
    hasSameListeners(readFile(fs, join(folder, name)), files.get(name))
  if (!hasMark(place, join(folder, 'README.txt'), /sh 4-retire\.sh/)) {
    const taken = fs.readdir(folder).filter((name) => files.has(name) || MOVE_FILE.test(name))
    const paths = taken.filter((name) => !isKept(name)).map((name) => join(folder, name))
    keepUserFiles(place, paths)
  }
  for (const name of fs.readdir(folder)) {
    if (MOVE_FILE.test(name) && !files.has(name)) fs.unlink(join(folder, name))
  }
  for (const [name, text] of files) if (!isKept(name)) replaceFile(fs, join(folder, name), text)
  return folder
}

function hasSameListeners(found: Buffer | undefined, text = ''): boolean {
  const before = settingsIn((found && textOf(found)) ?? '')
  const after = settingsIn(text)
  const keys = ['listeners', 'controller.quorum.bootstrap.servers']
  return keys.every((key) => before.get(key) === after.get(key))
}
