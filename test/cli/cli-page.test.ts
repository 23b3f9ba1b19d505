import { expect, test } from 'vitest'
import { cliPage } from './cli-page.ts'

test('docs/cli.md matches the command declarations', async () => {
  await expect(await cliPage()).toMatchFileSnapshot('../../docs/cli.md')
})
