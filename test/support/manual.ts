// Reads the pages whose examples the tests run. The stage `released-manual` sets TEST_MANUAL to a
// folder with the pages of a release, so that the same tests run those examples instead.
import { readFileSync } from 'node:fs'
import path from 'node:path'

export const IS_RELEASED_MANUAL = process.env['TEST_MANUAL'] !== undefined

/** `page` is a path from the root of the repository, such as `docs/guides/nodejs.md`. */
export function readManual(page: string): string {
  const root = process.env['TEST_MANUAL'] ?? path.resolve(import.meta.dirname, '../..')
  return readFileSync(path.join(root, page), 'utf8')
}
