// The browser side of the login (authorization code flow with PKCE), and API requests that use the resulting token.
import { request } from '../../lib/actions.js'
import { showError } from './elements.js'

export const settings = await (await fetch('settings.json')).json()
if (location.origin !== new URL(settings.pageUrl).origin) {
  showError(`Logging in works only at ${settings.pageUrl}`)
  await new Promise(() => {})
}
const server = await (await fetch(`${settings.issuer}/.well-known/openid-configuration`)).json()
const client = { client_id: 'page', redirect_uri: `${location.origin}/` }

/** Discards the token and redirects to the login server. The promise never resolves, because the page unloads. */
export async function redirectToLogin() {
  const [verifier, state] = [crypto.randomUUID() + crypto.randomUUID(), crypto.randomUUID()]
  sessionStorage.clear()
  Object.assign(sessionStorage, { verifier, state, view: location.hash })
  const hash = new Uint8Array(
    await crypto.subtle.digest('SHA-256', new TextEncoder().encode(verifier)),
  )
  const challenge = btoa(String.fromCharCode(...hash))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '')
  const fields = {
    ...client,
    response_type: 'code',
    scope: 'openid',
    state,
    code_challenge: challenge,
    code_challenge_method: 'S256',
  }
  location.assign(`${server.authorization_endpoint}?${new URLSearchParams(fields)}`)
  return new Promise(() => {})
}

const back = new URLSearchParams(location.search)
if (back.has('code') && back.get('state') === sessionStorage.state) {
  const fields = {
    ...client,
    grant_type: 'authorization_code',
    code: back.get('code'),
    code_verifier: sessionStorage.verifier,
  }
  const response = await fetch(server.token_endpoint, {
    method: 'POST',
    body: new URLSearchParams(fields),
  })
  if (response.ok) sessionStorage.token = (await response.json()).access_token
  history.replaceState(null, '', `/${sessionStorage.view}`)
}
if (sessionStorage.token === undefined) await redirectToLogin()

/**
 * Calls a service. If the request fails, the promise rejects with the service's error message. The
 * service performs a change only once for each `actionId`.
 */
export async function api(method, path, body, actionId, version) {
  const headers = { authorization: `Bearer ${sessionStorage.token}` }
  if (actionId !== undefined) headers['idempotency-key'] = actionId
  if (version !== undefined) headers['if-match'] = `"${version}"`
  try {
    return await request(method, `/api${path}`, body, headers)
  } catch (error) {
    if (error.status === 401) return redirectToLogin()
    throw error
  }
}

/**
 * Returns a function that changes or deletes the row at `path`, which the page shows in the given
 * version. The service responds with 412 if someone else has changed the row since. The page's own
 * changes wait for each other, because each needs the version that the last one has created.
 */
export function editorOf(path, { version }) {
  let last = Promise.resolve()
  return (method, body, actionId) => {
    async function send() {
      const row = await api(method, path, body, actionId, version)
      version = row.version ?? version
      return row
    }
    last = last.then(send, send)
    return last
  }
}
