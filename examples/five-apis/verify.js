// Compares the programs' output in FILE with the first STEPS steps of expected.txt.
//   verify.js FILE STEPS
import { readFileSync } from 'node:fs'

const found = stepsOf(process.argv[2])
const expected = stepsOf(new URL('expected.txt', import.meta.url))
const count = Number(process.argv[3])
let failed = 0
for (let i = 0; i < count; i++) {
  if (found[i] !== undefined && found[i] === expected[i]) continue
  failed++
  console.log(`FAILED: step ${i + 1} printed\n${found[i]}\nExpected:\n${expected[i]}`)
}
console.log(`${count - failed} passed, ${failed} failed`)
process.exitCode = failed === 0 ? 0 : 1

// Kafka preserves order within a partition, and therefore for each key, but not across partitions. The first word of
// each line is its partition or key, so a stable sort by that word makes the output comparable.
function stepsOf(file) {
  const firstWord = (line) => line.split(' ')[0]
  const steps = readFileSync(file, 'utf8').split(/^== /m).slice(1)
  return steps.map((step) => {
    const [title, ...lines] = step.trim().split('\n')
    return [title, ...lines.toSorted((a, b) => firstWord(a).localeCompare(firstWord(b)))].join('\n  ')
  })
}
