import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { homePage } from '../../site/home.mjs'

const readme = readFileSync('README.md', 'utf8')
const home = homePage(readme)
const headings = (text: string) => text.match(/^#+ .*/gm)

test("the site's home page has no instructions for contributors", () => {
  expect(home).not.toMatch(/npm (test|run)\b/)
})

test("the site's home page clones and installs Samsa before it uses the command", () => {
  expect(home.split('samsa produce')[0]).toMatch(/git clone.*npm start.*npm install --global/s)
})

test("the site's home page has every section of the README", () => {
  expect(headings(home)).toEqual(headings(readme))
})
