import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { fileKeys } from '../../src/project/file.ts'

const TAKEN = { all: 'Yes | Yes', run: 'Yes | No', none: 'No | No' }

test("the reference's table has the rows that the options' declarations generate", () => {
  const byUse = Map.groupBy(fileKeys(), ([, { inTests }]) => inTests)
  const rows = Object.entries(TAKEN).map(([use, cells]) => {
    const names = byUse.get(use as keyof typeof TAKEN)!.map(([name]) => `\`${name}\``)
    return `| ${names.join(', ')} | ${cells} |\n`
  })
  expect(readFileSync('docs/reference/project.md', 'utf8')).toContain(`${rows.join('')}\n`)
})
