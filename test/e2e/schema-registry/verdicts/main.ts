// Checks the compatibility of random pairs of schemas in each format. For Avro, the result and the
// stored text must match Apache Avro's. If Apicurio Registry gives a different result,
// differences.ts must explain why.
//
//   tsx test/e2e/schema-registry/verdicts/main.ts [--seed N] [--pairs N]
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { randomOf } from '../../../../base/random.ts'
import {
  incompatibilities,
  parseSchema,
  SCHEMA_TYPES,
} from '../../../../src/addons/registry/formats/format.ts'
import { runProgram } from '../../../support/program.ts'
import { mavenLibs } from '../../real-clients/maven.ts'
import { apicurio } from '../apicurio.ts'
import { DIFFERENCES } from './differences.ts'
import { type Pair, randomPair } from './pairs.ts'

const { values } = parseArgs({
  options: { seed: { type: 'string', default: '1' }, pairs: { type: 'string', default: '500' } },
})
const here = (name: string) => path.join(import.meta.dirname, name)
const wrong = new Map<string, Pair>()

const cases = SCHEMA_TYPES.map((type) => {
  const random = randomOf(Number(values.seed), type)
  const pairs = Array.from({ length: Number(values.pairs) }, () => {
    const pair = randomPair(type, random)
    const [reader, writer] = [pair.reader, pair.writer].map((text) =>
      parseSchema({ type, text }, { isNew: true }),
    )
    return {
      ...pair,
      canonical: reader!.canonical,
      isCompatible: incompatibilities(reader!, writer!).length === 0,
    }
  })
  return { type, pairs }
})

besideApacheAvro()
await besideApicurio()
for (const [what, { reader, writer }] of wrong)
  console.log(`WRONG ${what}\nreader: ${reader}\nwriter: ${writer}`)
process.exitCode = wrong.size === 0 ? 0 : 1

function besideApacheAvro(): void {
  const { pairs } = cases.find(({ type }) => type === 'AVRO')!
  const input = pairs.map(({ reader, writer }) => `${reader}\t${writer}\n`).join('')
  const jars = `${mavenLibs('avro', here('pom-avro.xml'))}/*`
  const lines = runProgram('java', ['-cp', jars, here('AvroVerdicts.java')], { input }).split('\n')
  let same = 0
  for (const [i, pair] of pairs.entries()) {
    if (lines[i] === `${pair.isCompatible}\t${pair.canonical}`) same++
    else wrong.set(`AVRO, ${pair.change}: Apache Avro says ${lines[i]}`, pair)
  }
  console.log(`AVRO: ${same} of ${pairs.length} verdicts and texts are those of Apache Avro`)
}

async function besideApicurio(): Promise<void> {
  const dir = mkdtempSync(path.join(tmpdir(), 'samsa-apicurio-'))
  const { url, start } = await apicurio(dir)
  const program = start(['-Xmx512m', '-XX:TieredStopAtLevel=1'])
  const call = async (method: string, target: string, body: object) => {
    const headers = { 'content-type': 'application/vnd.schemaregistry.v1+json' }
    const response = await fetch(url + target, { method, headers, body: JSON.stringify(body) })
    const text = await response.text()
    if (!response.ok && response.status !== 409)
      throw new Error(`${target}: ${response.status} ${text}`)
    return response.ok
  }
  try {
    await program.line(/Listening on/, 300_000)
    await call('PUT', '/config', { compatibility: 'BACKWARD' })
    for (const { type, pairs } of cases) {
      const explained = new Map<object, number>()
      let same = 0
      for (const [i, pair] of pairs.entries()) {
        const register = (schema: string) =>
          call('POST', `/subjects/${type}-${i}/versions`, { schema, schemaType: type })
        await register(pair.writer)
        if ((await register(pair.reader)) === pair.isCompatible) {
          same++
          continue
        }
        const acceptedBy = pair.isCompatible ? 'Samsa' : 'Apicurio'
        const row = DIFFERENCES.find(
          (each) =>
            each.type === type &&
            each.acceptedBy === acceptedBy &&
            each.changes.includes(pair.change),
        )
        if (row === undefined)
          wrong.set(`${type}, ${pair.change}: only ${acceptedBy} accepts it`, pair)
        else explained.set(row, (explained.get(row) ?? 0) + 1)
      }
      const accepted = pairs.filter(({ isCompatible }) => isCompatible).length
      console.log(
        `${type}: ${same} of ${pairs.length} verdicts are Apicurio's; Samsa accepts ${accepted}`,
      )
      for (const row of DIFFERENCES.filter((each) => explained.has(each))) {
        console.log(`  ${explained.get(row)} only by ${row.acceptedBy}: ${row.why}`)
      }
    }
  } finally {
    await program.stop()
    rmSync(dir, { recursive: true, force: true })
  }
}
