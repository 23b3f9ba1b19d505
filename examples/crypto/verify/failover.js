// Kills the active collector, and measures the gap in the prices. Then starts it again, and checks that only one
// collector writes.
import { readFileSync } from 'node:fs'
import { check, pageState } from '../../lib/checks.js'
import { readTopic } from '../../lib/samsa.js'
import { TOPICS } from '../src/topics.ts'

export async function checkFailover({ pageUrl, programs, startServices }, workspace) {
  const active = async () => (await pageState(pageUrl)).collector
  const isActive = (title, name) => check(title, active, (collector) => collector?.name === name)
  const rounds = async () => (await readTopic(TOPICS.means)).filter(({ key }) => key === 'BTC/USD').map(({ value }) => value)

  await isActive('the page shows the active collector', 'collector-1')
  const { run } = (await check('the collector writes', rounds, (all) => all.at(-1).time > Date.now() - 10_000)).at(-1)
  await programs.get('collector-1').kill()
  await isActive('the standby takes over after kill -9', 'collector-2')
  const after = await check('the prices continue', rounds, (all) => all.at(-1).run !== run)
  const last = after.findLastIndex((round) => round.run === run)
  console.log(`  kill -9 of the active collector: ${((after[last + 1].time - after[last].time) / 1000).toFixed(1)} s between two rounds of prices`)

  await startServices(['collector-1'])
  await isActive('a restarted collector takes over', 'collector-1')
  const lastRole = () => readFileSync(workspace.logFile('collector-2'), 'utf8').match(/active|standby/g).at(-1)
  await check('the replaced collector stands by', lastRole, 'standby')
  const isInOrder = (all) => all.every((round, i) => i === 0 || (round.run >= all[i - 1].run && round.time > all[i - 1].time))
  await check('no collector writes after its successor', rounds, isInOrder)
}
