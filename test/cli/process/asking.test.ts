import { expect, test } from 'vitest'
import { answerTo, IpcClient } from '../../../src/cli/process/asking.ts'

test('matches out-of-order IPC responses to their requests and ignores other messages', async () => {
  const sent: object[] = []
  const asker = new IpcClient((message) => sent.push(message))
  const answers = [asker.ask({ about: 'clients' }), asker.ask({ about: 'metrics' })]
  const told = async ({ about }) => `told of ${about}`
  for (const message of sent.toReversed()) {
    await answerTo(message, told, (answer) => asker.onMessage(answer))
  }
  asker.onMessage('ready')
  asker.onMessage({ taken: 1 })
  expect(await Promise.all(answers)).toEqual(['told of clients', 'told of metrics'])
})

test('responds with undefined if the handler fails, and ignores other messages', async () => {
  const sent: object[] = []
  const failing = () => Promise.reject(new Error('broken'))
  await answerTo({ ask: 7, question: { about: 'clients' } }, failing, (one) => sent.push(one))
  await answerTo('ready', failing, (one) => sent.push(one))
  expect(sent).toEqual([{ answered: 7, answer: undefined }])
})
