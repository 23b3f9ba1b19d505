// Simulates decoders that cannot get memory.
import { onTestFinished, vi } from 'vitest'
import { Codecs, StreamingDecoder } from '../../protocol/records/compression/codecs.ts'

/** Fails all decompression until the returned function is called. */
export function denyDecoderMemory(): () => void {
  const whole = vi.spyOn(Codecs.prototype, 'decompress')
  const streamed = vi.spyOn(StreamingDecoder.prototype, 'next')
  whole.mockImplementation((codec, bytes) => (codec === 0 ? bytes : 'UNKNOWN_SERVER_ERROR'))
  streamed.mockImplementation(function (this: StreamingDecoder) {
    this.fault = 'UNKNOWN_SERVER_ERROR'
    return -1
  })
  const restore = (): void => {
    whole.mockRestore()
    streamed.mockRestore()
  }
  onTestFinished(restore)
  return restore
}
