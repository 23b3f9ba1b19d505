// `main.js MIDNIGHT PART` compares the consumer's output ($PRINTED) with the published readings and the true
// consumption. In part 1, the bridge and the stream processor were killed, so duplicates are allowed but gaps are not.
import { readFileSync } from 'node:fs'
import { check, summary } from '../../lib/checks.js'
import { messages, METERS, used } from './day.js'

const [midnight, part] = process.argv.slice(2).map(Number)
const printed = (start) => {
  const lines = readFileSync(process.env.PRINTED, 'utf8').split('\n')
  return lines.filter((line) => line.startsWith(start)).map((line) => line.slice(start.length))
}
const unique = (lines) => [...new Set(lines)]
const inOrder = (a, b) => (a < b ? -1 : 1)
const sent = [0, 1].slice(0, part + 1).map((each) => messages(midnight, each))
const lines = sent.flatMap((each) => each.lines.filter((line) => !each.truncated.includes(line)))
const truncated = sent.flatMap((each) => each.truncated)

for (const name of METERS) {
  const own = lines.filter((line) => JSON.parse(line).name === name)
  const look = () => printed(`Kafka: sma-kafka / ${name} / `)
  if (part === 0) await check(`readings of ${name}, in order`, look, own)
  else await check(`readings of ${name}, in order, none missing`, () => unique(look()), unique(own))

  const quarters = used(name, midnight, part).map(([from, wh]) => {
    const time = new Date(from * 1000).toISOString().slice(0, 16).replace('T', ' ')
    return `${time} / ${(wh / 1000).toFixed(3)}`
  })
  const sums = () => unique(printed(`kWh: ${name} / `).map((line) => line.replace(/ █*$/, '')))
  await check(`kWh of ${name} for each quarter of an hour`, sums, quarters)
}
const deadLetters = () => unique(printed('Malformed: ')).toSorted(inOrder)
await check('malformed readings go to the dead-letter topic', deadLetters, unique(truncated).toSorted(inOrder))
summary()
