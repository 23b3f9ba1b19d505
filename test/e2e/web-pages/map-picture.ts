// Retakes the picture of the map for docs/add-ons/console.md. Needs Chromium. Start
// the example reviews first, and pass the URL of its broker's console.
//
//   npx tsx test/e2e/web-pages/map-picture.ts http://localhost:8092
import { startBrowser, Visitor } from './visitor.ts'

const [url] = process.argv.slice(2)
if (url === undefined) throw new Error("Expected the URL of the example's console")
const browser = await startBrowser()
const visitor = await Visitor.arrive(browser, url, { viewport: { width: 1260, height: 960 } })
await visitor.open('/flow')
await visitor.page.getByRole('link', { name: /^statistics-90-days .*written by/ }).waitFor()
await visitor.page.getByRole('link', { name: /^reviews-valid Topic/ }).click()
// Let the rates settle.
await visitor.page.waitForTimeout(5000)
await visitor.page.getByRole('main').screenshot({ path: 'docs/images/console/map.png' })
await browser.close()
