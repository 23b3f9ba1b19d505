// Guesses that a test has failed because a reset removed records, a topic or a schema. Healthy
// suites lose those too, so each guess needs a sign that this test has looked for them.
//
// A test that neither writes nor reads with the fixture was probably written for a Kafka that keeps
// its data. It can depend on anything that came before, so any use of such a topic is a sign.
import { isDeepStrictEqual } from 'node:util'
import { plural } from '../../../base/number-text.ts'
import { FIXTURE_CLIENT_ID } from '../../telemetry/own-clients.ts'
import { imageOf, type StartedCluster } from '../brokers/started.ts'
import { topicsNamedIn } from '../requests/named-topics.ts'
import { type AddedRecords, isStoredByUser } from '../reset/additions.ts'
import { type ReturnedTopic, returnedTopics } from '../reset/set-up-warnings.ts'
import type { Loss, TestHistory } from '../reset/test-history.ts'
import { capitalized, names } from './wording.ts'

const READING_APIS: ReadonlySet<string> = new Set(['Fetch', 'ShareFetch', 'ListOffsets'])

type TopicRecords = readonly [topic: string, records: AddedRecords]

/** The topics that the current test has used. */
interface Uses {
  readonly written: ReadonlySet<string>
  /** The topics that the fixture or a consumer of this test has read. */
  readonly read: ReadonlySet<string>
  /** The topics that any consumer has fetched, also one that runs across tests. */
  readonly fetched: ReadonlySet<string>
  /** The topics that any request has named. */
  readonly named: ReadonlySet<string>
  /** Whether a client has asked for all topics. */
  readonly hasListed: boolean
  /** Whether a runner's reset has run, and then only the test's own clients wrote and read. */
  readonly isPorted: boolean
}

export class Removed {
  readonly #started: StartedCluster
  readonly #history: TestHistory
  readonly #uses: Uses

  constructor(started: StartedCluster, history: TestHistory) {
    this.#started = started
    this.#history = history
    this.#uses = usesOf(started, history)
  }

  /** Returns the likeliest guess about the set-up. */
  fromSetUp(): string | undefined {
    return this.#setUpSubjects() ?? this.#setUpRecords() ?? this.#setUpTopics()
  }

  fromLastTest(): string | undefined {
    const { ofLastTest, terms } = this.#history
    const { written, read } = this.#uses
    const records = [...ofLastTest.records].filter(
      ([topic, { isUnread, isOwn }]) =>
        read.has(topic) && (isUnread ? !written.has(topic) : isOwn && written.size === 0),
    )
    const missed = [
      ...this.#missing(ofLastTest.subjects).map((name) => `subject ${name}`),
      ...records.map(recordsText),
      ...[...ofLastTest.topics.keys()].flatMap((name) =>
        this.#isSought(name) ? `topic ${name}` : [],
      ),
    ]
    if (missed.length === 0) return undefined
    return (
      `the reset before this test deleted ${names(missed)} from the previous test. ` +
      `If the tests build on each other, ${terms.skipResets}. Otherwise create what a test needs ` +
      `in that test, or in ${terms.afterReset}.`
    )
  }

  /** The weakest guess, for a test that uses a topic of the set-up or of any earlier test. */
  fromAnyEarlierUse(): string | undefined {
    const { changedTopics, records, topics, terms } = this.#history
    const { named, written, fetched, isPorted } = this.#uses
    const isOfTests = (name: string): boolean => changedTopics.has(name)
    const isOfSetUp = (name: string): boolean =>
      (records.has(name) || topics.has(name)) && (fetched.has(name) || !written.has(name))
    const used = [...named].filter((name) => isOfTests(name) || isOfSetUp(name))
    if (!isPorted || used.length === 0) return undefined
    const who = used.some(isOfTests) ? 'earlier tests' : 'the set-up'
    return (
      `a reset before each test removes the records, committed offsets and settings that ${who} ` +
      `left in ${names(used)}. If the tests build on that, ${terms.skipResets}.`
    )
  }

  /** For a teardown that has failed, after it has tried to delete topics. */
  beforeTeardown(): string | undefined {
    const { changedTopics, topics, terms } = this.#history
    const failed = this.#started.instruments.traffic.requests
      .all('DeleteTopics')
      .filter(({ error }) => error === 'UNKNOWN_TOPIC_OR_PARTITION')
      .flatMap(topicsNamedIn)
    const gone = failed.filter((name) => changedTopics.has(name) || topics.has(name))
    if (gone.length === 0) return undefined
    return (
      `a client tried to delete ${names(gone)}, which a reset had deleted already. If that only ` +
      `cleans up, remove it. Otherwise ${terms.skipResets}.`
    )
  }

  #setUpSubjects(): string | undefined {
    const { subjects, terms } = this.#history
    const missing = this.#missing([...subjects.keys()])
    if (missing.length === 0) return undefined
    return (
      `a reset deleted the schemas that the set-up had registered for ${names(missing)}. ` +
      this.#advice('register', terms.keepSchemas, subjects.get(missing[0]!)!)
    )
  }

  #setUpRecords(): string | undefined {
    const { records, terms } = this.#history
    const missed = [...records].filter(([topic, loss]) => this.#isMissed(topic, loss))
    if (missed.length === 0) return undefined
    const lost = names(missed.map(([topic, loss]) => recordsText([topic, loss.lost])))
    return (
      `a reset deleted ${lost} that the set-up had written. ` +
      this.#advice('produce', terms.keepRecords, missed[0]![1])
    )
  }

  #isMissed(topic: string, { lost, afterTests }: Loss<AddedRecords>): boolean {
    const { written, read, fetched } = this.#uses
    if (this.#isSought(topic)) return true
    // Such records may only have warmed up the application.
    if (!lost.isUnread || lost.isOutput) return written.size === 0 && read.has(topic)
    if (!read.has(topic) && !fetched.has(topic)) return false
    if (!written.has(topic) || this.#history.tests === afterTests + 1) return true
    // A later test that has records of its own hardly needs a startup event of the application.
    return lost.isOwn && read.has(topic)
  }

  #setUpTopics(): string | undefined {
    const { topics, terms } = this.#history
    const missing = [...topics.keys()].find((name) => this.#isSought(name))
    const returned = returnedTopics(this.#started, topics).find(hasChanged)
    const name = missing ?? returned?.name
    if (name === undefined) return undefined
    const since = missing === undefined ? ` ${returnText(returned!)}` : ''
    return (
      `a reset deleted topic ${name}, which the set-up had created.${since} ` +
      this.#orSkipResets(`to keep it, ${terms.keepTopic}.`)
    )
  }

  /** Whether the test has looked for a topic that does not exist. */
  #isSought(name: string): boolean {
    if (imageOf(this.#started).topicsByName.has(name)) return false
    const { written, read, fetched, named, hasListed } = this.#uses
    if (read.has(name)) return true
    // Most clients list all topics when they connect, so that counts only if nothing else follows.
    const isOnlyListing = written.size + read.size + fetched.size === 0
    return named.has(name) || (isOnlyListing && hasListed)
  }

  /** Returns those subjects that do not exist, if the registry has responded with status 404. */
  #missing(subjects: readonly string[]): string[] {
    const { registry } = this.#started
    if (registry === undefined || registry.misses() === this.#history.earlierMisses) return []
    const existing = new Set(registry.subjects())
    return subjects.filter((name) => !existing.has(name))
  }

  #advice(verb: string, keep: string, { afterTests, isForAllSuites }: Loss<unknown>): string {
    const { afterReset, keepsPerScope } = this.#history.terms
    const mayKeep = !isForAllSuites && (keepsPerScope || afterTests === 0)
    const forAll = mayKeep ? ` To keep them for all tests instead, ${keep}.` : ''
    return this.#orSkipResets(`${verb} them in the test, or in ${afterReset}.${forAll}`)
  }

  #orSkipResets(advice: string): string {
    if (!this.#uses.isPorted) return capitalized(advice)
    return `If the tests build on each other, ${this.#history.terms.skipResets}. Otherwise, ${advice}`
  }
}

function usesOf({ instruments }: StartedCluster, { reads, wasReset }: TestHistory): Uses {
  const { journal, requests } = instruments.traffic
  const reading = requests.all().filter(({ api }) => READING_APIS.has(api))
  const subscriptions = [...journal.subscriptions.values()]
  const ofNewGroups = subscriptions.filter(({ firstJoinAt }) => firstJoinAt > journal.since)
  const ofNewConsumers = instruments.traffic.clients.topicsReadBy(
    ({ openedAt }) => openedAt > journal.since,
  )
  const written = journal.writes.filter(isStoredByUser).map(({ topic }) => topic)
  const hasProduced = journal.writes.some(({ clientId }) => clientId === FIXTURE_CLIENT_ID)
  return {
    isPorted: wasReset && reads.size === 0 && !hasProduced,
    named: new Set(requests.all().flatMap(topicsNamedIn)),
    hasListed: requests.all('Metadata').some(({ body }) => body['topics'] === null),
    written: new Set(written),
    read: new Set([
      ...reads.keys(),
      ...ofNewConsumers,
      ...ofNewGroups.flatMap((one) => one.topics),
    ]),
    fetched: new Set([
      ...reading.flatMap(({ topics }) => topics),
      ...instruments.traffic.clients.topicsReadBy(() => true),
    ]),
  }
}

function recordsText([topic, { count }]: TopicRecords): string {
  return `${plural(count, 'record')} in ${topic}`
}

function hasChanged({ before, now }: ReturnedTopic): boolean {
  const hasSameCount = before.replicas.length === now.replicas.length
  return !hasSameCount || !isDeepStrictEqual(before.config, now.config)
}

function returnText({ before, now }: ReturnedTopic): string {
  const was = before.replicas.length
  const is = now.replicas.length
  const lostKeys = [...before.config].flatMap(([key, value]) =>
    now.config.get(key) === value ? [] : key,
  )
  const changes = [
    was !== is && `with ${plural(is, 'partition')} instead of ${was}`,
    lostKeys.length > 0 && `without its ${names(lostKeys)}`,
  ].filter((one) => typeof one === 'string')
  const how = changes.join(' and ') || 'with another configuration'
  return `The broker created it again automatically, ${how}.`
}
