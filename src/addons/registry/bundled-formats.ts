// Built as dist/formats.cjs, which the thread that parses schemas loads too. Other programs import
// the formats and what stands on them from here, and only in a module that they load when it is
// needed. The formats use no package: docs/decisions/0013.
export { examine } from './examination.ts'
export { parseSchema } from './formats/format.ts'
export * from './serde/index.ts'
