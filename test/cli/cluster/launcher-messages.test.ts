import { expect, test } from 'vitest'
import { readyText } from '../../../src/cli/cluster/launcher-messages.ts'
import { withDataDirOption } from '../../../src/cli/cluster/plan.ts'
import { skipWithout } from '../../support/platform.ts'

test('the suggested commands name the directory once and kill a node they do not connect to', (context) => {
  skipWithout(context, 'shell')
  const nodes = [1, 2, 3].map((id) => {
    return {
      id,
      address: `localhost:${5000 + id}`,
      state: 'running',
      pid: id,
      votes: true,
      program: 'Samsa',
    }
  })
  const text = readyText({ clusterId: 'c', directory: 'my data', nodes }, 900)
  expect(withDataDirOption(text, 'my data').split('Try it in another terminal:\n')[1]).toBe(
    `  echo hello${process.platform === 'win32' ? '' : ' '}| samsa produce greetings --bootstrap-server localhost:5001\n` +
      "  samsa cluster status --data-dir 'my data' --watch\n" +
      "  samsa cluster kill 2 --data-dir 'my data'\n",
  )
})
