// Runs generated topologies on Kafka Streams' TopologyTestDriver, all in one JVM.
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { describePlan, planOf } from '../../addons/streams/chains/plan.ts'
import type { Emitted } from '../../addons/streams/chains/run.ts'
import { withJava } from './main.ts'

export interface JavaRun {
  seed: number
  emitted: Emitted[]
  /** The exception that ended the run, and the index of its input record. */
  failure?: { input: number; message: string }
}

export function runPlansInJava(first: number, count: number): JavaRun[] {
  const seeds = Array.from({ length: count }, (_, i) => first + i)
  return withJava((java, work) => {
    for (const seed of seeds) {
      const plan = planOf(seed)
      const input = plan.input.map(
        (one) => `> ${one.topic} ${one.timestamp} ${one.key} ${one.value}`,
      )
      writeFileSync(path.join(work, `${seed}.plan`), [...describePlan(plan), ...input].join('\n'))
    }
    java('RandomTopologies', work, `${first}`, `${count}`)
    return seeds.map((seed) => parse(seed, readFileSync(path.join(work, `${seed}.out`), 'utf8')))
  })
}

function parse(seed: number, text: string): JavaRun {
  const run: JavaRun = { seed, emitted: [] }
  for (const line of text.split(/\r?\n/).filter(Boolean)) {
    const words = line.split(' ')
    const [input, step, timestamp] = words.map(Number)
    const [key, value] = words.slice(3).map((word) => (word === 'null' ? null : word))
    if (words[0] === '!') run.failure = { input: step, message: words.slice(2).join(' ') }
    else run.emitted.push({ input, step, timestamp, key, value })
  }
  return run
}
