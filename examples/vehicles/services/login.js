// A small OpenID Connect server. Users log in with their password here (authorization code flow with PKCE). Services
// authenticate with a client ID and secret (client credentials flow). Both receive a signed token that contains their
// role. The other services and the broker verify the token with the public key at /jwks.
import { createHash, randomUUID, timingSafeEqual } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { exportJWK, generateKeyPair, jwtVerify, SignJWT } from 'jose'
import { HttpError } from '../../lib/http.js'
import { CLIENT_ID, CLIENT_SECRET, openTables, readProperties } from '../shared/kafka.js'
import { log } from '../shared/log.js'
import { isPassword } from '../shared/password.js'

const { LOGIN_URL: issuer, PAGE_URL, CLIENTS_DIRECTORY } = process.env
const USER_TOKEN_SECONDS = 3600
const CLIENT_SECONDS = Number(process.env.CLIENT_TOKEN_SECONDS ?? 300)
const CODE_LIFETIME_MS = 60_000
const MAX_FORM_LENGTH = 10_000
const FORM = readFileSync(new URL('login.html', import.meta.url), 'utf8')

const clients = readdirSync(CLIENTS_DIRECTORY).map((file) => readProperties(`${CLIENTS_DIRECTORY}/${file}`))
const { publicKey, privateKey } = await generateKeyPair('RS256')
const header = { alg: 'RS256', kid: randomUUID() }
/** Authorization codes that have not yet been exchanged for tokens. */
const codes = new Map()
let users, passwords

const sha256 = (text) => createHash('sha256').update(text).digest()
const json = (value) => [200, { 'content-type': 'application/json' }, JSON.stringify(value)]
const html = (status, text) => [status, { 'content-type': 'text/html; charset=utf-8', 'x-frame-options': 'DENY' }, text]

function sign(claims, seconds) {
  const token = new SignJWT(claims).setProtectedHeader(header).setIssuer(issuer).setIssuedAt()
  return token.setExpirationTime(`${seconds}s`).sign(privateKey)
}
async function access(sub, role, seconds) {
  const token = await sign({ sub, role, aud: ['vehicles', 'kafka'] }, seconds)
  return { access_token: token, token_type: 'Bearer', expires_in: seconds }
}

const GRANTS = {
  // A service's role is its client ID.
  client_credentials(_form, { authorization = '' }) {
    const given = sha256(Buffer.from(authorization.replace(/^Basic /i, ''), 'base64'))
    const client = clients.find((each) => timingSafeEqual(given, sha256(`${each[CLIENT_ID]}:${each[CLIENT_SECRET]}`)))
    if (client === undefined) throw new HttpError(401, 'invalid_client', { 'www-authenticate': 'Basic' })
    return access(`client:${client[CLIENT_ID]}`, client[CLIENT_ID], CLIENT_SECONDS)
  },
  // A code can be used only once, and only by the browser that started the login, because only that browser knows the
  // PKCE verifier.
  async authorization_code(form) {
    const login = codes.get(form.get('code'))
    codes.delete(form.get('code'))
    const challenge = sha256(form.get('code_verifier') ?? '').toString('base64url')
    if (login?.challenge !== challenge || !isPageClient(form)) throw new HttpError(400, 'invalid_grant')
    const { user, nonce } = login
    const idToken = await sign({ sub: user.name, name: user.fullName, aud: 'page', nonce }, USER_TOKEN_SECONDS)
    return { ...(await access(user.name, user.role, USER_TOKEN_SECONDS)), id_token: idToken }
  },
}

const isPageClient = (fields) => fields.get('client_id') === 'page' && fields.get('redirect_uri') === `${PAGE_URL}/`

/**
 * Validates an authorization request. The redirect URI must be the example's page, so that no other site can obtain the
 * code.
 */
function checkAuthorize(query) {
  const hasChallenge = query.get('code_challenge_method') === 'S256' && query.has('code_challenge')
  if (!isPageClient(query) || query.get('response_type') !== 'code' || !hasChallenge)
    throw new HttpError(400, 'invalid_request')
}

const ROUTES = {
  'GET /.well-known/openid-configuration': () =>
    json({
      issuer,
      authorization_endpoint: `${issuer}/authorize`,
      token_endpoint: `${issuer}/token`,
      userinfo_endpoint: `${issuer}/userinfo`,
      jwks_uri: `${issuer}/jwks`,
      grant_types_supported: Object.keys(GRANTS),
      response_types_supported: ['code'],
      code_challenge_methods_supported: ['S256'],
      subject_types_supported: ['public'],
      id_token_signing_alg_values_supported: [header.alg],
      token_endpoint_auth_methods_supported: ['client_secret_basic', 'none'],
    }),

  'GET /jwks': async () => json({ keys: [{ ...(await exportJWK(publicKey)), ...header, use: 'sig' }] }),

  'GET /authorize'({ query }) {
    checkAuthorize(query)
    return html(200, FORM)
  },

  async 'POST /authorize'({ query, form }) {
    checkAuthorize(query)
    const name = form.get('name') ?? ''
    const user = users.get(name)
    if (!(await isPassword(form.get('password') ?? '', passwords.get(name))) || !user?.isActive) {
      // Do not log an unknown user name, because it may be a password that was typed into the wrong field.
      log.warn(`login failed for ${user?.name ?? 'an unknown user'}`)
      return html(403, FORM.replace('role="alert" hidden', 'role="alert"'))
    }
    log.info(`${user.name} logged in`)
    const code = randomUUID()
    codes.set(code, { user, challenge: query.get('code_challenge'), nonce: query.get('nonce') ?? undefined })
    setTimeout(() => codes.delete(code), CODE_LIFETIME_MS)
    const back = new URLSearchParams({ code, ...(query.has('state') && { state: query.get('state') }) })
    return [303, { location: `${PAGE_URL}/?${back}` }, '']
  },

  async 'POST /token'({ form, headers }) {
    const grant = form.get('grant_type')
    if (!Object.hasOwn(GRANTS, grant)) throw new HttpError(400, 'unsupported_grant_type')
    return json(await GRANTS[grant](form, headers))
  },

  async 'GET /userinfo'({ headers }) {
    const token = headers.authorization?.replace(/^Bearer /i, '')
    const checked = await jwtVerify(token, publicKey, { issuer, audience: 'vehicles' }).catch(() => null)
    const user = checked && users.get(checked.payload.sub)
    if (!user?.isActive) throw new HttpError(401, 'invalid_token', { 'www-authenticate': 'Bearer' })
    return json({ sub: user.name, name: user.fullName, role: user.role })
  },
}

async function handle(request) {
  const { pathname, searchParams: query } = new URL(request.url, issuer)
  const route = ROUTES[`${request.method} ${pathname}`]
  if (route === undefined) throw new HttpError(404, 'not_found')
  let text = ''
  for await (const chunk of request.setEncoding('utf8')) {
    text += chunk
    if (text.length > MAX_FORM_LENGTH) throw new HttpError(413, 'invalid_request')
  }
  return route({ query, form: new URLSearchParams(text), headers: request.headers })
}

const server = createServer(async (request, response) => {
  const [status, headers, body] = await handle(request).catch((error) => {
    if (error.status !== 404) log.warn(`rejected ${request.method} ${request.url.split('?')[0]}: ${error.message}`)
    const code = error instanceof HttpError ? error.message : 'server_error'
    return [
      error.status ?? 500,
      { 'content-type': 'application/json', ...error.headers },
      JSON.stringify({ error: code }),
    ]
  })
  response
    .writeHead(status, { ...headers, 'cache-control': 'no-store', 'access-control-allow-origin': PAGE_URL })
    .end(body)
})
server.listen(Number(new URL(issuer).port), 'localhost', () => console.log('services can authenticate'))

// The users are stored in Kafka, and connecting to Kafka requires a token. The server therefore issues service tokens
// first. setup.js uses one to create the topics and ACLs that this loop waits for.
while (users === undefined) {
  try {
    ;[users, passwords] = await openTables('users', 'passwords')
  } catch (error) {
    log.info(`waiting for the user topics: ${error.message}`)
    await sleep(1000)
  }
}
