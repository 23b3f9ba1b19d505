import { expect, test } from 'vitest'
import { cliPage } from './cli-page.ts'

test('docs/reference/commands.md matches the command declarations', async () => {
  await expect(await cliPage()).toMatchFileSnapshot('../../docs/reference/commands.md')
})
