// Tests how commands read the files that are named on the command line.
import { expect, test } from 'vitest'
import { readText } from '../../../src/config/text-file.ts'
import { fakeContext } from '../fake-context.ts'

test('readText rethrows an error that does not come from the file system', () => {
  const context = fakeContext()
  const bug = new TypeError('a bug')
  context.fs.open = () => {
    throw bug
  }
  expect(() => readText(context, '/server.properties')).toThrow(bug)
})
