import { expect, test } from 'vitest'
import { startBroker, StartFailure } from '../src/index.ts'
import { replaceFlagsWithOptions } from '../src/config/start-options.ts'
import { isTestRunner } from '../base/test-runner.ts'
import { listFiles, readSource } from './support/source-tree.ts'

/** What keeps a process alive, but for what the test runner itself holds. */
function handles(): string[] {
  return process
    .getActiveResourcesInfo()
    .filter((name) => name.startsWith('TCP'))
    .sort()
}

test('a broker in this process is started, found and stopped without a leaked handle', async () => {
  const before = handles()
  const broker = await startBroker({ memory: true, port: 0, config: { 'node.id': '7' } })
  expect(broker.nodeId).toBe(7)
  expect(broker.dataDirectory).toBeNull()
  expect(broker.listeners[0]!.port).toBeGreaterThan(0)
  // A test that forgets to stop it ends nevertheless.
  expect(handles()).toEqual(before)
  await broker.stop()
  await broker.stop()
  expect(handles()).toEqual(before)
})

test('a wrong setting rejects with a sentence', async () => {
  await expect(startBroker({ config: { 'num.partition': '1' } })).rejects.toThrow(StartFailure)
  await expect(startBroker({ config: { 'num.partition': '1' } })).rejects.toMatchObject({
    sentence: 'Unknown configuration key num.partition (from config). Did you mean num.partitions?',
  })
})

test('an option that JavaScript misspells or fills wrongly is named', async () => {
  const sentence = async (options: object): Promise<string> =>
    startBroker(options).then(
      () => 'started',
      (error: StartFailure) => error.sentence,
    )
  expect(await sentence({ memroy: true })).toMatch(
    /Unknown option memroy for startBroker\. Did you mean memory\?$/,
  )
  expect(await sentence({ memory: 'yes' })).toMatch(
    /^Invalid value "yes" for option memory: expected a boolean/,
  )
  expect(await sentence({ memory: true, port: 70_000 })).toMatch(
    /70000 for option port: expected an integer/,
  )
})

test('no sentence advises flags to a program', async () => {
  const first = await startBroker({ memory: true, port: 0 })
  const { port } = first.listeners[0]!
  const failure = await startBroker({ memory: true, port }).catch((error: StartFailure) => error)
  expect((failure as StartFailure).sentence).toMatch(/or start with port: 0/)
  await first.stop()
  // Every flag that is named outside the commands has its word.
  const flags = listFiles()
    .filter(
      (name) =>
        /^(src|storage)\/.*\.ts$/.test(name) &&
        !/^src\/(cli\/|addons\/(console|lab|ui)\/|simulation\/|config\/start-options)/.test(name),
    )
    .flatMap(
      (name) => readSource(name).text.match(/^(?!\s*(\/?\*|\/\/)).*['`].*[ (]--[a-z].*$/gm) ?? [],
    )
  expect(flags.length).toBeGreaterThan(2)
  // A whole command that a person may type is right whoever started the broker.
  const advice = flags.filter((line) => !/'samsa [a-z]+ /.test(line))
  expect(advice.map(replaceFlagsWithOptions).filter((line) => /[ (]--[a-z]/.test(line))).toEqual([])
})

test('a process ends with its tests, and stays where it is a server', () => {
  expect(isTestRunner()).toBe(true)
  expect(isTestRunner({}, ['NativeModule net'])).toBe(false)
  expect(isTestRunner({}, ['NativeModule internal/test_runner/harness'])).toBe(true)
  expect(isTestRunner({ describe: () => 0, it: () => 0 }, [])).toBe(true)
})
