// Measures how much an unopened console adds to a broker's startup time and idle memory. It
// alternates runs with and without the console, so that a busy machine slows both equally.
//
//   npx tsx test/e2e/web-pages/cost.ts [ROUNDS]
import { readFileSync } from 'node:fs'
import { startProgram } from '../../support/program.ts'

/** The length of a clock tick, the unit of the CPU times in /proc/PID/stat. */
const TICK_MS = 10
const rounds = Number(process.argv[2] ?? 10)
const ways = { with: [] as string[], without: ['--no-console'] }
const took: Record<keyof typeof ways, number[]> = { with: [], without: [] }
const memory: Record<keyof typeof ways, number[]> = { with: [], without: [] }
const cpu: Record<keyof typeof ways, number[]> = { with: [], without: [] }
for (let round = 0; round < 2 * rounds; round++) {
  // Each variant goes first in half of the pairs.
  const way = (round + (round >> 1)) % 2 === 0 ? 'with' : 'without'
  const words = ['bin/samsa', 'start', '--memory', '--port', '0', ...ways[way]]
  const program = startProgram(process.execPath, words, { logFile: 'logs/console-cost.log' })
  const ready = await program.line(/ready after (\d+) ms/, 60_000)
  await new Promise((resolve) => setTimeout(resolve, 1500))
  const status = readFileSync(`/proc/${program.pid}/smaps_rollup`, 'utf8')
  const [user, system] = readFileSync(`/proc/${program.pid}/stat`, 'utf8').split(' ').slice(13, 15)
  cpu[way].push(TICK_MS * (Number(user) + Number(system)))
  took[way].push(Number(ready[1]))
  // Count only anonymous memory. The share of the Node binary depends on how many other processes
  // are running it.
  memory[way].push(Number(/^Pss_Anon:\s+(\d+)/m.exec(status)![1]) / 1024)
  await program.stop()
}
const median = (values: number[]): number => {
  return values.toSorted((one, other) => one - other)[Math.floor(values.length / 2)]!
}
for (const way of ['with', 'without'] as const) {
  const [ms, cpuMs, megabytes] = [took, cpu, memory].map((each) => median(each[way]))
  process.stdout.write(
    `${way} the console: ready after ${ms} ms, ${cpuMs} ms of CPU, ${megabytes!.toFixed(1)} MB idle\n`,
  )
}
const more = median(memory.with) - median(memory.without)
if (more > 1) process.stdout.write(`slow: the console costs ${more.toFixed(1)} MB, not under 1\n`)
process.exit(0)
