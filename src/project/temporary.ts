// Decides what the temporary brokers of tests take from samsa.yaml: the project's structure, and
// not its sample data. Their ports and directories stay their own, so that a test never meets the
// project's broker. Each option and each configuration key declares its part in `inTests`.
import { inTestsOf, topicKey } from '../config/keys/index.ts'
import type { InTests } from '../config/keys/key.ts'
import { checkValue } from '../config/load.ts'
import { shortcutValues } from '../config/shortcuts.ts'
import type { Seed, SeedTopic } from '../addons/seed/seed.ts'
import type { ProjectFile } from './file.ts'
import { exists, type ProjectHost } from './folder.ts'
import { START_OPTIONS, type StartOptionName, type StartOptions } from './options.ts'

/** Containers, `@EmbeddedKafka` and the checks of exercises take nothing. */
export type TemporaryBroker = 'run' | 'fixture'

/** The part of a project that one kind of temporary broker takes. */
export interface Inheritance {
  readonly broker: TemporaryBroker
  /** The path of samsa.yaml, for messages. */
  readonly path: string
  readonly folder: string
  readonly config: Readonly<Record<string, string>>
  /** A port only says that the service is wanted. */
  readonly options: Partial<StartOptions>
}

/** Throws StartFailure. */
export function inheritanceOf(
  host: ProjectHost,
  { path, folder, options, settings, fields }: ProjectFile,
  broker: TemporaryBroker,
): Inheritance {
  if (options.seed !== undefined && !exists(host, options.seed))
    fields.get('seed')![0]!.fail(`The folder ${options.seed} does not exist.`)
  // Resets, faults and hazards depend on these values.
  const needed = shortcutValues(['fixture'], false)
  const taken = settings.filter(({ name }) => takes(broker, inTestsOf(name)) && !(name in needed))
  for (const { name, value, origin } of taken) checkValue(name, value, origin)
  const isTaken = ([name]: readonly [string, unknown]): boolean =>
    takes(broker, START_OPTIONS[name as StartOptionName].inTests)
  return {
    broker,
    path,
    folder,
    config: Object.fromEntries(taken.map(({ name, value }) => [name, value])),
    options: Object.fromEntries(Object.entries(options).filter(isTaken)),
  }
}

/** Returns the part of the project's seed that a broker takes. `structure` has no records. */
export function inheritedSeed(structure: Seed, broker: TemporaryBroker): Seed {
  if (broker === 'run') return structure
  return { ...structure, topics: structure.topics.map(forFixture), users: new Map(), acls: [] }
}

/** A fixture takes a topic's key if it takes the broker's key that is its default. */
export function isTopicKeyForFixture(name: string): boolean {
  return (topicKey(name)?.from ?? []).every((synonym) => takes('fixture', inTestsOf(synonym.name)))
}

function forFixture(topic: SeedTopic): SeedTopic {
  const config = new Map([...topic.config].filter(([name]) => isTopicKeyForFixture(name)))
  return { ...topic, replicationFactor: undefined, config }
}

function takes(broker: TemporaryBroker, inTests: InTests): boolean {
  return inTests === 'all' || inTests === broker
}
