// Tests how the flags of `samsa run` combine with samsa.yaml.
import { expect, test } from 'vitest'
import { parseArguments } from '../../../src/cli/shared/arguments.ts'
import {
  TEST_BROKER_OPTIONS,
  testBrokerOptions,
} from '../../../src/cli/shared/test-broker-options.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { fakeContext } from '../fake-context.ts'

function optionsOf(files: Record<string, string>, words: string[]) {
  const context = fakeContext()
  for (const [name, text] of Object.entries(files)) writeFile(context.fs, name, Buffer.from(text))
  const declaration = { name: 'run', summary: '', operands: [], options: TEST_BROKER_OPTIONS }
  return testBrokerOptions(context, parseArguments(declaration, words).options, 'run')
}

test.each([
  ['--route', 'flag/# => flag', ['flag/# => flag', 'file/# => file']],
  ['--routes', 'other.txt', ['key/# => key', 'other/# => other']],
])('%s replaces only its own key of the project', async (flag, value, expected) => {
  const files = {
    'samsa.yaml': "mqtt-port: 0\nroute: ['key/# => key']\nroutes: routes.txt",
    'routes.txt': 'file/# => file',
    'other.txt': 'other/# => other',
  }
  expect((await optionsOf(files, [flag, value])).mqttRoutes).toEqual(expected)
})
