import { expect, test } from 'vitest'
import { mqtt } from '../../../src/cli/mqtt/command.ts'
import { fakeContext } from '../fake-context.ts'

test.each([
  [['-c', 'mqtt://ann:se cret@'], '--connect is not a valid URL'],
  [['-c', 'http://ann:secret@host'], 'Unsupported scheme http:// in --connect'],
  [['-c', 'mqtt://ann:secret@host', '--ca-file', '/x'], 'Cannot read /x'],
  [['-c', 'mqtt://ann:secret@host/path'], '--connect has an invalid host, port or path'],
  [
    ['-r', 'a/+ => b key={2}'],
    "--route 'a/+ => b key={2}', character 14: {2} does not refer to a wildcard",
  ],
  [['--dead-letter-topic', 'a b'], "--dead-letter-topic: 'a b' is not a valid"],
  [['--dead-letter-topic', 'mqtt-retained'], "'mqtt-retained' is reserved for retained messages"],
  [['-r', 'a => mqtt-retained'], "character 6: 'mqtt-retained' is reserved for retained messages"],
  [
    ['-r', 'a => __x'],
    "character 6: '__x' starts with '__', which is reserved for internal topics",
  ],
  [['--mqtt-version', '4'], "Invalid value '4' for --mqtt-version: expected 3.1.1 or 5."],
  [['-b', 'a:b:c'], "Invalid value 'a:b:c' for --bootstrap-server"],
])('rejects %j without showing the password', async (words, text) => {
  const running = mqtt(fakeContext(), words)
  await expect(running).rejects.toThrow(text)
  await expect(running).rejects.not.toThrow('secret')
})
