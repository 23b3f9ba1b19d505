// Checks that `samsa produce --generate` has level memory at ten times the records, in each schema
// format. Requires a build. Usage: `npx tsx bench/generate/main.ts [RECORDS]`, where RECORDS is the
// size of the smaller run.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { ORDER_SCHEMAS } from '../../test/e2e/schema-registry/order-schemas.ts'
import { reportMemory, type Run, startCommandBroker } from '../method/commands.ts'

const SMALL = Number(process.argv[2] ?? 100_000)

const { home, samsa, stop } = await startCommandBroker()
try {
  for (const [format, text] of Object.entries(ORDER_SCHEMAS)) {
    const file = path.join(home, `order.${format}`)
    writeFileSync(file, text)
    const runs: Run[] = []
    for (const count of [SMALL, 10 * SMALL]) {
      const run = await samsa([
        'produce',
        'orders',
        '--value-schema',
        file,
        '--generate',
        `${count}`,
      ])
      assert.match(run.output, new RegExp(`^${count} records sent to`, 'm'))
      runs.push(run)
    }
    reportMemory(format, runs)
  }
} finally {
  await stop()
}
