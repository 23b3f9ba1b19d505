// Tests where the places come from.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findIsoCodes } from '../src/places.ts'

const DEBIAN = '/usr/share/iso-codes/json'
const HOMEBREW = '/usr/local/share/iso-codes/json'

function installedIn(...folders: string[]) {
  return (file: string) => folders.some((folder) => file.startsWith(folder))
}

test('prefers ISO_CODES to an installed iso-codes', () => {
  assert.equal(findIsoCodes('mine', installedIn(DEBIAN)), 'mine')
})

test('finds an installed iso-codes', () => {
  assert.equal(findIsoCodes('', installedIn(DEBIAN, HOMEBREW)), DEBIAN)
  assert.equal(findIsoCodes('', installedIn(HOMEBREW)), HOMEBREW)
  assert.equal(findIsoCodes('', installedIn()), undefined)
})
