// Keeps the controller informed about this broker's log directories: which directory holds each
// replica, and which directories have failed.
import type { Uuid } from '../../../base/uuid.ts'
import { type ConfigLayers, effectiveValue } from '../../config/layers.ts'
import { ALL_PERMISSIONS } from '../controller/active-controller.ts'
import { assignsDirectories, metadataVersionOf } from '../controller/features.ts'
import type { Metadata } from '../controller/metadata.ts'
import { RECOVERING } from '../controller/partition-change.ts'
import { directoryIn, LOST } from '../controller/replica-directories.ts'
import type { MoveRules } from '../partition/directory-moves.ts'
import { DirectoryReports } from '../partition/directory-reports.ts'
import type { LogDirectory } from '../partition/log-directory.ts'
import type { ReplicaManager } from '../partition/replica-manager.ts'
import type { Component } from './components.ts'
import type { BrokerEnvironment } from './environment.ts'

export interface DirectoryWatchDeps extends BrokerEnvironment {
  readonly nodeId: number
  readonly metadata: Metadata
  readonly partitions: ReplicaManager
  layers(): ConfigLayers
  /** Sends the next heartbeat immediately. */
  sendHeartbeatNow(): void
  /** Stops the broker because of a fatal error. */
  fail(why: string): void
}

export interface DirectoryWatch extends Component, MoveRules {
  failed(directory: LogDirectory): void
}

const RETRY_MS = 500

export function directoryWatch(deps: DirectoryWatchDeps): DirectoryWatch {
  const { nodeId, metadata, partitions, clock, deadlines, config } = deps
  const reports = reportsOf(deps)
  const isKnown = (): boolean => assignsDirectories(metadataVersionOf(metadata.image()))
  const isRegistered = (id: Uuid): boolean =>
    metadata.image().brokers.get(nodeId)?.directories.includes(id) === true
  let isRunning = false
  const follow = (topics: Iterable<string>): void => {
    // A standalone node with a single log directory has nothing to report.
    if (!isRunning || !(metadata.controller.mayBeRemote() || partitions.directories.areSeveral))
      return
    for (const name of topics) {
      for (const partition of metadata.image().topicsByName.get(name)?.partitions ?? []) {
        reports.check(partition)
      }
    }
    reports.send()
  }
  return {
    name: 'the replica directory assignments',
    start() {
      isRunning = true
      follow(metadata.image().topicsByName.keys())
    },
    published: (_image, { topics }) =>
      partitions.whenApplied(() => follow(topics.map(({ name }) => name))),
    stop() {
      isRunning = false
    },
    bytesPerSecond: () =>
      effectiveValue(deps.layers(), 'replica.alter.log.dirs.io.max.bytes.per.second'),
    isAssigned({ topicId, index }, id) {
      const partition = metadata.image().topicsById.get(topicId)?.partitions[index]
      return !isKnown() || (partition !== undefined && directoryIn(partition, nodeId) === id)
    },
    reassign(partition) {
      reports.check(partition)
      if (isRunning) reports.send()
    },
    failed(directory) {
      const { id, path } = directory
      // Some replicas may already be assigned to this directory although they have not moved yet.
      // Correct their assignments before reporting the failure, or the controller would consider
      // them lost.
      const staying = partitions.assignedAhead(directory)
      directory.isFailureHeldBack = staying.length > 0
      // Defer the report so that it does not run inside the operation that failed.
      clock.endOfTurn(() =>
        reports.forceReport(staying, () => {
          directory.isFailureHeldBack = false
          metadata.self.directoriesMayHaveChanged()
          deps.sendHeartbeatNow()
        }),
      )
      // Until the controller learns of the failure, partitions keep a leader that cannot serve
      // them. Stop the broker if that takes too long.
      deadlines.set(clock.monotonic() + config.get('log.dir.failure.timeout.ms'), () => {
        if (isKnown() && !isRegistered(id)) return
        deps.fail(
          `the failure of ${path} could not be reported to the controller within ` +
            'log.dir.failure.timeout.ms',
        )
      })
    },
  }
}

function reportsOf(deps: DirectoryWatchDeps): DirectoryReports {
  const { nodeId, metadata, partitions, clock, deadlines, scheduler } = deps
  return new DirectoryReports({
    nodeId,
    image: () => metadata.image(),
    brokerEpoch: () => metadata.brokerEpoch(),
    directoryOf(topic, { topicId, index, leader, leaderRecoveryState }) {
      // If the replica was lost during a move between directories, report the move's source
      // directory, so that the replica leads again only once that directory is back.
      const source = partitions.directories.movedFrom({ topic, index })
      if (source !== undefined) return source
      // As a last resort, an unclean election can choose a broker that has lost its replica. Report
      // the replica as lost, or the broker would stay leader forever.
      const isElected = leader === nodeId && leaderRecoveryState === RECOVERING
      if (isElected && partitions.directories.isLost({ topic, index })) return LOST
      return partitions.directoryToReport(topic, index, topicId)
    },
    assignReplicas(request, respond) {
      metadata.controller.submit('assignReplicasToDirs', request, ALL_PERMISSIONS, respond)
      scheduler.schedule()
    },
    later: (again) => void deadlines.set(clock.monotonic() + RETRY_MS, again),
  })
}
