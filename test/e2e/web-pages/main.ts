// Tests the console in headless Chromium, against Samsa and against Apache Kafka. Needs a
// build, Chromium, Java 25 and Maven. Each TEXT selects the checks whose names contain it.
//
//   npx tsx test/e2e/web-pages/main.ts [samsa|apache] [TEXT...]
import { mkdirSync } from 'node:fs'
import { Kafka, logLevel } from 'kafkajs'
import { startApache } from '../apache-kafka/apache.ts'
import type { Cluster } from '../apache-kafka/cluster.ts'
import { startSamsa } from '../apache-kafka/samsa.ts'
import { ADMIN_CHECKS } from './admin-checks.ts'
import { CHECKS } from './checks.ts'
import { CHANGE_CHECKS } from './change-checks.ts'
import { DEAD_LETTER_CHECKS } from './dead-letter-checks.ts'
import { FLOW_CHECKS } from './flow-checks.ts'
import { GROUP_CHECKS } from './group-checks.ts'
import { OVERVIEW_CHECKS } from './overview-checks.ts'
import type { OwnConsole } from './scene.ts'
import { SCHEMA_CHECKS } from './schema-checks.ts'
import { SEARCH_CHECKS } from './search-checks.ts'
import { SUBJECT_CHECKS } from './subject-checks.ts'
import { TYPING_CHECKS } from './typing-checks.ts'
import { startBrowser, startConsole, startWithConsole, Visitor } from './visitor.ts'
import { WRITING_CHECKS } from './writing-checks.ts'

const config = {
  'log.retention.ms': '-1',
  'group.initial.rebalance.delay.ms': '0',
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
}
const CLUSTERS: Readonly<Record<string, () => Promise<Cluster>>> = {
  samsa: () => startSamsa({ config }),
  apache: () => startApache({ config }),
}
const OWN: Readonly<Record<string, () => Promise<OwnConsole>>> = { samsa: startWithConsole }
const ALL = {
  ...CHECKS,
  ...TYPING_CHECKS,
  ...WRITING_CHECKS,
  ...GROUP_CHECKS,
  ...FLOW_CHECKS,
  ...SEARCH_CHECKS,
  ...ADMIN_CHECKS,
  ...SCHEMA_CHECKS,
  ...SUBJECT_CHECKS,
  ...OVERVIEW_CHECKS,
  ...CHANGE_CHECKS,
  ...DEAD_LETTER_CHECKS,
}
const words = process.argv.slice(2)
const texts = words.filter((word) => !(word in CLUSTERS))
const unmatched = texts.find((text) => !Object.keys(ALL).some((what) => what.includes(text)))
if (unmatched !== undefined) throw new Error(`No check has '${unmatched}' in its name`)
mkdirSync('logs', { recursive: true })
const browser = await startBrowser()
let passed = 0
let failed = 0
for (const [name, start] of Object.entries(CLUSTERS)) {
  if (words.some((word) => word in CLUSTERS) && !words.includes(name)) continue
  const cluster = await start()
  const { host, port } = cluster.bootstrap
  const kafka = new Kafka({ brokers: [`${host}:${port}`], logLevel: logLevel.NOTHING })
  const console = await startConsole(cluster)
  for (const [what, check] of Object.entries(ALL)) {
    if (texts.length > 0 && !texts.some((text) => what.includes(text))) continue
    const visitor = await Visitor.arrive(browser, console.url)
    try {
      await check(visitor, { browser, kafka, cluster, url: console.url, start: OWN[name] })
      if (visitor.problems.length > 0) throw new Error(visitor.problems.join('; '))
      passed++
      process.stdout.write(`ok      ${name}: ${what}\n`)
    } catch (error) {
      failed++
      const why = error instanceof Error ? error.message : String(error)
      process.stdout.write(`FAILED  ${name}: ${what}\n        ${why.slice(0, 1500)}\n`)
      // The screenshot fails if the page hangs.
      const path = `logs/console-${name}-${failed}.png`
      await visitor.page.screenshot({ path }).catch(() => undefined)
    }
    await visitor.leave()
  }
  await console.stop()
  await cluster.stop()
}
await browser.close()
process.stdout.write(`${passed} passed, ${failed} failed\n`)
process.exit(failed === 0 ? 0 : 1)
