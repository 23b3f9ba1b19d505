// Generates a sample key and value for the produce form.
import { type RecordType, recordTypeOf, recordTypeOfFile } from '../registry/serde/index.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { Calls, Encoder } from './contract.ts'
import { schemaNamed } from './encoding.ts'
import { ConsoleError } from './errors.ts'

export async function generateSample(
  session: ClusterSession,
  { topic, encoders }: Calls['sample']['request'],
): Promise<Calls['sample']['response']> {
  const value = await typeOf(session, encoders.value, `${topic}-value`)
  if (value === undefined)
    throw new ConsoleError('A sample needs a schema. Select one as the value format.', 400)
  const key = await typeOf(session, encoders.key, `${topic}-key`)
  const { recordGenerator, textsOf, GenerationError } =
    await import('../registry/generator/index.ts')
  const { random, clock } = session.options
  try {
    const generate = recordGenerator({
      value: { type: value },
      key: key && { type: key },
      randomSeed: random.uint32(),
      advice: (part, path) =>
        `Type the ${part} yourself, or use 'samsa produce' with --generate and ` +
        `${part === 'key' ? '--set-key' : '--set'} ${path}=VALUE.`,
    })
    return textsOf(generate(0, clock.now()))
  } catch (error) {
    throw error instanceof GenerationError ? new ConsoleError(error.message, 400) : error
  }
}

async function typeOf(
  session: ClusterSession,
  encoder: Encoder | undefined,
  forSubject: string,
): Promise<RecordType | undefined> {
  if (encoder?.as === 'registry') {
    const { schema } = await schemaNamed(session, { ...encoder, forSubject })
    return recordTypeOf(schema, encoder.message)
  }
  if (encoder?.as !== 'avro' && encoder?.as !== 'protobuf') return undefined
  const { as, base64, message } = encoder
  const bytes = Buffer.from(base64, 'base64')
  return recordTypeOfFile({ type: as === 'avro' ? 'AVRO' : 'PROTOBUF', bytes, message })
}
