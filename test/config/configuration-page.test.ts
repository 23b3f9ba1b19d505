import { expect, test } from 'vitest'
import { configurationPage } from './configuration-page.ts'

test('docs/reference/configuration.md matches the key tables', async () => {
  await expect(configurationPage()).toMatchFileSnapshot('../../docs/reference/configuration.md')
})
