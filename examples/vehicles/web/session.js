// The browser's half of the login (authorization code with PKCE), and requests with the token that it brings.
export const settings = await (await fetch('settings.json')).json()
const server = await (await fetch(`${settings.issuer}/.well-known/openid-configuration`)).json()
const client = { client_id: 'page', redirect_uri: `${location.origin}/` }

/** Forgets the token and goes to the login server. Never resolves: the page is left. */
export async function logInAnew() {
  const [verifier, state] = [crypto.randomUUID() + crypto.randomUUID(), crypto.randomUUID()]
  sessionStorage.clear()
  Object.assign(sessionStorage, { verifier, state, view: location.hash })
  const hash = new Uint8Array(await crypto.subtle.digest('SHA-256', new TextEncoder().encode(verifier)))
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
  const answer = await fetch(server.token_endpoint, { method: 'POST', body: new URLSearchParams(fields) })
  if (answer.ok) sessionStorage.token = (await answer.json()).access_token
  history.replaceState(null, '', `/${sessionStorage.view}`)
}
if (sessionStorage.token === undefined) await logInAnew()

/** Rejects with the sentence of the service. */
export async function api(method, path, body) {
  const options = { method, headers: { authorization: `Bearer ${sessionStorage.token}` }, body: JSON.stringify(body) }
  const answer = await fetch(`/api${path}`, options)
  if (answer.status === 401) return logInAnew()
  const value = await answer.json()
  if (!answer.ok) throw new Error(value.error)
  return value
}
