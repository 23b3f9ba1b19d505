// Runs the large examples from the tarball, on a machine that seems to lack their servers. A copy of
// each is then killed and started again with its data, once more with the servers, and then with
// junk in its topics. Another copy shows that the topics stop growing.
//
//   npx tsx test/e2e/package/example-systems.ts [NAME...]   saves pictures in logs/example-systems
//
// Needs root, for a mount namespace, and Chromium.
import assert from 'node:assert/strict'
import { chmodSync, existsSync, mkdirSync, mkdtempSync, rmSync, statSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { programOutput } from '../../support/program.ts'
import { startBrowser, Visitor } from '../web-pages/visitor.ts'
import { npmInstall, SYSTEMS } from './example-checks.ts'
import { inspectPage } from './inspect-page.ts'
import { packSamsa } from './pack.ts'
import { sendJunkEverywhere } from './systems/junk.ts'
import { Run, type Story, withoutServers } from './systems/run.ts'
import { measureLevel, scaleLimitsDown } from './systems/sizes.ts'

const LOGS = path.resolve('logs/example-systems')

const chosen = process.argv.length > 2 ? process.argv.slice(2) : SYSTEMS
const scratch = mkdtempSync(path.join(tmpdir(), 'samsa-systems-'))
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }))
// For root, PostgreSQL runs as another user.
chmodSync(scratch, 0o755)
mkdirSync(LOGS, { recursive: true })
await writeFile(path.join(scratch, 'package.json'), '{ "private": true }\n')
await npmInstall(scratch, packSamsa(scratch, { builds: true }))
const samsa = [process.execPath, path.join(scratch, 'node_modules/samsa/bin/samsa')]
const hidden = await withoutServers(scratch)
const env = { XDG_CACHE_HOME: path.join(scratch, 'cache'), NO_OPENSEARCH: '1' }

for (const name of chosen) {
  const { story } = (await import(`./systems/${name}.ts`)) as { story: Story }
  await runFromPackage(name, story)
  await restartCopy(name, story)
  if (story.checkKept) await levelOff(name, story)
}

async function runFromPackage(name: string, story: Story): Promise<void> {
  const words = [...hidden, ...samsa, 'example', 'run', name]
  const verification = await Run.start([...words, '--verify'], scratch, env, `${LOGS}/${name}`)
  assert.equal(await verification.program.ended, 1)
  await verification.printed(/apt-get install/)
  ok(`${name} --verify names the servers that it needs`)

  const run = await Run.start(words, scratch, env, `${LOGS}/${name}`)
  await run.ready()
  for (const notice of [/data of this run is temporary/, ...story.notices])
    await run.printed(notice)
  const browser = await startBrowser()
  const { page, problems } = await Visitor.arrive(browser, await run.printed(/Open +(\S+)/))
  await story.visit(page, run, (view) => inspectPage(page, `${LOGS}/${name}-${view}`))
  assert.deepEqual(problems, [])
  await browser.close()
  const folder = path.dirname(await run.printed(/Logs +(.+)/))
  await run.interrupt()
  assert.ok(!existsSync(folder), `${folder} was not deleted`)
  ok(`${name} shows live data without its servers, and leaves nothing behind`)
}

async function copyOf(name: string, folder: string) {
  const cwd = path.join(scratch, folder)
  await programOutput(samsa[0]!, [samsa[1]!, 'example', 'copy', name, cwd])
  await npmInstall(cwd)
  const start = async (prefix: string[]) => {
    const words = [...prefix, 'npm', 'start', '--script-shell=bash']
    return (await Run.start(words, cwd, env, `${LOGS}/${name}-copy`)).ready()
  }
  return { cwd, start }
}

async function restartCopy(name: string, story: Story): Promise<void> {
  const { cwd, start } = await copyOf(name, `my ${name}`)
  const first = await start(hidden)
  assert.equal(statSync(path.join(cwd, 'data')).mode & 0o077, 0)
  await story.use(first, 1)
  await first.killLauncher()

  const second = await start(hidden)
  await story.use(second, 2)
  await second.interrupt()
  ok(`a copy of ${name} continues after kill -9, with totals that match its topics`)

  const third = await start([])
  for (const notice of story.notices) assert.doesNotMatch(third.output(), notice)
  await story.use(third, 3)
  await third.interrupt()
  ok(`the copy of ${name} continues with the real servers`)

  const fourth = await start([])
  const topics = await sendJunkEverywhere(story.client?.(fourth) ?? fourth.client())
  await story.use(fourth, 4)
  await fourth.interrupt({ allowsWarnings: true })
  const fifth = await start([])
  await story.use(fifth, 5)
  await fifth.interrupt({ allowsWarnings: true })
  ok(`junk in all ${topics} topics stops no service of ${name}, nor its next start`)
}

async function levelOff(name: string, story: Story): Promise<void> {
  const { cwd, start } = await copyOf(name, `small ${name}`)
  scaleLimitsDown(cwd)
  const first = await start(hidden)
  const check = await story.checkKept!(first)
  const bytes = await measureLevel(cwd)
  await first.interrupt()

  const second = await start(hidden)
  await check(second)
  await second.interrupt()
  ok(`with small limits, ${name} levels off at ${Math.round(bytes / 1024)} KB and keeps its state`)
}

function ok(title: string): void {
  process.stdout.write(`ok  ${title}\n`)
}
