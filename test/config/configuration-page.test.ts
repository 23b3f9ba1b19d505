import { expect, test } from 'vitest'
import { configurationPage } from './configuration-page.ts'

test('docs/configuration.md matches the key tables', async () => {
  await expect(configurationPage()).toMatchFileSnapshot('../../docs/configuration.md')
})
