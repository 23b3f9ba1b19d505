// Exports the parts of the schema language that message declarations use.
export { api, message } from './message.ts'
export {
  array,
  bool,
  bytes,
  float64,
  int16,
  int32,
  int64,
  int8,
  records,
  string,
  struct,
  uint16,
  uint32,
  uuid,
} from './field.ts'
