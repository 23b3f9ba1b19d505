// Logs in and calls the services with the same requests as the web page.
import { createHash, randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { setting } from '../settings.ts'

const MAX_ATTEMPTS = 50
const RETRY_MS = 200

export function pageClient() {
  return { client_id: 'page', redirect_uri: `${setting('PAGE_URL')}/` }
}

/** Returns the user's access token. */
export async function logIn(name: string, password: string): Promise<string> {
  const login = await retry(
    `${name} cannot log in, and may be locked`,
    () => authorize(name, password),
    303,
  )
  return (await redeem(login)).access_token
}

/** Step 1 of a login: submits the form. The response redirects to the page with a code. */
export async function authorize(name: string, password: string, client = pageClient()) {
  const verifier = randomUUID() + randomUUID()
  const query = new URLSearchParams({
    ...client,
    response_type: 'code',
    scope: 'openid',
    code_challenge: createHash('sha256').update(verifier).digest('base64url'),
    code_challenge_method: 'S256',
  })
  const { status, headers } = await fetch(`${setting('LOGIN_URL')}/authorize?${query}`, {
    method: 'POST',
    body: new URLSearchParams({ name, password }),
    redirect: 'manual',
  })
  const back = new URL(headers.get('location') ?? client.redirect_uri)
  return { status, verifier, code: back.searchParams.get('code') ?? '' }
}

/** Step 2 of a login: exchanges the authorization code for tokens. */
export async function redeem({ code, verifier }: { code: string; verifier: string }) {
  const grant = { grant_type: 'authorization_code', code, code_verifier: verifier }
  const body = new URLSearchParams({ ...pageClient(), ...grant })
  const response = await fetch(`${setting('LOGIN_URL')}/token`, { method: 'POST', body })
  return (await response.json()) as { access_token: string; id_token: string }
}

/** Sends a request such as 'GET /devices'. */
export async function call(token: string, request: string, body?: object) {
  const [method = '', path = ''] = request.split(' ')
  const response = await fetch(`${setting('PAGE_URL')}/api${path}`, {
    method,
    headers: { authorization: `Bearer ${token}` },
    body: body ? JSON.stringify(body) : null,
  })
  return { status: response.status, value: await response.json() }
}

/**
 * Repeats a request until it gets the status. Each service has its own table of users, so a new
 * user may become visible in one service later than in another.
 */
export async function retry<Result extends { status: number; value?: unknown }>(
  failure: string,
  send: () => Promise<Result>,
  status: number,
): Promise<Result> {
  for (let attempt = 1; ; attempt++) {
    const result = await send()
    if (result.status === status) return result
    if (attempt === MAX_ATTEMPTS) {
      throw new Error(`${failure}: status ${result.status} ${JSON.stringify(result.value) ?? ''}`)
    }
    await sleep(RETRY_MS)
  }
}
