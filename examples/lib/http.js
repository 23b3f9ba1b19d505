// A small JSON service on this machine, as the demos have them.
import { createServer } from 'node:http'

const BODY_LETTERS = 10_000

/** Throw it to answer with a status and a sentence. */
export class Refusal extends Error {
  constructor(status, sentence, headers = {}) {
    super(sentence)
    this.status = status
    this.headers = headers
  }
}

/** The body of a request, which has to be a JSON object. */
export async function readBody(request) {
  let text = ''
  for await (const chunk of request.setEncoding('utf8')) {
    text += chunk
    if (text.length > BODY_LETTERS) throw new Refusal(413, `a request has up to ${BODY_LETTERS} letters`)
  }
  try {
    return { ...JSON.parse(text) }
  } catch (error) {
    throw new Refusal(400, `the body is no JSON: ${error.message}`)
  }
}

/** Runs a check of what a caller has sent. The sentence that it throws is the answer. */
export function checked(check, value) {
  try {
    return check(value)
  } catch (error) {
    throw new Refusal(400, error.message)
  }
}

/** `handle(request)` resolves with [status, value]. Any failure but a Refusal means that Kafka is away. */
export function serveJson(name, port, handle) {
  const server = createServer(async (request, response) => {
    const answer = (status, value, headers) =>
      response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(`${JSON.stringify(value)}\n`)
    try {
      answer(...(await handle(request)))
    } catch (error) {
      if (error instanceof Refusal) answer(error.status, { error: error.message }, error.headers)
      else answer(503, { error: `try again: ${error.message}` })
    }
  })
  server.listen(Number(port), 'localhost', () => console.log(`${name} runs`))
}
