// Guesses that a test or a teardown has failed because it builds on an earlier test, whose changes
// a reset has undone.
import { FIXTURE_CLIENT_ID } from '../../telemetry/own-clients.ts'
import type { StartedCluster } from '../brokers/started.ts'
import { topicsNamedIn } from '../requests/named-topics.ts'
import { isStoredByUser, type TestHistory } from '../reset/test-history.ts'
import { names } from './wording.ts'

/** For a test that has written nothing, and has read a topic that the previous test has written. */
export function recordsOfLastTest(
  { instruments }: StartedCluster,
  { leftByLastTest, reads, terms }: TestHistory,
): string | undefined {
  const { journal, clients } = instruments.traffic
  if (journal.writes.some(isStoredByUser)) return undefined
  const subscribed = [...journal.subscriptions.values()]
    .filter(({ firstJoinAt }) => firstJoinAt > journal.since)
    .flatMap(({ topics }) => topics)
  const fetched = clients.topicsReadBy(({ openedAt }) => openedAt > journal.since)
  const read = new Set([...reads.keys(), ...subscribed, ...fetched])
  const missed = [...leftByLastTest].filter((topic) => read.has(topic))
  if (missed.length === 0) return undefined
  return (
    `the reset before this test deleted the previous test's records in ${names(missed)}. If the ` +
    `tests build on each other, ${terms.skipResets}. Otherwise create what a test needs in that ` +
    'test, or in the set-up.'
  )
}

/**
 * The weakest guess. A test that neither writes nor reads with the fixture was probably written for
 * a Kafka that keeps its data, so any use of an earlier test's topic is a sign.
 */
export function topicsOfEarlierTests(
  { instruments }: StartedCluster,
  { changedTopics, reads, terms, wasReset }: TestHistory,
): string | undefined {
  const { journal, requests } = instruments.traffic
  const hasProduced = journal.writes.some(({ clientId }) => clientId === FIXTURE_CLIENT_ID)
  if (!wasReset || reads.size > 0 || hasProduced) return undefined
  const named = new Set(requests.all().flatMap(topicsNamedIn))
  const used = [...named].filter((name) => changedTopics.has(name))
  if (used.length === 0) return undefined
  return (
    'a reset before each test removes the records, committed offsets and settings that earlier ' +
    `tests left in ${names(used)}. If the tests build on that, ${terms.skipResets}.`
  )
}

/** For a teardown that has failed, after it has tried to delete the topics of earlier tests. */
export function deletedTopics(
  { instruments }: StartedCluster,
  { changedTopics, terms }: TestHistory,
): string | undefined {
  const gone = instruments.traffic.requests
    .all('DeleteTopics')
    .filter(({ error }) => error === 'UNKNOWN_TOPIC_OR_PARTITION')
    .flatMap(topicsNamedIn)
    .filter((name) => changedTopics.has(name))
  if (gone.length === 0) return undefined
  return (
    `a client tried to delete ${names(gone)}, which a reset had deleted already. If that only ` +
    `cleans up, remove it. Otherwise ${terms.skipResets}.`
  )
}
