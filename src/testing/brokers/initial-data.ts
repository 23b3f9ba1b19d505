// Reads what a fixture's brokers start with: the structure in the project's seed, and the test's own
// seed on top of it.
import { systemClock } from '../../../base/clock.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { loadSeed, type LoadOptions } from '../../addons/seed/load.ts'
import { EMPTY_SEED, type Seed, type SeedTopic } from '../../addons/seed/seed.ts'
import { type Inheritance, inheritedSeed } from '../../project/temporary.ts'
import type { StartKafkaOptions } from '../arguments/start-options.ts'
import { FixtureSeed } from './seed.ts'

export interface InitialData {
  readonly seed: FixtureSeed | undefined
  /** They are the lowest layer of the declared topics, and no part of the seed. */
  readonly projectTopics: readonly SeedTopic[]
}

/** Rejects with StartFailure. */
export async function readInitialData(
  options: StartKafkaOptions,
  project: Inheritance | undefined,
): Promise<InitialData> {
  const how = {
    fs: nodeFileSystem(),
    clock: systemClock(),
    // The fixture's log is silent by default.
    warn: (message: string) => process.emitWarning(message, 'SamsaSeedWarning'),
    brokerSetting: (name: string) => options.config?.[name],
  }
  const hasRegistry = options.schemaRegistry !== false
  const isSameSeed = isSameFolder(how.fs, project?.options.seed, options.seed)
  const structure = await readStructure(isSameSeed ? undefined : project, how)
  const below = hasRegistry ? structure : { ...structure, schemas: [], compatibility: new Map() }
  const own =
    options.seed === undefined
      ? EMPTY_SEED
      : await loadSeed({ ...how, directory: options.seed, base: below })
  if (own.schemas.length > 0 && !hasRegistry) {
    throw usageFailure(
      'The seed contains schemas, which need a schema registry. Remove the option ' +
        'schemaRegistry: false.',
    )
  }
  const seed = onTopOf(below, own)
  const isEmpty =
    own === EMPTY_SEED && seed.schemas.length + seed.users.size + seed.acls.length === 0
  return {
    seed: isEmpty ? undefined : new FixtureSeed(seed, options.log),
    projectTopics: isSameSeed ? own.topics : structure.topics,
  }
}

async function readStructure(
  project: Inheritance | undefined,
  how: Omit<LoadOptions, 'directory'>,
): Promise<Seed> {
  const directory = project?.options.seed
  if (directory === undefined) return EMPTY_SEED
  return inheritedSeed(
    await loadSeed({ ...how, directory, isStructureOnly: true }),
    project!.broker,
  )
}

function isSameFolder(fs: FileSystem, ofProject?: string, own?: string): boolean {
  if (ofProject === undefined || own === undefined) return false
  return fs.stat(own)?.kind === 'directory' && fs.realPath!(own) === fs.realPath!(ofProject)
}

/** The test's seed wins for a subject or a user that both have. Throws StartFailure. */
function onTopOf(below: Seed, own: Seed): Seed {
  const replaced = new Set(own.schemas.map(({ subject }) => subject))
  const kept = below.schemas.filter(({ subject }) => !replaced.has(subject))
  for (const { subject, references } of kept) {
    const lost = references.find(({ schema }) => replaced.has(schema.subject))?.schema.subject
    if (lost === undefined) continue
    throw usageFailure(
      `The seed replaces the project's subject ${lost}, which ${subject} references. Declare ` +
        `${subject} in the seed too, or remove ${lost} from it.`,
    )
  }
  const levels = [...below.compatibility].filter(([subject]) => !replaced.has(subject))
  return {
    ...own,
    schemas: [...kept, ...own.schemas],
    compatibility: new Map([...levels, ...own.compatibility]),
    users: new Map([...below.users, ...own.users]),
    acls: [...below.acls, ...own.acls],
  }
}
