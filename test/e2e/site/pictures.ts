// Takes screenshots of the built documentation site: wide and narrow, light and dark.
//
//   npx tsx test/e2e/site/pictures.ts [FOLDER]
import { open, search, visitSite } from './visit.ts'

const folder = process.argv[2] ?? 'logs/site'
const PAGES = {
  home: '.',
  course: 'docs/course/1-wire-protocol.html',
  warning: 'docs/guides/terminal.html#manage-topics',
  reference: 'docs/reference/configuration.html',
  source: 'source/src/net/connection.ts.html',
  api: 'api/samsa/testing/functions/startKafka.html',
  search: 'docs/',
}

await visitSite(async (page) => {
  for (const [name, address] of Object.entries(PAGES)) {
    await open(page, address)
    if (name === 'search') await search(page, 'consumer lag')
    for (const [size, width] of Object.entries({ wide: 1360, narrow: 390 })) {
      await page.setViewportSize({ width, height: 850 })
      for (const colorScheme of ['light', 'dark'] as const) {
        await page.emulateMedia({ colorScheme })
        const path = `${folder}/${name}-${size}-${colorScheme}.png`
        await page.screenshot({ path, animations: 'disabled' })
      }
    }
  }
})
