// `verify.js FILE` counts the words in FILE, and compares the counts with those that the Java program produced.
import { readFileSync } from 'node:fs'
import { Serdes } from 'samsa/streams'
import { check, summary } from '../lib/checks.js'
import { connectConsumer } from '../lib/kafka.js'

/** Splits a line as Java's String.split does, which drops trailing empty strings unless the line has no separator. */
function wordsOf(line) {
  const words = line.toLowerCase().split(/\W+/)
  if (words.length === 1) return words
  return words.slice(0, words.findLastIndex((word) => word !== '') + 1)
}

const expected = new Map()
const lines = readFileSync(process.argv[2], 'utf8').replace(/\n$/, '').split('\n')
for (const word of lines.flatMap(wordsOf)) expected.set(word, (expected.get(word) ?? 0) + 1)

const counts = new Map()
const consumer = await connectConsumer('verify', ['streams-wordcount-output'])
await consumer.run({
  eachMessage: async ({ message }) => void counts.set(message.key.toString(), Serdes.long.deserialize(message.value)),
})
const listed = (map) => Array.from(map, ([word, count]) => `${word} ${count}`).toSorted()
await check(`each of ${expected.size} words has its count, and no other word has one`, () => listed(counts), listed(expected))
await consumer.disconnect()
summary()
