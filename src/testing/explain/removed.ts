// Guesses that a test has failed because a reset removed records, a topic or a schema. Healthy
// suites lose those too, so each guess needs a sign that this test has looked for them.
import { isDeepStrictEqual } from 'node:util'
import { plural } from '../../../base/number-text.ts'
import { imageOf, type StartedCluster } from '../brokers/started.ts'
import { type AddedRecords, isStoredByUser } from '../reset/additions.ts'
import { type ReturnedTopic, returnedTopics } from '../reset/set-up-warnings.ts'
import type { Loss, TestHistory } from '../reset/test-history.ts'
import { names } from './wording.ts'

const READING_APIS: ReadonlySet<string> = new Set(['Fetch', 'ShareFetch', 'ListOffsets'])

type TopicRecords = readonly [topic: string, records: AddedRecords]

/** The topics that the current test has used. */
interface Uses {
  readonly written: ReadonlySet<string>
  /** The topics that the fixture or a consumer of this test has read. */
  readonly read: ReadonlySet<string>
  /** The topics that any consumer has fetched, also one that runs across tests. */
  readonly fetched: ReadonlySet<string>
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
      ([topic, { isUnread }]) => isUnread && read.has(topic) && !written.has(topic),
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
      `the reset before this test deleted ${names(missed)} from the previous test. Create what a ` +
      `test needs in that test, or in ${terms.afterReset}.`
    )
  }

  #setUpSubjects(): string | undefined {
    const { subjects, terms } = this.#history
    const missing = this.#missing([...subjects.keys()])
    if (missing.length === 0) return undefined
    return (
      `a reset deleted the schemas that the set-up had registered for ${names(missing)}. ` +
      this.#advice('Register', terms.keepSchemas, subjects.get(missing[0]!)!)
    )
  }

  #setUpRecords(): string | undefined {
    const { records, terms } = this.#history
    const missed = [...records].filter(([topic, loss]) => this.#isMissed(topic, loss))
    if (missed.length === 0) return undefined
    const lost = names(missed.map(([topic, loss]) => recordsText([topic, loss.lost])))
    return (
      `a reset deleted ${lost} that the set-up had written. ` +
      this.#advice('Produce', terms.keepRecords, missed[0]![1])
    )
  }

  #isMissed(topic: string, { lost, afterTests }: Loss<AddedRecords>): boolean {
    const { written, read, fetched } = this.#uses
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
      `a reset deleted topic ${name}, which the set-up had created.${since} To keep it, ` +
      `${terms.keepTopic}.`
    )
  }

  /** Whether the test has looked for a topic that does not exist. */
  #isSought(name: string): boolean {
    if (imageOf(this.#started).topicsByName.has(name)) return false
    const { journal, requests } = this.#started.instruments.traffic
    const { written, read, fetched } = this.#uses
    if (read.has(name) || journal.lookups.has(name)) return true
    // Most clients list all topics when they connect, so that counts only if nothing else follows.
    const isOnlyListing = written.size + read.size + fetched.size === 0
    return requests.all().some(({ api, body, topics }) => {
      if (api === 'Metadata') return isOnlyListing && body['topics'] === null
      return api === 'DescribeConfigs' ? namesResource(body, name) : topics.includes(name)
    })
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
    return `${verb} them in the test, or in ${afterReset}.${forAll}`
  }
}

function usesOf({ instruments }: StartedCluster, { reads }: TestHistory): Uses {
  const { journal, requests } = instruments.traffic
  const reading = requests.all().filter(({ api }) => READING_APIS.has(api))
  const subscriptions = [...journal.subscriptions.values()]
  const ofNewGroups = subscriptions.filter(({ firstJoinAt }) => firstJoinAt > journal.since)
  const ofNewConsumers = instruments.traffic.clients.topicsReadBy(
    ({ openedAt }) => openedAt > journal.since,
  )
  const written = journal.writes.filter(isStoredByUser).map(({ topic }) => topic)
  return {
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
  ].filter((one) => one !== false)
  const how = changes.join(' and ') || 'with another configuration'
  return `The broker created it again automatically, ${how}.`
}

function namesResource(body: Readonly<Record<string, unknown>>, name: string): boolean {
  const resources = body['resources'] as readonly { readonly resourceName: string }[]
  return resources.some(({ resourceName }) => resourceName === name)
}
