// The entry point of dist/formats.cjs, which the schema parser thread also loads. The command line,
// the REST proxy and the streams library import the parsers and serializers from here on demand.
// The formats depend on no npm package (see docs/decisions/0013).
export { examine } from './schema-jobs.ts'
export { incompatibilities, parseSchema } from './formats/format.ts'
export { readJson } from './formats/json-payload.ts'
/** The generator is initialized only when it is needed, and not when a registry starts. */
export const loadGenerator = () => import('./generator/index.ts')
export { avroValues } from './serde/avro-values.ts'
export { chooseMessage, messagesOf } from './serde/record-codec.ts'
export { framedEncoder, framedJson } from './serde/schema-records.ts'
export * from './serde/index.ts'
