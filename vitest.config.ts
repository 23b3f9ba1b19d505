import { randomInt } from 'node:crypto'
import { accessSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { brokenRule } from './test/broken-rules/plugin.ts'

/** What replaces modules, or asks what the process has open, needs a worker of its own. */
const APART = ['test/protocol/records/without-native.test.ts', 'test/index.test.ts']
/** Pass through the native module, and are run once more without it. */
const ACCELERATED = [
  'test/base/accelerator.test.ts',
  'test/broker/one-node/large-batches.test.ts',
  'test/broker/partition/append.test.ts',
  'test/broker/partition/partition.test.ts',
  'test/net/send-file.test.ts',
  'test/net/tcp-network.test.ts',
]
/** Rename or delete files, and are run once more under the rules of NTFS. */
const ON_WINDOWS_FILES = [
  'test/broker/one-node/move-and-compaction.test.ts',
  'test/broker/one-node/restart.test.ts',
  'test/broker/partition/checkpoints.test.ts',
  'test/broker/partition/log-cleaner.test.ts',
  'test/broker/partition/partitions.test.ts',
  'test/broker/partition/retention.test.ts',
  'test/broker/partition/truncations.test.ts',
  'test/broker/raft/quorum-state.test.ts',
  'test/broker/raft/snapshot.test.ts',
  'test/storage/cleaner/cleaning.test.ts',
  'test/storage/cleaner/cleaning-crash.test.ts',
  'test/storage/cleaner/cleaning-readers.test.ts',
  'test/storage/cleaner/cleaning-retention.test.ts',
  'test/storage/cleaner/cleaning-transactions.test.ts',
  'test/storage/cleaner/swap-names.test.ts',
  'test/storage/log/log-files.test.ts',
  'test/storage/log/retention.test.ts',
  'test/storage/log/truncation.test.ts',
  'test/addons/streams/disk-entries.test.ts',
]
// Vitest passes over a name that leads to no file, and that run would be lost without a word.
for (const file of [...APART, ...ACCELERATED, ...ON_WINDOWS_FILES]) accessSync(file)
const NOT_HERE = ['test/apache/**', 'test/oracle/**', 'test/interop/**', 'node_modules/**']
/** Take ten seconds or more. Begun last, one of them would run while the other cores are idle. */
const LONG = /test\/(simulation|addons\/streams)\/|log-crash/

class LongFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const usual = await super.sort(files)
    const place = (file: TestSpecification): number =>
      usual.findIndex(({ project }) => project === file.project) -
      (LONG.test(file.moduleId) ? 0.5 : 0)
    return usual.toSorted((one, other) => place(one) - place(other))
  }
}

// SEEDS=COUNT: so many fresh seeds for the random tests, the same in each worker (test/support/seeds.ts).
if (/^\d+$/.test(process.env['SEEDS'] ?? '')) {
  const from = randomInt(1_000_000, 2_000_000_000)
  process.env['SEEDS'] = `${from}-${from + Number(process.env['SEEDS']) - 1}`
  process.stdout.write(`SEEDS=${process.env['SEEDS']} plays the same again\n`)
}

const BROKEN_RULE = process.env['BROKEN_RULE']
/** Node loads the source by itself, unless Vite has to see it: to change it, count in it or watch it. */
const isSeenByVite =
  BROKEN_RULE !== undefined ||
  !process.argv.includes('run') ||
  process.argv.some((word) => /^--(coverage|changed)/.test(word))
const ROOT = path
  .resolve()
  .replaceAll('\\', '/')
  .replace(/[^\w/]/g, String.raw`\$&`)
const SOURCE = new RegExp(`^${ROOT}/(base|protocol|storage|src|test|bench)/.*(?<!\\.test)\\.ts$`)
/** The modules are loaded, and compiled by V8, once for each worker and not once for each file. */
const shared = {
  isolate: false,
  ...(!isSeenByVite && {
    server: { deps: { external: [SOURCE] } },
    execArgv: [
      `--import=${pathToFileURL('test/support/load-source.mjs').href}`,
      '--enable-source-maps',
    ],
  }),
}

export default defineConfig({
  plugins: brokenRule(BROKEN_RULE),
  // Programs in test/release import the package as its users do.
  resolve: {
    alias: [
      { find: /^samsa$/, replacement: path.resolve('src/index.ts') },
      { find: /^samsa\/(protocol|storage)$/, replacement: path.resolve('$1/index.ts') },
      { find: /^samsa\/streams$/, replacement: path.resolve('src/addons/streams/index.ts') },
      { find: /^samsa\/testing$/, replacement: path.resolve('src/testing/index.ts') },
      {
        find: /^samsa\/testing\/(jest|node|remote|vitest)$/,
        replacement: path.resolve('src/testing/$1.ts'),
      },
    ],
  },
  test: {
    // A run of few files costs two thirds of the CPU when their modules are transformed already.
    experimental: { fsModuleCache: (process.env['CI'] ?? BROKEN_RULE) === undefined },
    setupFiles: [
      'test/support/seeds.ts',
      'test/support/stack-lines.ts',
      'test/support/released-skips.ts',
    ],
    pool: 'forks',
    sequence: { sequencer: LongFirst },
    // For what waits for ever: how long work takes is the machine's affair.
    testTimeout: 600_000,
    hookTimeout: 600_000,
    restoreMocks: true,
    // Many tests wait for timers and files: one worker on a machine of two cores leaves one of them idle.
    maxWorkers: Math.max(2, availableParallelism() - 1),
    projects: [
      {
        extends: true,
        test: {
          name: 'together',
          include: ['test/**/*.test.ts'],
          exclude: [...NOT_HERE, ...APART],
          ...shared,
        },
      },
      { extends: true, test: { name: 'apart', include: APART } },
      {
        extends: true,
        test: { name: 'not native', include: ACCELERATED, env: { SAMSA_NATIVE: '0' }, ...shared },
      },
      {
        extends: true,
        test: {
          name: 'windows files',
          include: ON_WINDOWS_FILES,
          env: { SAMSA_TEST_FILES: 'windows' },
          ...shared,
        },
      },
    ],
  },
})
