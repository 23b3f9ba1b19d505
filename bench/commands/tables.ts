// Compares the CPU time of `samsa produce --format` with kcat, which sends the lines unchanged,
// with DuckDB on one thread, which converts them to a JSON file, and with the built checkout that
// BENCH_BEFORE names. Requires Linux, kcat, a build, and a PYTHON that has the package duckdb.
//
//   BENCH_BEFORE=../release npx tsx bench/commands/tables.ts [--rows N] [--rounds N] [SHAPE...]
import assert from 'node:assert/strict'
import { appendFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { mediansInTurns, report, startCommandBroker, timeProgram } from '../method/commands.ts'

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rows: { type: 'string', default: '1000000' },
    rounds: { type: 'string', default: '3' },
  },
})
const MAX_RATIO_TO_KCAT = 3
const MAX_RATIO_TO_RELEASE = 1
const ROWS_PER_WRITE = 10_000
const WIDE_COLUMNS = 100
const DUCKDB = `import duckdb, sys
duckdb.connect(config={'threads': 1}).read_csv(sys.argv[1]).query('t', f"COPY t TO '{sys.argv[2]}'")`

interface Shape {
  readonly header?: string
  readonly rowAt: (index: number) => string
  readonly words: readonly string[]
  /** The file has this share of the rows. */
  readonly share?: number
}

const own = await startCommandBroker()
const before = process.env['BENCH_BEFORE']
const released = before === undefined ? undefined : await startCommandBroker(before)
const schemaFile = path.join(own.home, 'order.avsc')
const types = { id: 'string', name: 'string', city: 'string', price: 'double', paid: 'boolean' }
const fields = Object.entries(types).map(([name, type]) => ({ name, type }))
writeFileSync(schemaFile, JSON.stringify({ type: 'record', name: 'Order', fields }))

const header = Object.keys(types).join()
const table = ['--format', 'table', '--key-field', 'id']
const typed = [...table, '--numbers', 'price', '--booleans', 'paid']
const order = (name: string, city: string) => (i: number) =>
  `o${i},${name.replace('#', `${i}`)},${city},${i % 997}.50,${i % 3 > 0}`
const wide = Array.from({ length: WIDE_COLUMNS - 1 }, (_, column) => `c${column}`)
const SHAPES: Record<string, Shape> = {
  plain: { header, rowAt: order('Customer #', 'Lisbon'), words: typed },
  quoted: { header, rowAt: order('"Doe, ""J"" #"', '"Lisbon, Portugal"'), words: typed },
  'non-ASCII': { header, rowAt: order('顧客 #', 'Zürich'), words: typed },
  wide: {
    header: `id,${wide.join()}`,
    rowAt: (i) => `o${i},${wide.map((_, column) => (i * column) % 9973).join()}`,
    words: table,
    share: 0.1,
  },
  avro: {
    header,
    rowAt: order('Customer #', 'Lisbon'),
    words: [...table, '--value-schema', schemaFile],
  },
  values: {
    rowAt: (i) => JSON.stringify({ id: `o${i}`, name: `Customer ${i}`, price: i % 997 }),
    words: ['--format', 'values', '--key-field', 'id'],
  },
}

try {
  for (const name of positionals.length > 0 ? positionals : Object.keys(SHAPES))
    await compare(name, SHAPES[name] ?? assert.fail(`The shapes are ${Object.keys(SHAPES).join()}`))
} finally {
  await own.stop()
  await released?.stop()
}

function write(file: string, shape: Shape, rows: number): void {
  writeFileSync(file, shape.header === undefined ? '' : `${shape.header}\n`)
  for (let from = 0; from < rows; from += ROWS_PER_WRITE) {
    const length = Math.min(ROWS_PER_WRITE, rows - from)
    appendFileSync(file, Array.from({ length }, (_, i) => `${shape.rowAt(from + i)}\n`).join(''))
  }
}

async function compare(name: string, shape: Shape): Promise<void> {
  const rows = Number(options.rows) * (shape.share ?? 1)
  const file = path.join(own.home, 'table.csv')
  write(file, shape, rows)
  let megabytes = 0
  const load = (broker: typeof own) => async (round: number) => {
    const run = await broker.samsa(['produce', `${name}-${round}`, ...shape.words], file)
    assert.match(run.output, new RegExp(`^${rows} records sent`, 'm'))
    if (broker === own) megabytes = Math.max(megabytes, run.megabytes)
    return run.cpuSeconds
  }
  const peer = (program: string, words: string[]) => async () => {
    const run = await timeProgram(program, words)
    assert.equal(run.exitCode, 0, run.output)
    return run.cpuSeconds
  }
  const python = process.env['PYTHON'] ?? 'python3'
  const { samsa, ...peers } = await mediansInTurns<string>(
    {
      samsa: load(own),
      kcat: peer('kcat', ['-b', own.servers, '-P', '-t', `${name}-kcat`, '-l', file]),
      ...(shape.header && { DuckDB: peer(python, ['-c', DUCKDB, file, `${file}.json`]) }),
      ...(released && { release: load(released) }),
    },
    Number(options.rounds),
  )
  const times = Object.entries(peers).map(([peer, seconds]) => `${peer} ${seconds!.toFixed(2)} s`)
  console.log(`${name}: ${samsa!.toFixed(2)} s and ${megabytes} MB, ${times.join(', ')}`)
  if (name === 'plain') report('  relative to kcat', samsa! / peers['kcat']!, MAX_RATIO_TO_KCAT)
  if (released) report('  relative to release', samsa! / peers['release']!, MAX_RATIO_TO_RELEASE)
}
