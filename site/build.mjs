// The steps of the site's build.
import { execFileSync } from 'node:child_process'
import { rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { build } from 'vitepress'
import { writeApi } from './api.mjs'
import { checkLinks } from './links.mjs'
import { readNavigation } from './navigation.mjs'
import { writeLogos, writePages } from './pages.mjs'
import { GENERATED, MANIFEST, OUTPUT, PUBLIC, ROOT, SITE } from './paths.mjs'
import { BASE_FILE } from './serve.mjs'

/**
 * @param {string} base
 * @param {(message: string) => void} report
 */
export async function buildSite(base, report) {
  report('[1/4] collecting the pages and the lab')
  rmSync(GENERATED, { recursive: true, force: true })
  const { routes, origins } = writePages()
  writeLogos()
  const samsa = path.join(ROOT, 'bin', 'samsa')
  execFileSync(process.execPath, [samsa, 'learn', '--site', path.join(PUBLIC, 'lab')])
  report('[2/4] generating the API reference')
  const sidebar = { '/api/': await writeApi(), '/': readNavigation(routes) }
  writeFileSync(MANIFEST, JSON.stringify({ base, routes, origins, sidebar }))
  report('[3/4] rendering the pages, which takes a minute or two')
  await build(SITE)
  report('[4/4] checking links and anchors')
  checkLinks(OUTPUT, base)
  writeFileSync(BASE_FILE, base)
}
