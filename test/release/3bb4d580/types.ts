// The types that 3bb4d580 added, as programs of that release use them. `npm run check` fails when
// one of them is removed or changes incompatibly.
import { decodeResponse, encodeRequest, Metadata, readFrames } from 'samsa/protocol'
import { type HazardEvent, startKafka } from 'samsa/testing'

export const awaitsOriginal: HazardEvent['awaitsOriginal'] = true
export const request: Buffer = encodeRequest(
  Metadata,
  1,
  { correlationId: 1, clientId: null },
  { topics: null },
)

export async function* controllers(socket: AsyncIterable<Uint8Array>): AsyncGenerator<number> {
  for await (const frame of readFrames(socket, 1000)) {
    yield decodeResponse(Metadata, 1, frame).response.controllerId
  }
}

export async function mqttUrl(): Promise<string | null> {
  const kafka = await startKafka({ mqtt: true, mqttPort: 1883, mqttRoutes: ['# => all'] })
  return kafka.hasMqtt ? kafka.mqttUrl : null
}
