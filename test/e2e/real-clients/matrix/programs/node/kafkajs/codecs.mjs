// kafkajs has built-in support for gzip only. The other codecs are plug-ins, as its documentation
// describes: kafkajs-snappy, lz4-napi, and zstd from node:zlib.
import zlib from 'node:zlib'

export function addCodecs(require, { CompressionCodecs, CompressionTypes }) {
  CompressionCodecs[CompressionTypes.Snappy] = require('kafkajs-snappy')
  const lz4 = require('lz4-napi')
  CompressionCodecs[CompressionTypes.LZ4] = () => ({
    compress: ({ buffer }) => lz4.compressFrame(buffer),
    decompress: (buffer) => lz4.decompressFrame(buffer),
  })
  CompressionCodecs[CompressionTypes.ZSTD] = () => ({
    compress: async ({ buffer }) => zlib.zstdCompressSync(buffer),
    decompress: async (buffer) => zlib.zstdDecompressSync(buffer),
  })
}

export function codecTypes({ None, GZIP, Snappy, LZ4, ZSTD }) {
  return { none: None, gzip: GZIP, snappy: Snappy, lz4: LZ4, zstd: ZSTD }
}
