// The checks of a lesson that are about topics, nodes, the metadata quorum and the files on disk.
import { controllerOf, partitionsOf, recordsOf } from '../cluster-facts.ts'
import { batchesOf, filesOf, isSegment } from '../disk/segments.ts'
import { divergenceOf } from '../divergence.ts'
import { leadersLog } from '../group-facts.ts'
import { METADATA } from '../tables.ts'
import { type Condition, defineCondition, matchesCount, NAME, PARTITION } from './condition.ts'

const TOPIC_CONDITIONS: readonly Condition[] = [
  defineCondition(
    `topic ${NAME} exists`,
    (view, topic) => view.partitions.get(`${topic}-0`) !== undefined,
  ),
  defineCondition(`${NAME} has (\\d+) partitions?( or more)?`, (view, topic, count, more) =>
    matchesCount(partitionsOf(view, topic).length, count, more),
  ),
  defineCondition('a partition decrease was rejected', (view) =>
    [...view.requests.values()].some(
      ({ shrinks, state }) => shrinks === true && state === 'refused',
    ),
  ),
  defineCondition('a partition change was rejected', (view) =>
    [...view.requests.values()].some(({ kind, state }) => kind === 'grow' && state === 'refused'),
  ),
  defineCondition(
    '([\\w.]+) of (all brokers|[\\w.-]+) is (\\S+)',
    (view, name, owner, value) =>
      view.settings.get(`${owner === 'all brokers' ? '*' : owner} ${name}`) === value,
  ),
]

const PARTITION_CONDITIONS: readonly Condition[] = [
  defineCondition(`a batch of ${PARTITION} has (\\d+) records or more`, (view, name, count) => {
    const batches = recordsOf(view, name).map(({ batch }) => batch)
    return batches.some((batch, i) => batches[i + Number(count) - 1] === batch)
  }),
  defineCondition(`${PARTITION} has (\\d+) records?( or more)?`, (view, name, count, more) => {
    const records = recordsOf(view, name).filter(({ marker }) => marker === null).length
    return matchesCount(records, count, more)
  }),
  defineCondition(
    `${PARTITION} has (\\d+) segments? or more`,
    (view, name, count) => (leadersLog(view, name)?.segments.length ?? 0) >= Number(count),
  ),
  defineCondition(
    `the log start offset of ${PARTITION} is above 0`,
    (view, name) => (leadersLog(view, name)?.start ?? 0) > 0,
  ),
  defineCondition(`${PARTITION} has an? (commit|abort) marker`, (view, name, marker) =>
    recordsOf(view, name).some((record) => record.marker === marker),
  ),
  defineCondition(
    `node (\\d+) leads ${PARTITION}`,
    (view, node, name) => view.partitions.get(name)?.leader === Number(node),
  ),
  defineCondition(`node (\\d+) does not lead ${PARTITION}`, (view, node, name) => {
    const leader = view.partitions.get(name)?.leader ?? -1
    return leader >= 0 && leader !== Number(node)
  }),
  defineCondition(
    `${PARTITION} has no leader`,
    (view, name) => view.partitions.get(name)?.leader === -1,
  ),
  defineCondition(
    `(\\d+) replicas? of ${PARTITION} (?:is|are) in sync`,
    (view, count, name) => view.partitions.get(name)?.inSync.length === Number(count),
  ),
  defineCondition(
    `${PARTITION} is in epoch (\\d+) or later`,
    (view, name, epoch) => (view.partitions.get(name)?.epoch ?? -1) >= Number(epoch),
  ),
]

const NODE_CONDITIONS: readonly Condition[] = [
  defineCondition(
    'node (\\d+) is (running|down|paused|starting)',
    (view, node, state) => view.nodes.get(node)?.state === state,
  ),
  defineCondition('(\\d+) nodes? (?:is|are) running', (view, count) => {
    const running = [...view.nodes.values()].filter(({ state }) => state === 'running')
    return running.length === Number(count)
  }),
  defineCondition('the link from (\\d) to (\\d) is cut', (view, from, to) =>
    view.cuts.has(`${from}>${to}`),
  ),
  defineCondition(
    'the link from (\\d) to (\\d) is up',
    (view, from, to) => !view.cuts.has(`${from}>${to}`),
  ),
]

const QUORUM_CONDITIONS: readonly Condition[] = [
  defineCondition('there is a controller', (view) => controllerOf(view) !== undefined),
  defineCondition('there is no controller', (view) => controllerOf(view) === undefined),
  defineCondition('the controller is in term (\\d+) or later', (view, term) => {
    const controller = controllerOf(view)
    return controller !== undefined && view.nodes.get(controller)!.epoch >= Number(term)
  }),
  defineCondition('(\\d+) (?:elections|pre-votes) have failed', (view, count) =>
    [...view.nodes.values()].some(({ failedVotes = 0 }) => failedVotes >= Number(count)),
  ),
  defineCondition('node (\\d+) has an uncommitted metadata record', (view, node) => {
    const log = view.logs.get(`${node}/${METADATA}`)
    return log !== undefined && log.highWatermark < log.end
  }),
  defineCondition('the controller has committed all its records', (view) => {
    const log = view.logs.get(`${controllerOf(view)}/${METADATA}`)
    return log !== undefined && log.highWatermark === log.end
  }),
  defineCondition('the metadata logs have diverged', (view) => divergenceOf(view) < Infinity),
  defineCondition('the metadata logs are identical', (view) => {
    const ends = [...view.nodes.keys()].map((id) => view.logs.get(`${id}/${METADATA}`)?.end)
    return new Set(ends).size === 1 && divergenceOf(view) === Infinity
  }),
]

const DISK_CONDITIONS: readonly Condition[] = [
  defineCondition(
    `the active segment of ${PARTITION} has (\\d+) batches or more`,
    (view, name, count) => {
      const file = filesOf(view, `${view.partitions.get(name)?.leader}/${name}`).findLast(isSegment)
      return file !== undefined && batchesOf(view, file.key).length >= Number(count)
    },
  ),
  defineCondition(`offset (\\d+) of ${PARTITION} was found on disk`, (view, offset, name) =>
    [...view.nodes.keys()].some((node) => view.found.has(`${node}/${name}/${offset}`)),
  ),
  defineCondition('node (\\d+) has a torn batch', (view, node) =>
    [...view.batches].some(([key, { isTorn }]) => isTorn && key.startsWith(`${node}/`)),
  ),
  defineCondition('node (\\d+) has truncated a torn batch', (view, node) =>
    [...view.files].some(
      ([key, { recovery }]) => recovery !== undefined && key.startsWith(`${node}/`),
    ),
  ),
]

export const CLUSTER_CONDITIONS: readonly Condition[] = [
  ...TOPIC_CONDITIONS,
  ...PARTITION_CONDITIONS,
  ...NODE_CONDITIONS,
  ...QUORUM_CONDITIONS,
  ...DISK_CONDITIONS,
]
