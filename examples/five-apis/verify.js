// Compares what the programs have printed with the first steps of expected.txt.
//   verify.js FILE STEPS
import { readFileSync } from 'node:fs'

const found = stepsOf(process.argv[2])
const expected = stepsOf(new URL('expected.txt', import.meta.url))
const count = Number(process.argv[3])
let failed = 0
for (let i = 0; i < count; i++) {
  if (found[i] !== undefined && found[i] === expected[i]) continue
  failed++
  console.log(`FAILED: step ${i + 1} is\n${found[i]}\nand not\n${expected[i]}`)
}
console.log(`${count - failed} passed, ${failed} failed`)
process.exitCode = failed === 0 ? 0 : 1

// Kafka keeps the order within a partition, and so within a key, but not between them. The first word of a line is its
// partition or its key: lines are sorted by that word alone, and keep their order otherwise.
function stepsOf(file) {
  const firstWord = (line) => line.split(' ')[0]
  const steps = readFileSync(file, 'utf8').split(/^== /m).slice(1)
  return steps.map((step) => {
    const [title, ...lines] = step.trim().split('\n')
    return [title, ...lines.toSorted((a, b) => firstWord(a).localeCompare(firstWord(b)))].join('\n  ')
  })
}
