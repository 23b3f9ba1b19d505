// A setup file for runs under Wine 8 (TEST_WINE=1). It lists the tests that Wine itself breaks.
// They are not skipped on Windows.
import { beforeEach } from 'vitest'

/** For each reason, test files and the starts of their test titles. */
const BROKEN: Record<string, Record<string, string[]>> = {
  'Wine lets two processes listen on one named pipe': {
    'test/storage/fs/node-fs.test.ts': ['a directory lock has only one holder'],
  },
  'Wine cannot create links': {
    'test/storage/fs/node-fs.test.ts': ['the Windows lock has one name for all spellings'],
  },
}

beforeEach(({ task, skip }) => {
  for (const [reason, files] of Object.entries(BROKEN))
    if (files[task.file.name]?.some((title) => task.name.startsWith(title))) skip(reason)
})
