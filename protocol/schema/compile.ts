// Compiles the reader or writer for one version of a message from generated source. This is the
// only file that uses `new Function`. If the process forbids code generation from strings, that
// throws EvalError and codec.ts falls back to the interpreter. Each function has a sourceURL, so
// that it is named in stack traces and profiles.
import type { ReadValue, WriteValue } from './kind.ts'
import type { Message } from './message.ts'
import { bodyContext } from './message.ts'
import { Source } from './source.ts'

export function compileReader(message: Message, version: number): ReadValue {
  return compileFunction(
    readerText(message, version),
    `read-${message.name}-${version}`,
  ) as ReadValue
}

export function compileWriter(message: Message, version: number): WriteValue {
  return compileFunction(
    writerText(message, version),
    `write-${message.name}-${version}`,
  ) as WriteValue
}

/** Returns the generated source of the reader. Exported for debugging and tests. */
export function readerText(message: Message, version: number): string {
  const out = new Source()
  out.line(`return (function read${message.name}${version}(r) {`)
  out.line('const b = r.buffer, end = r.end')
  out.line('let p = r.position')
  const value = out.local('v')
  message.kind.readText(out, value, bodyContext(message, version))
  out.line('r.position = p')
  out.line(`return ${value}`)
  out.line('})')
  return out.text()
}

/** Returns the generated source of the writer. */
function writerText(message: Message, version: number): string {
  const out = new Source()
  out.line(`return (function write${message.name}${version}(w, draft) {`)
  out.line('let b = w.buffer, p = w.position')
  message.kind.writeText(out, 'draft', bodyContext(message, version))
  out.line('w.position = p')
  out.line('})')
  return out.text()
}

/** The function in `body` has parentheses, with which V8 parses it once instead of twice. */
function compileFunction(body: string, name: string): unknown {
  // oxlint-disable-next-line typescript/no-implied-eval -- codecs are compiled at first use
  const factory = new Function(`'use strict'\n${body}\n//# sourceURL=samsa:${name}.js`)
  return (factory as () => unknown)()
}
