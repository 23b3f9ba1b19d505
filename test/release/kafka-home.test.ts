// A folder that `samsa kafka-home` of a release has created. write-kafka-home.ts lists what it
// contains.
import { existsSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { describe, expect, test } from 'vitest'
import { fullTest } from '../support/full-test.ts'
import { skipWithout } from '../support/platform.ts'
import { samsaProgram, scratchDirectory } from '../support/samsa-process.ts'
import { run } from '../support/command-line.ts'
import { notesOf, releasesWith, scratchCopy } from './recorded.ts'
import { withServers } from './tutorial.ts'

describe.each(releasesWith('home'))('%s', (commit) => {
  test.each([
    ['4', []],
    ['3', ['--layout', '3']],
  ])('layout %s has all its files', async (layout, options) => {
    const home = scratchDirectory()
    await run(['kafka-home', home, ...options])
    const files: string[] = notesOf(commit, 'home')[layout]
    expect(files.filter((file) => !existsSync(path.join(home, file)))).toEqual([])
  })

  fullTest("a folder's scripts, configuration and data work after an upgrade", async (context) => {
    skipWithout(context, 'shell')
    const home = scratchCopy(commit, 'home')
    const samsa = JSON.stringify(await samsaProgram())
    const launcher = `process.env.SAMSA_KAFKA_LAYOUT = '3'\nrequire(${samsa})\n`
    writeFileSync(path.join(home, 'bin/samsa'), launcher)
    const read =
      'kafka-console-consumer.sh --topic orders --partition 0 --offset 0 --max-messages 1'
    expect(await withServers(home, (script) => script(read))).toBe('tea\n')
  })
})
