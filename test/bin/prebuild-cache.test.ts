// Tests that bin/prebuild-cache.cjs gives the first start of a moved package its compiled code.
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, renameSync, statSync, symlinkSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { scratchDirectory } from '../support/samsa-process.ts'
import { root } from '../support/source-tree.ts'

test('the first commands of a moved package have no code to save', () => {
  const cwd = scratchDirectory()
  const built = path.join(cwd, 'built')
  const filter = (file: string) => !/^(types|cjs|code-cache)$/.test(path.basename(file))
  for (const part of ['package.json', 'bin', 'dist']) {
    cpSync(path.join(root, part), path.join(built, part), { recursive: true, filter })
  }
  symlinkSync(path.join(root, 'node_modules'), path.join(cwd, 'node_modules'), 'junction')
  const cache = path.join(cwd, 'cache')
  const env = { ...process.env, XDG_CACHE_HOME: cache, NODE_DISABLE_COMPILE_CACHE: undefined }
  const node = (words: string[], variables = {}) =>
    execFileSync(process.execPath, words, { cwd, env: { ...env, ...variables }, input: '' })

  // The variables of the user who builds must not matter.
  node(['built/bin/prebuild-cache.cjs'], {
    KAFKA_NUM_PARTITIONS: 'x',
    NODE_OPTIONS: '--stack-trace-limit=12',
  })
  renameSync(built, path.join(cwd, 'moved'))
  const modeOf = (folder: string) => statSync(path.join(cwd, 'moved', folder)).mode
  expect(modeOf('dist/code-cache')).toBe(modeOf('.'))

  node(['moved/bin/samsa', 'embed'])
  expect(existsSync(cache)).toBe(false)
  // With other flags, the prebuilt code does not fit.
  node(['--stack-trace-limit=11', 'moved/bin/samsa', 'embed'])
  expect(existsSync(cache)).toBe(true)
})
