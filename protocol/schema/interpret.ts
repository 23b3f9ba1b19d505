// The interpreter, which builds readers and writers from closures. Tests check the compiler against
// it, and it is the fallback if the process does not allow code generation. It is four to six times
// slower than compiled code.
import type { ReadValue, WriteValue } from './kind.ts'
import type { Message } from './message.ts'
import { bodyContext } from './message.ts'

export function interpretReader(message: Message, version: number): ReadValue {
  return message.kind.reads(bodyContext(message, version))
}

export function interpretWriter(message: Message, version: number): WriteValue {
  return message.kind.writes(bodyContext(message, version))
}
