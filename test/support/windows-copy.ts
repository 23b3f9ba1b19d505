// In Node 22 for Windows, a recursive `cpSync` without a filter ends the process if a path is not
// ASCII (nodejs/node#61878). The released programs in test/release cannot be edited, so this setup
// file adds a filter for all tests. The linter keeps `cpSync` out of the build.
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'

const { cpSync } = fs
const filteredCopy: typeof cpSync = (from, to, options) =>
  cpSync(from, to, { filter: () => true, ...options })

// Vitest evaluates this file again for each test file of a worker.
if (process.platform === 'win32' && cpSync.name !== filteredCopy.name) {
  fs.cpSync = filteredCopy
  syncBuiltinESMExports()
}
