import { expect, test } from 'vitest'
import { mqtt } from '../../src/cli/mqtt/command.ts'
import { fakeContext } from './fake-context.ts'

test.each([
  [['-c', 'mqtt://ann:se cret@'], '--connect is no URL'],
  [['-c', 'http://ann:secret@host'], '--connect begins with http://'],
  [['-c', 'mqtt://ann:secret@host', '--ca-file', '/x'], 'Cannot read /x'],
  [['-c', 'mqtt://ann:secret@host/path'], '--connect names no MQTT broker'],
  [['-r', 'a/+ => b key={2}'], "--route 'a/+ => b key={2}', character 14: there is no {2}"],
  [['--dead-letter-topic', 'a b'], "--dead-letter-topic is 'a b': that is no name"],
  [['--dead-letter-topic', 'mqtt-retained'], "'mqtt-retained': that holds the retained messages"],
  [['-r', 'a => mqtt-retained'], "character 6: 'mqtt-retained' holds the retained messages"],
  [['-r', 'a => __x'], "character 6: '__x' is one of Kafka's own topics"],
  [['--mqtt-version', '4'], "--mqtt-version is '4': allowed is 3.1.1 or 5."],
  [['-b', 'a:b:c'], "--bootstrap-server is 'a:b:c'"],
])('%j is refused with a sentence that holds no password', async (words, text) => {
  const running = mqtt(fakeContext(), words)
  await expect(running).rejects.toThrow(text)
  await expect(running).rejects.not.toThrow('secret')
})
