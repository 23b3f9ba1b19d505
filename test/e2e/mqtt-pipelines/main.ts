// Runs generated MQTT pipelines through the built-in port, and through Mosquitto with the bridge.
// `--root` names another checkout whose sources are checked instead.
//
//   node --import ./test/support/load-source.mjs test/e2e/mqtt-pipelines/main.ts
//     [--seed FIRST] [--seeds COUNT] [--jobs N] [--root DIR]
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { describePlan } from '../../addons/streams/chains/plan.ts'
import { stablePort } from '../../support/port.ts'
import { startProgram } from '../../support/program.ts'
import { check } from './check.ts'
import { loadSamsa } from './pipeline.ts'
import { scenarioOf } from './scenario.ts'

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    seeds: { type: 'string', default: '500' },
    jobs: { type: 'string', default: '8' },
    root: { type: 'string', default: '.' },
  },
})
const print = (line: string) => process.stdout.write(`${line}\n`)
const samsa = await loadSamsa(values.root)
const home = mkdtempSync(path.join(tmpdir(), 'samsa-pipelines-'))
const [port, file] = [await stablePort(), path.join(home, 'mosquitto.conf')]
writeFileSync(
  file,
  `listener ${port} 127.0.0.1\nallow_anonymous true\nset_tcp_nodelay true\nuser root\n`,
)
const server = startProgram('mosquitto', ['-c', file], {
  logFile: path.join(home, 'mosquitto.log'),
})
const seeds = Array.from({ length: Number(values.seeds) }, (_, i) => Number(values.seed) + i)
const totals = new Map<string, { checked: number; failed: number }>()
const failedSeeds = new Set<number>()

async function runSeed(seed: number): Promise<void> {
  const scenario = scenarioOf(seed)
  for (const [way, mosquitto] of Object.entries({ port: null, bridge: port })) {
    const prefix = `${way}${seed}`
    const outcomes = await check(scenario, {
      samsa,
      prefix,
      mosquitto,
      stateDir: path.join(home, prefix),
    })
    for (const { kind, problem } of outcomes) {
      const name = `${kind} (${way})`
      const { checked, failed } = totals.get(name) ?? { checked: 0, failed: 0 }
      totals.set(name, { checked: checked + 1, failed: failed + (problem ? 1 : 0) })
      if (problem === undefined) continue
      failedSeeds.add(seed)
      print(`seed ${seed}, ${name}: ${problem}`)
    }
  }
  if (seed % 50 === 0) print(`finished seed ${seed} after ${Math.round(process.uptime())} s`)
  if (failedSeeds.has(seed))
    print(`    ${JSON.stringify({ seed, ...scenario, plan: describePlan(scenario.plan) })}`)
}

try {
  await server.line(/running/, 60_000)
  const work = async () => {
    while (seeds.length > 0) await runSeed(seeds.shift())
  }
  await Promise.all(Array.from({ length: Number(values.jobs) }, work))
} finally {
  await server.kill()
  rmSync(home, { recursive: true, force: true })
}
for (const name of [...totals.keys()].sort())
  print(`${name}: ${totals.get(name).failed} of ${totals.get(name).checked} failed`)
print(`${failedSeeds.size} of ${values.seeds} seeds from ${values.seed} failed`)
process.exitCode = failedSeeds.size > 0 ? 1 : 0
