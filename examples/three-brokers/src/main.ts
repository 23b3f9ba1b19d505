// Runs the failover on three real processes, and prints each step. Exits with 1 if the audit fails.
import { parseArgs } from 'node:util'
import { exit, handleExit } from '../../lib/launcher.ts'
import { startCluster } from './cluster.ts'
import { runFailover } from './failover.ts'

handleExit()
parseArgs({ options: {} })

console.log(`Starting three brokers. The leader will be killed under load.
The ISR lists the in-sync replicas, which have every acknowledged record.
`)
const cluster = await startCluster()

printRow('TIME', 'EVENT', 'LEADER', 'ISR', 'ACKNOWLEDGED')
const result = await runFailover(cluster, ({ event, partition, acknowledged }) => {
  const [leader, isr] = [String(partition?.leader ?? '-'), partition?.isr.join(',') ?? '-']
  printRow(`${process.uptime().toFixed(1)} s`, event, leader, isr, format(acknowledged))
})

const { acknowledged, stored, lost, duplicated, reordered } = result
console.log(`
The cluster acknowledged ${format(acknowledged)} records, and a consumer read ${format(stored)}:
${format(lost)} lost, ${format(duplicated)} duplicated, ${format(reordered)} out of order.`)
await exit(lost + duplicated + reordered === 0 ? 0 : 1)

function printRow(time: string, event: string, leader: string, isr: string, count: string): void {
  const cells = [time.padStart(7), event.padEnd(32), leader.padEnd(6), isr.padEnd(5)]
  console.log([...cells, count.padStart(12)].join('  '))
}

function format(count: number): string {
  return count.toLocaleString('en-US')
}
