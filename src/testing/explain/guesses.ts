// Chooses the likeliest guess about what an earlier test has done to a failed test.
import { plural } from '../../../base/number-text.ts'
import { printable } from '../../../base/printable.ts'
import type { StartedCluster } from '../brokers/started.ts'
import type { Write } from '../clients/journal.ts'
import type { TestHistory } from '../reset/test-history.ts'
import { deletedTopics, recordsOfLastTest, topicsOfEarlierTests } from './earlier-tests.ts'
import { lateOutput } from './late-output.ts'
import type { Survey } from './survey.ts'
import { names } from './wording.ts'

export const GUESS = 'Possible cause: '

export interface GuessSource {
  readonly started: StartedCluster
  readonly history: TestHistory
  readonly survey: Survey
  /** Whether a wait has timed out, which additional records hardly explain. */
  readonly isTimeout: boolean
}

/** Returns one line, or '' if nothing suggests such a cause. */
export function likeliestGuess(source: GuessSource): string {
  const { started, history, survey, isTimeout } = source
  if (survey.journal.isFull) return ''
  const guess =
    deletedTopics(started, history) ??
    stoppedConsumer(source) ??
    leftOverConsumer(source) ??
    lateOutput(survey, history.unfinished) ??
    recordsOfLastTest(started, history) ??
    (isTimeout ? undefined : sharedRecords(source)) ??
    topicsOfEarlierTests(started, history)
  return marked(guess)
}

/** Like `likeliestGuess`, for a hook that has failed after the tests. */
export function teardownGuess(started: StartedCluster, history: TestHistory): string {
  return marked(deletedTopics(started, history))
}

function marked(guess: string | undefined): string {
  return guess === undefined ? '' : printable(GUESS + guess)
}

/** Finds a consumer whose last fetch has failed because the reset has emptied its partition. */
function stoppedConsumer({ started, history, survey }: GuessSource): string | undefined {
  const { clients, requests } = started.instruments.traffic
  const fetches = requests.all('Fetch')
  // A client may close the connection of the failed fetch, but stay in its group.
  const peers = [...clients.consumers(), ...clients.members().map((member) => member.peer)]
  const peer = peers.find(({ clientId, openedAt }) => {
    const own = fetches.filter((one) => one.clientId === clientId)
    const isStuck = own.length > 0 && own.every(({ error }) => error === 'OFFSET_OUT_OF_RANGE')
    return isStuck && openedAt < survey.journal.since
  })
  if (peer === undefined) return undefined
  const { beforeEach, skipResets } = history.terms
  return (
    `client ${peer.name} got OFFSET_OUT_OF_RANGE because the reset had emptied its topic, and has ` +
    `fetched nothing since. Start its consumer in ${beforeEach}, or ${skipResets}.`
  )
}

/** Finds a consumer of an earlier test in a group that this test's consumer has joined. */
function leftOverConsumer({ started, history }: GuessSource): string | undefined {
  const { clients, requests } = started.instruments.traffic
  const joined = requests.all().flatMap(({ api, body }) => {
    const isNew = api === 'JoinGroup' ? body['memberId'] === '' : body['memberEpoch'] === 0
    return isNew ? body['groupId'] : []
  })
  const member = clients
    .members()
    .find(({ memberId, group }) => history.leftOverMembers.has(memberId) && joined.includes(group))
  if (member === undefined) return undefined
  return (
    `an earlier test has left client ${member.peer.name} running in group ${member.group}, where ` +
    `it takes records from this test's consumer. Close it in ${history.terms.teardown}, which ` +
    'also runs after a failed test.'
  )
}

/** Finds the records of earlier tests that this test has read, because no reset has run. */
function sharedRecords({ history, survey }: GuessSource): string | undefined {
  const { firstTestStartedAt, testStartedAt, reads, terms } = history
  const deliveries = survey.journal.deliveries.filter(({ at }) => at >= testStartedAt)
  const isSeen = ({ topic, partition, offset }: Write): boolean =>
    reads.has(topic) ||
    deliveries.some(({ reader, from, to }) => {
      const isThere = reader.partition.topic === topic && reader.partition.index === partition
      return isThere && from <= offset && offset < to
    })
  const found = [...survey.writes].flatMap(([topic, writes]) => {
    const earlier = writes.filter(
      ({ at, error }) => error === undefined && at >= firstTestStartedAt && at < testStartedAt,
    )
    if (earlier.length === 0 || !isSeen(earlier.at(-1)!)) return []
    const count = earlier.reduce((sum, write) => sum + write.count, 0)
    return `${plural(count, 'record')} in ${topic}`
  })
  if (found.length === 0) return undefined
  return `this test saw ${names(found)} from earlier tests, because ${terms.noReset}.`
}
