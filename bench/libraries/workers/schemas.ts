// Runs the schema jobs, with Samsa's `schemaSerde` or with another library.
import { type Codec, peerCodec } from './peer-codecs.ts'
import type { SchemasJob, SchemasOutput } from './schemas-job.ts'
import { serve } from './serve.ts'

/** Codecs by subject. An application also creates a codec once and then keeps it. */
const codecs = new Map<string, Codec>()

await serve(async (job: SchemasJob, start) => {
  const codec = codecs.get(job.subject) ?? (await codecOf(job))
  codecs.set(job.subject, codec)
  const { prefix = Buffer.alloc(0), fromPlain = same, toPlain = same } = codec
  const isEncode = job.operation === 'encode'
  const inputs = job.inputs.map((input) =>
    isEncode
      ? fromPlain(input as never)
      : Buffer.concat([prefix, Buffer.from(input as string, 'base64')]),
  )
  const results: unknown[] = Array.from(inputs, () => null)
  start()
  let records = 0
  for (const end = performance.now() + job.ms; performance.now() < end; records += inputs.length) {
    applyToAll(codec[job.operation], inputs, results)
  }
  const payloadOf = (bytes: Uint8Array) => Buffer.from(bytes).toString('base64', prefix.length)
  const close = (): SchemasOutput => ({
    results: results.map((result) => (isEncode ? payloadOf : toPlain)(result as never)),
    rejected: job.invalid.filter((value) => isRejected(codec, value)).length,
  })
  return { records, close }
})

/** Keeps every result, so that the compiler cannot remove the work. */
function applyToAll(
  operation: (input: never) => unknown,
  inputs: readonly unknown[],
  results: unknown[],
): void {
  for (let i = 0; i < inputs.length; i++) results[i] = operation(inputs[i] as never)
}

async function codecOf(job: SchemasJob): Promise<Codec> {
  const { format, schema, subject } = job
  if (job.library !== 'samsa') return peerCodec(format, schema)
  const { schemaSerde } = await import('../../../src/addons/streams/index.ts')
  const serde = await schemaSerde({ url: job.registryUrl, subject, schema, schemaType: format })
  // The magic byte and the schema ID. For Protobuf, another zero selects the first message.
  const prefix = Buffer.alloc(format === 'PROTOBUF' ? 6 : 5)
  prefix.writeInt32BE(job.schemaId, 1)
  return {
    encode: (value) => serde.serialize(value),
    decode: (bytes) => serde.deserialize(bytes),
    prefix,
  }
}

function isRejected(codec: Codec, value: unknown): boolean {
  try {
    codec.encode(value as never)
    return false
  } catch {
    return true
  }
}

function same(value: unknown): unknown {
  return value
}
