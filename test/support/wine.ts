// A setup file for runs under Wine 8 (TEST_WINE=1). It lists the tests that Wine itself breaks.
// They are not skipped on Windows.
import { Socket } from 'node:net'
import { beforeEach } from 'vitest'

/** For each reason, test files and the starts of their test titles. */
const BROKEN: Record<string, Record<string, string[]>> = {}

beforeEach(({ task, skip }) => {
  for (const [reason, files] of Object.entries(BROKEN))
    if (files[task.file.name]?.some((title) => task.name.startsWith(title))) skip(reason)
})

// Wine cannot connect a socket that has TCP keep-alive, as those of `fetch` do.
Socket.prototype.setKeepAlive = function () {
  return this
}
