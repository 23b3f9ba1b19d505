// Platform requirements and expected warnings of the released programs in test/release, which must
// not be edited and so cannot declare them. Vitest runs this file before each file of tests.
import { beforeEach, vi } from 'vitest'
import { type Feature, skipWithout } from './platform.ts'

/** Test titles by file. */
const NEEDS: Record<string, Record<string, Feature>> = {
  // These write a path into a properties file, where a backslash starts an escape sequence.
  'test/release/5f1cce0/commands.test.ts': {
    'a directory is formatted, served, written, read and checked': 'POSIX paths',
    'controllers are formatted': 'POSIX paths',
    // Counts the flags that the two tests above use.
    'no flag of that release was left out': 'POSIX paths',
  },
}

/** The warning that each file causes. */
const WARNINGS: Record<string, RegExp> = {
  // Its records have fixed timestamps, which are now older than the changelogs' retention.
  'test/release/9f0bcf9e/changelogs.test.ts': /^Store \S+ can lose its state/,
}

beforeEach(({ task }) => {
  const expected = WARNINGS[task.file.name]
  if (expected === undefined) return
  const emit = process.emitWarning.bind(process)
  vi.spyOn(process, 'emitWarning').mockImplementation((warning, options) => {
    if (!expected.test(String(warning))) emit(warning, options)
  })
})

beforeEach((context) => {
  const feature = NEEDS[context.task.file.name]?.[context.task.name]
  if (feature !== undefined) skipWithout(context, feature)
})
