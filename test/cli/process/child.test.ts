// Tests the errors for a command that cannot be started.
import { expect, test } from 'vitest'
import { runProgram } from '../../../src/cli/process/child.ts'

test.each([
  [['NODE_ENV=test', 'mocha'], /command not found\. .*set NODE_ENV before you start Samsa/],
  [['npm test'], /command not found\. .*without quotes/],
  [['no-such-program'], /^Cannot run no-such-program: command not found\.$/],
  [['./no such folder/tests'], /command not found\.$/],
])('explains why %j was not found', async (words, message) => {
  await expect(runProgram(words, {}, undefined, { platform: 'linux' })).rejects.toMatchObject({
    exitCode: 127,
    message: expect.stringMatching(message),
  })
})
