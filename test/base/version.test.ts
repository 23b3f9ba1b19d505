import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { CLIENT_SOFTWARE, VERSION } from '../../base/version.ts'

test('the lock file and the changelog have the version of package.json', () => {
  const lock = JSON.parse(readFileSync('package-lock.json', 'utf8'))
  expect([lock.version, lock.packages[''].version]).toEqual([VERSION, VERSION])
  expect(readFileSync('CHANGELOG.md', 'utf8').split('\n')).toContain(`## ${VERSION}`)
})

test('the version has only characters that brokers accept in an ApiVersions request', () => {
  expect(CLIENT_SOFTWARE.clientSoftwareVersion).toMatch(/^[a-z\d]([a-z\d.-]*[a-z\d])?$/i)
})
