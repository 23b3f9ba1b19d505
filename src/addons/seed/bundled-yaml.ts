// This module is built as dist/yaml.cjs, and loaded only to read or write a seed folder.
export {
  isAlias,
  isMap,
  isScalar,
  isSeq,
  Lexer,
  LineCounter,
  parseDocument,
  stringify,
  visit,
} from 'yaml'
export type { Document } from 'yaml'
