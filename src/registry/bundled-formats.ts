// Built as dist/formats.cjs, with the packages that the formats need. Other programs import the
// formats and what stands on them from here, and only in a module that they load when it is needed.
export { parseSchema } from './formats/format.ts'
export { examine } from './examination.ts'
export * from './serde/index.ts'
