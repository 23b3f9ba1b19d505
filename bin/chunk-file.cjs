// A file of named chunks that can be read separately. dist/cli.cjs and its code cache have this
// format. The first line is a comment with a JSON header, and the chunks follow in its order.
'use strict'
const { closeSync, openSync, readFileSync, readSync } = require('node:fs')

const MAX_HEADER_BYTES = 32 * 1024

/** Returns the file's content. Each chunk is [name, bytes, note], and notes are any JSON values. */
function joinChunks(chunks, note) {
  const index = chunks.map(([name, bytes, own]) => [name, bytes.length, own])
  const header = Buffer.from(`//${JSON.stringify({ note, index })}\n`)
  if (header.length > MAX_HEADER_BYTES) throw new Error('Too many chunks for MAX_HEADER_BYTES')
  return Buffer.concat([header, ...chunks.map(([, bytes]) => bytes)])
}

/**
 * The file stays open, so that a new build cannot change the code of a running process. With
 * `isReadAtOnce`, it is kept in memory instead. `read` can be given the source of its buffer.
 */
function openChunks(file, isReadAtOnce = false) {
  const content = isReadAtOnce ? readFileSync(file) : undefined
  const descriptor = content ?? openSync(file, 'r')
  const close = () => content ?? closeSync(descriptor)
  const read = ({ position, length }, allocate = (size) => Buffer.allocUnsafe(size)) => {
    if (content !== undefined) return content.subarray(position, position + length)
    const bytes = allocate(length)
    let end = 0
    for (let got = 1; got > 0 && end < length; end += got) {
      got = readSync(descriptor, bytes, end, length - end, position + end)
    }
    return bytes.subarray(0, end)
  }
  try {
    const start = read({ position: 0, length: MAX_HEADER_BYTES })
    let position = start.indexOf('\n') + 1
    const { note, index } = JSON.parse(start.toString('utf8', 2, position))
    const entries = new Map()
    for (const entry of index) {
      entries.set(entry[0], { position, length: entry[1], note: entry[2] })
      position += entry[1]
    }
    return { note, entries, read, close }
  } catch (error) {
    close()
    throw error
  }
}

module.exports = { joinChunks, openChunks }
