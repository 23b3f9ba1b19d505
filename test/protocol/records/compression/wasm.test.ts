// Tests the decoders in processes that lack WebAssembly or memory.
import { createHash } from 'node:crypto'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { fullTest } from '../../../support/full-test.ts'
import { sampleOf, sampleSize, SHORT_STRIDE } from '../../../support/sample.ts'
import { sampleAt } from '../../../support/sample-at.ts'

beforeEach(() => void vi.resetModules())
afterEach(() => void vi.unstubAllGlobals().restoreAllMocks())

function outOfMemory(): never {
  throw new RangeError('Array buffer allocation failed')
}

test.each(
  sampleAt(
    [1],
    [
      ['is missing', undefined],
      ['cannot reserve memory', { Module: Object, Memory: outOfMemory, Instance: outOfMemory }],
    ],
  ),
)('decodes with the polyfill if WebAssembly %s', async (_, engine) => {
  const { checkMutations, goldenFrames, streamed } = await import('./frames.ts')
  vi.stubGlobal('WebAssembly', engine)
  for (const { codec, bytes, sha256 } of sampleOf(goldenFrames, SHORT_STRIDE)) {
    expect(createHash('sha256').update(streamed(codec, bytes)).digest('hex')).toBe(sha256)
  }
  for (let seed = 1; seed < sampleSize(8, 2); seed++) checkMutations(seed)
})

test('needs no polyfill on a CPU without vector instructions', async () => {
  const { CODE } = await import('../../../../protocol/records/compression/wasm-code.js')
  const { hasUsedPolyfill } = await import('../../../../protocol/records/compression/wasm.ts')
  const { goldenFrames, streamed } = await import('./frames.ts')
  const { Module, Instance, Memory } = Reflect.get(globalThis, 'WebAssembly')
  function ModuleWithoutVectors(code: Uint8Array) {
    if (Buffer.compare(code, CODE.blocks()) === 0) throw new Error('Wasm SIMD unsupported')
    return new Module(code)
  }
  vi.stubGlobal('WebAssembly', { Module: ModuleWithoutVectors, Instance, Memory })
  for (const { codec, bytes, sha256 } of sampleOf(goldenFrames, SHORT_STRIDE)) {
    expect(createHash('sha256').update(streamed(codec, bytes)).digest('hex')).toBe(sha256)
  }
  expect(hasUsedPolyfill()).toBe(false)
})

test.each([
  ...[1, 2, 3, 4].map((codec) => [codec, 'output'] as const),
  ...[2, 3, 4].map((codec) => [codec, 'instance'] as const),
])('codec %i fails only one call if there is no memory for its %s', async (codec, what) => {
  const { Codecs } = await import('../../../../protocol/records/compression/codecs.ts')
  const { streamed } = await import('./frames.ts')
  const frame = new Codecs().compress(codec, Buffer.from('some text'))
  if (what === 'output') vi.spyOn(Buffer, 'allocUnsafeSlow').mockImplementation(outOfMemory)
  else vi.stubGlobal('WebAssembly', undefined).stubGlobal('ArrayBuffer', outOfMemory)
  const result = streamed(codec, frame)
  vi.unstubAllGlobals().restoreAllMocks()
  expect(result).toBe('UNKNOWN_SERVER_ERROR')
  expect(String(streamed(codec, frame))).toBe('some text')
})

fullTest.each([true, false])('a broker warns once if it uses the polyfill (%s)', async (isUsed) => {
  const { BrokerHarness } = await import('../../../support/broker-harness.ts')
  const { createTopic, produceDraft } = await import('../../../support/requests.ts')
  const { batchOf } = await import('../../../support/batches.ts')
  const { Produce } = await import('../../../../protocol/api/00-produce.ts')
  const harness = await BrokerHarness.start()
  const link = harness.link()
  createTopic(link, 'letters')
  if (isUsed) vi.stubGlobal('WebAssembly', undefined)
  for (const codec of [2, 3, 4]) {
    link.sendRequest(Produce, 9, produceDraft('letters', batchOf(['a'], { codec })))
  }
  expect(harness.lines.filter((line) => line.includes('ulimit -v'))).toHaveLength(isUsed ? 1 : 0)
})
