// Fuzzes the decoders. It fails on an exception, a hang, or output that depends on an earlier batch.
//
//   npx tsx test/protocol/records/compression/fuzz.ts [--seconds N] [--seed N] [--against CLONE]
//
// With --against, all data that the sources in CLONE accept must decode to the same bytes.
import { randomInt } from 'node:crypto'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import { createContext, runInContext } from 'node:vm'
import type * as codecs from '../../../../protocol/records/compression/codecs.ts'
import { checkMutations, type Decode, LIMIT, MUTATIONS_PER_SEED, streamed } from './frames.ts'

const HANG_MS = 60_000
const text = { type: 'string' } as const
const { values } = parseArgs({ options: { seconds: text, seed: text, against: text } })
const earlier = values.against === undefined ? undefined : await decoderIn(values.against)
const first = Number(values.seed ?? randomInt(2 ** 31))
const deadline = Date.now() + 1000 * Number(values.seconds ?? 60)
let seed = first
let failures = 0
// A script's timeout is the only way to interrupt a synchronous loop.
const context = createContext({ check: () => checkMutations(seed, earlier) })
do {
  try {
    runInContext('check()', context, { timeout: HANG_MS })
  } catch (error) {
    failures++
    console.error(`--seed ${seed} --seconds 0 repeats this failure: ${String(error)}`)
  }
  seed++
} while (Date.now() < deadline)
const inputs = (seed - first) * MUTATIONS_PER_SEED
console.log(`Seeds ${first} to ${seed - 1}: ${inputs} inputs, ${failures} failures`)
process.exitCode = failures === 0 ? 0 : 1

async function decoderIn(clone: string): Promise<Decode> {
  const url = pathToFileURL(`${clone}/protocol/records/compression/codecs.ts`)
  const release = (await import(url.href)) as typeof codecs & {
    mayDecompressToMoreThan?(codec: number, bytes: Uint8Array, maxBytes: number): boolean
  }
  const whole = new release.Codecs()
  return (codec, bytes) => {
    // Up to 0.4.0, an estimate of the size chose between two decoders.
    if (release.mayDecompressToMoreThan?.(codec, bytes, 1024 * 1024)) {
      return streamed(codec, bytes, release.StreamingDecoder)
    }
    const result = whole.decompress(codec, bytes, LIMIT)
    return typeof result === 'string' ? result : Buffer.from(result)
  }
}
