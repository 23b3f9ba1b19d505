// Questions from one process of Samsa to another, over the channel between parent and child: the
// console asks the broker that started it, the launcher of a cluster asks its nodes.
import type { Question, Reports } from '../../telemetry/report.ts'

interface Asking {
  readonly ask: number
  readonly question: Question
}

interface Answering {
  readonly answered: number
  readonly answer: unknown
}

export type Report = Reports[keyof Reports]

/** One report of each node that answers. */
export type AskNodes = (question: Question) => Promise<readonly Report[]>

/** A paused node does not answer at all. */
const PATIENCE_MS = 3000

export class Asker {
  readonly #send: (message: object) => void
  readonly #waiting = new Map<number, (answer: unknown) => void>()
  #next = 0

  constructor(send: (message: object) => void) {
    this.#send = send
  }

  /** Settles with undefined when nobody answers in time. */
  ask(question: Question): Promise<unknown> {
    const ask = this.#next++
    return new Promise((resolve) => {
      const late = setTimeout(() => settle(undefined), PATIENCE_MS)
      const settle = (answer: unknown): void => {
        clearTimeout(late)
        this.#waiting.delete(ask)
        resolve(answer)
      }
      this.#waiting.set(ask, settle)
      const message: Asking = { ask, question }
      this.#send(message)
    })
  }

  /** For every message of the other side. */
  heard(message: unknown): void {
    if (typeof message !== 'object' || message === null || !('answered' in message)) return
    const { answered, answer } = message as Answering
    this.#waiting.get(answered)?.(answer)
  }
}

/** Answers a message if it is a question. */
export async function answerTo(
  message: unknown,
  answers: (question: Question) => Promise<unknown>,
  send: (message: object) => void,
): Promise<void> {
  if (typeof message !== 'object' || message === null || !('ask' in message)) return
  const { ask, question } = message as Asking
  // An error here must not cost anybody a broker.
  const answer = await answers(question).catch(() => undefined)
  const reply: Answering = { answered: ask, answer }
  send(reply)
}
