import { execFileSync } from 'node:child_process'
import { describe, expect, test } from 'vitest'
import { seededRandom } from '../../../../base/random.ts'
import { Codecs, StreamingDecoder } from '../../../../protocol/records/compression/codecs.ts'
import { xxh32 } from '../../../../protocol/records/compression/xxh32.ts'
import { zstdEncode } from './zstd-frame.ts'
import { skipWithoutPrograms } from '../../../support/platform.ts'
import { seedsOf } from '../../../support/seeds.ts'
import { checkMutations, isSame, LIMIT, sample, sizeUpTo, streamed } from './frames.ts'
import { sampleSize } from '../../../support/sample.ts'
import { fullTest, sampledTest } from '../../../support/full-test.ts'

const codecs = new Codecs()
const { plain: text } = sample(seededRandom(1), 400_000)

function decodesTo(codec: number, frame: Uint8Array, plain: Uint8Array): boolean {
  return (
    isSame(streamed(codec, frame), plain) && isSame(codecs.decompress(codec, frame, LIMIT), plain)
  )
}

sampledTest(3).for([
  { program: 'gzip', codec: 1, choices: ['-1 -6 -9'] },
  { program: 'lz4', codec: 3, choices: ['-1 -9', '-B4 -B5 -B7', '-BD -q', '-BX --no-frame-crc'] },
  {
    program: 'zstd',
    codec: 4,
    choices: ['--fast -3 -12', '-q --long=27 --zstd=wlog=10', '-C --no-check'],
  },
])('decodes the frames of the $program program', ({ program, codec, choices }, context) => {
  skipWithoutPrograms(context, program)
  for (const seed of seedsOf(1, 48)) {
    const random = seededRandom(seed)
    const { plain } = sample(random, sizeUpTo(random, 700_000))
    const input = seed % 6 === 0 ? Buffer.alloc(5_000_000, plain) : plain
    const flags = choices
      .map((all) => all.split(' '))
      .map((all) => all[random.uint32() % all.length]!)
    const frame = execFileSync(program, ['-c', ...flags], {
      input,
      maxBuffer: LIMIT,
      stdio: 'pipe',
    })
    expect(decodesTo(codec, frame, input), `seed ${seed}: ${flags.join(' ')}`).toBe(true)
  }
})

fullTest('decodes raw snappy blocks with every kind of element, also above the pooled size', () => {
  for (const seed of seedsOf(1, 80)) {
    const random = seededRandom(seed)
    const { plain, snappy } = sample(random, seed === 1 ? 7_000_000 : sizeUpTo(random, 700_000))
    expect(decodesTo(2, snappy, plain), `seed ${seed}`).toBe(true)
  }
})

fullTest('mutated frames cause no exception and reveal nothing of an earlier batch', () => {
  for (const seed of seedsOf(1, 64)) expect(() => checkMutations(seed)).not.toThrow()
})

test('paused, closed and abandoned decoders do not disturb each other', () => {
  const runs = Array.from({ length: sampleSize(20, 10) }, (_, i) => {
    const plain = text.subarray(1000 * i)
    const frame = codecs.compress(i % 5, plain)
    const early = new StreamingDecoder(i % 5, frame, LIMIT)
    early.next(0)
    for (let times = i % 3; times > 0; times--) early.close()
    return { plain, decoder: new StreamingDecoder(i % 5, frame, LIMIT) }
  })
  for (let open = runs; open.length > 0;) open = open.filter(({ decoder }) => decoder.next(0) >= 0)
  for (const { plain, decoder } of runs) {
    expect(isSame(decoder.fault ?? decoder.bytes.subarray(0, decoder.end), plain)).toBe(true)
  }
})

describe('unusual frames that logs can contain', () => {
  test.each([0x60, 0x40])('reports whether the lz4 flags %i link the blocks', (flags) => {
    const frame = codecs.compress(3, text)
    frame[4] = flags
    frame[6] = xxh32(frame, 4, 6) >> 8
    const decoder = new StreamingDecoder(3, frame, LIMIT)
    while (decoder.next(0) >= 0);
    expect([decoder.end, decoder.hasLinkedBlocks]).toEqual([text.length, flags === 0x40])
  })

  test.each([100, 400_000])('ignores a wrong zstd checksum after %i bytes', (length) => {
    const frame = Buffer.concat([zstdEncode(text.subarray(0, length)), Buffer.from('sum?')])
    frame[4]! |= 4
    expect(decodesTo(4, frame, text.subarray(0, length))).toBe(true)
  })

  test.each([17, 27])('reads megabytes of zstd that declare a window of 2^%i bytes', (log) => {
    const plain = Buffer.alloc(sampleSize(LIMIT), text)
    const frame = zstdEncode(plain)
    frame[5] = (log - 10) << 3
    expect(decodesTo(4, frame, plain)).toBe(true)
  })

  test.each(['\0\0\0\0\0', 'stray bytes', '\x01\0\x08\0'])(
    'ignores %j after gzip data',
    (stray) => {
      const frame = Buffer.concat([codecs.compress(1, text), Buffer.from(stray)])
      expect(decodesTo(1, frame, text)).toBe(true)
    },
  )
})
