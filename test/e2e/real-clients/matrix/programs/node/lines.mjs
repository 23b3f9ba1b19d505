// The matrix's line protocol for the Node programs. Requests arrive on standard input and responses
// go to standard output, one per line and one at a time. This module does not depend on any client
// library. ../../README.md lists the verbs.
import { createInterface } from 'node:readline'

/** Thrown if the library itself, rather than this program, does not support a verb. */
export class Lacks extends Error {}

/**
 * Handles requests until `bye` or the end of the input, then calls `close` and exits with code 0.
 * `codeOf` extracts the Kafka error code from a library error. Non-numeric codes are ignored.
 */
export async function serve(verbs, { codeOf, close }) {
  for await (const line of createInterface({ input: process.stdin })) {
    if (line.trim() === '') continue
    const { id, verb, ...request } = JSON.parse(line)
    if (verb === 'bye') {
      await close()
      await say({ id })
      process.exit(0)
    }
    await say({ id, ...(await answer(verbs[verb], verb, request, codeOf)) })
  }
  await close()
  process.exit(0)
}

async function answer(run, verb, request, codeOf) {
  if (run === undefined) return { error: `this program knows no verb ${verb}` }
  try {
    return (await run(request)) ?? {}
  } catch (error) {
    if (error instanceof Lacks) return { lacks: error.message }
    process.stderr.write(`${verb}: ${error?.stack ?? String(error)}\n`)
    const code = codeOf(error)
    const text = String(error?.message ?? error)
    return typeof code === 'number' ? { error: text, code } : { error: text }
  }
}

/** Writes a response, and resolves when it has been flushed. */
function say(message) {
  return new Promise((resolve) => process.stdout.write(`${JSON.stringify(message)}\n`, resolve))
}

/** Base64 of a request to bytes; null stays null. */
export function bytes(text) {
  return text === null || text === undefined ? null : Buffer.from(text, 'base64')
}

/** Bytes to base64; null stays null. */
export function text(value) {
  return value === null || value === undefined ? null : Buffer.from(value).toString('base64')
}

/** Returns the first number that `look` finds in an error, its causes or its nested errors. */
export function codeInside(error, look, depth = 0) {
  if (typeof error !== 'object' || error === null || depth > 8) return undefined
  const found = look(error)
  if (typeof found === 'number') return found
  const { cause, error: inner, errors = [], partitions = [], groups = [] } = error
  for (const one of [cause, inner, ...errors, ...partitions, ...groups]) {
    const code = codeInside(one, look, depth + 1)
    if (code !== undefined) return code
  }
  return undefined
}

/**
 * Splits the messages of an idempotent producer into batches of 50, for libraries that send the
 * messages of one call as one batch.
 */
export function batchesOf(messages, idempotent) {
  if (!idempotent) return [messages]
  const count = Math.ceil(messages.length / 50)
  return Array.from({ length: count }, (_, i) => messages.slice(50 * i, 50 * (i + 1)))
}
