// Compares each figure in the README with its source.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { median } from '../bench/method/statistics.ts'
import { reportedFile } from '../bench/report/report.ts'
import { readResults, summaryOf } from '../bench/results.ts'
import { readSpringResults } from '../bench/spring/results.ts'
import { EXERCISES } from '../src/grader/catalog.ts'
import { lessonFiles } from './addons/lab/lesson-files.ts'

const text = readFileSync('README.md', 'utf8')
const readme = text.replaceAll('\n', ' ')
const results = readResults(reportedFile()!)
const spring = readSpringResults()!
const [start, memory] = ['start', 'memory'].map((name) =>
  results.workloads.find((one) => one.name === name),
)
const runs = [start.later ?? results, memory.later ?? results, spring]
const medianOf = (workload, figure, peer) => summaryOf(workload, { figure }, peer)!.median

test('the startup times are those of the results', () => {
  const samsa = (medianOf(start, 'ms', 'samsa-development') / 1000).toFixed(2)
  const apache = (medianOf(start, 'ms', 'apache') / 1000).toFixed(1)
  expect(readme).toContain(`It starts in ${samsa} s, and Apache Kafka in ${apache} s`)
})

test('the table of numbers has exactly the results for memory and Spring', () => {
  const megabytes = (figure) =>
    ['samsa', 'apache'].map((peer) => `${Math.round(medianOf(memory, figure, peer))} MB`)
  const seconds = [spring.runs.replaced, spring.runs.embedded].map(
    (all) => `${Math.round(median(all.map(({ totalMs }) => totalMs)) / 1000)} s`,
  )
  const table = /^## Numbers\n\n(.*?)\n\n/ms.exec(text)![1]!
  expect(table.split('\n').map((row) => row.slice(2, -2).split(' | '))).toEqual([
    ['Measurement', 'Samsa', `Apache Kafka ${results.machine.apacheKafka}`],
    ['---', '---', '---'],
    ['Memory when idle', ...megabytes('idle')],
    ['Memory after producing and consuming 1 GB', ...megabytes('after')],
    ['Ten unchanged Spring Boot tests', ...seconds],
  ])
})

test('the machine and the versions are those that were measured', () => {
  const [, version, ofSpring = version] = /for Samsa (\d[\d.]*\d)(?: \((\S+) for Spring\))?/.exec(
    readme,
  )!
  expect(runs.map(({ commit }) => commit.version)).toEqual([version, version, ofSpring])
  expect(spring.versions.apacheKafka).toBe(results.machine.apacheKafka)
  expect(readme).toContain('on two AMD EPYC cores')
  for (const { machine } of runs)
    expect(machine).toMatchObject({ cores: 2, cpu: expect.stringContaining('AMD EPYC') })
})

test('the numbers of lessons, exercises and clients are current', () => {
  // The table has a row for each tested version of a library.
  const table = readFileSync('docs/reference/compatibility.md', 'utf8')
  const libraries = new Set(table.match(/(?<=^\| [A-Z] \| ).+?(?= \d)/gm))
  expect(readme).toContain(`opens ${lessonFiles().length} lessons`)
  expect([/(\w+) \[exercises\]/.exec(readme)![1], EXERCISES.length]).toEqual(['Six', 6])
  expect(readme).toContain(`tested with ${libraries.size} client libraries`)
})

test('the README has at most four markers', () => {
  expect(readme.match(/<!--/g)!.length).toBeLessThanOrEqual(4)
})
