// `samsa init` writes samsa.yaml into the working directory, and a seed if there is none.
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { join, plainPath } from '../../../storage/fs/path.ts'
import { parseYaml } from '../../addons/seed/field.ts'
import { SeedFolder, textOfFile } from '../../addons/seed/folder.ts'
import { MANIFEST } from '../../addons/seed/seed.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import type { CommandContext } from '../shared/context.ts'
import { withProgramName } from '../shared/hints.ts'
import { declaredFolder, exists, PROJECT_FILE } from '../../project/folder.ts'
import { ignoreDataFolders } from './ignore-file.ts'

export const initDeclaration = {
  name: 'init',
  summary:
    "Write samsa.yaml, which declares the project's broker, into the current folder. Use the " +
    "project's seed, or else write one with an example. Add Samsa's data folders to .gitignore. " +
    'No file is overwritten',
  operands: [],
  options: {},
  examples: ['samsa init'],
} as const satisfies CommandDeclaration

/** The JSON Schema of samsa.yaml, in a project that has Samsa as a dependency. */
const INSTALLED_SCHEMA = './node_modules/samsa/config/samsa.schema.json'
/** The levels of folders in which a seed is looked for, as in `test/seed`. */
const MAX_SEED_DEPTH = 2
const NEW_SEED_FOLDERS = ['seed', 'kafka-seed']

const EXAMPLE_SEED = `# The topics, records and schemas of this project.
# Remove the comment signs below, and run 'samsa start --detach' to apply them.

# topics:
#   payments: 3
#   orders:
#     partitions: 3
#     config: { cleanup.policy: compact }
#     records:
#       - { key: alice, value: { item: book, price: 12.50 } }

# # With this schema file in this folder, the values of orders are stored as Avro.
# # schemas:
# #   orders-value: order.avsc

# # To load a CSV file from this folder, add it to the records of a topic:
# #   - { file: orders.csv, format: table, keyField: id }
`

export async function init(context: CommandContext, words: readonly string[]): Promise<number> {
  parseArguments(initDeclaration, words)
  if (exists(context, PROJECT_FILE))
    throw new StartFailure(`${PROJECT_FILE} already exists in this folder. Nothing was changed.`)
  const outer = declaredFolder(context)
  const [found, ...others] = await seedsIn(context)
  const seed = found ?? newSeedFolder(context)
  const ignored = ignoreDataFolders(context)
  const lines = []
  if (found === undefined) {
    create(context, join(seed, MANIFEST), EXAMPLE_SEED, seed)
    lines.push(`Wrote ${join(seed, MANIFEST)}, which has an example in comments.`)
  }
  create(context, PROJECT_FILE, projectText(context, seed))
  lines.push(
    `Wrote ${PROJECT_FILE}${found === undefined ? '' : `, which uses the seed in ${seed}`}.`,
  )
  if (ignored !== undefined) lines.push(ignored)
  if (others.length > 0) lines.push(`There are also seeds in ${others.join(', ')}.`)
  if (outer !== undefined)
    lines.push(`This folder no longer belongs to the project of ${join(outer, PROJECT_FILE)}.`)
  const next =
    'Start the broker, and run your application with its address:\n  samsa start --detach\n  samsa env -- COMMAND\n'
  context.out(`${lines.join('\n')}\n\n${withProgramName(next, context.program)}`)
  return 0
}

function projectText(context: CommandContext, seed: string): string {
  const schemaLine = `# yaml-language-server: $schema=${INSTALLED_SCHEMA}\n`
  return `${exists(context, INSTALLED_SCHEMA) ? schemaLine : ''}# This project's Kafka. The keys are the options in 'samsa start --help'.
# To run several checkouts at once, set each port to 0 and use 'samsa env'.
port: 9092
schema-registry-port: 8081
seed: ${/^[\w./-]+$/.test(seed) ? seed : JSON.stringify(seed)}
# set:
#   num.partitions: 3
`
}

/** Returns the folders that have a seed: the usual ones first, and then the nearest. */
async function seedsIn(context: CommandContext): Promise<string[]> {
  let level = ['.']
  const folders = new Set([...NEW_SEED_FOLDERS, ...level])
  for (let depth = 0; depth < MAX_SEED_DEPTH; depth++) {
    level = level.flatMap((parent) => ownFolders(context, parent))
    for (const folder of level) folders.add(plainPath(folder))
  }
  const seeds: string[] = []
  for (const folder of folders) if (await isSeed(context, folder)) seeds.push(folder)
  return seeds
}

/** Leaves out hidden folders, dependencies and other projects. */
function ownFolders(context: CommandContext, parent: string): string[] {
  try {
    return context.fs
      .readdir(parent)
      .filter((name) => !name.startsWith('.') && name !== 'node_modules')
      .toSorted()
      .map((name) => join(parent, name))
      .filter((path) => ![PROJECT_FILE, '.git'].some((name) => exists(context, join(path, name))))
  } catch (error) {
    // This is a file, or it cannot be read.
    if (codeOf(error) === '') throw error
    return []
  }
}

/** Other tools also have files named seed.yaml, but without topics or schemas. */
async function isSeed(context: CommandContext, folder: string): Promise<boolean> {
  if (![MANIFEST, 'seed.yml'].some((name) => exists(context, join(folder, name)))) return false
  try {
    const manifest = new SeedFolder(context.fs, folder).manifest()
    const root = await parseYaml(manifest.path, textOfFile(manifest))
    return root.isEmpty || root.entries().some(([key]) => key === 'topics' || key === 'schemas')
  } catch (error) {
    if (error instanceof StartFailure) return false
    throw error
  }
}

function newSeedFolder(context: CommandContext): string {
  const unused = NEW_SEED_FOLDERS.find((folder) => !exists(context, folder))
  if (unused !== undefined) return unused
  throw new StartFailure(
    `Cannot write a seed, because ${NEW_SEED_FOLDERS.join(' and ')} both exist and neither has ` +
      `a valid ${MANIFEST}. Add or correct that file, and run this command again.`,
  )
}

function create({ fs }: CommandContext, path: string, text: string, folder?: string): void {
  try {
    if (folder !== undefined) fs.mkdir(folder)
    const bytes = Buffer.from(text)
    const handle = fs.open(path, 'create-exclusive')
    try {
      handle.write(bytes, 0, bytes.length, 0)
    } finally {
      handle.close()
    }
  } catch (error) {
    if (codeOf(error) === '') throw error
    throw new StartFailure(`Cannot write ${path}: ${codeOf(error)}.`, EXIT_FAILURE, error)
  }
}
