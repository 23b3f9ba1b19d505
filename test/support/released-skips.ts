// Platform requirements of the released programs in test/release, which must not be edited and so
// cannot call `skipWithout` themselves. Vitest runs this file before each file of tests.
import { beforeEach } from 'vitest'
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

beforeEach((context) => {
  const feature = NEEDS[context.task.file.name]?.[context.task.name]
  if (feature !== undefined) skipWithout(context, feature)
})
