// A small OpenID server. People type their password here and nowhere else (authorization code with PKCE); services
// come with id and secret (client credentials). Both get a signed token with their role, which the other services and
// the broker check with the public key at /jwks.
import { createHash, randomUUID, timingSafeEqual } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { exportJWK, generateKeyPair, jwtVerify, SignJWT } from 'jose'
import { Refusal } from '../../lib/http.js'
import { CLIENT_ID, CLIENT_SECRET, openTables, readProperties } from '../shared/kafka.js'
import { log } from '../shared/log.js'
import { isPassword } from '../shared/password.js'

const { LOGIN_URL: issuer, PAGE_URL, CLIENTS_DIRECTORY } = process.env
const PERSON_SECONDS = 3600
const CLIENT_SECONDS = Number(process.env.CLIENT_TOKEN_SECONDS ?? 300)
const CODE_MS = 60_000
const FORM_LETTERS = 10_000
const FORM = readFileSync(new URL('login.html', import.meta.url), 'utf8')

const clients = readdirSync(CLIENTS_DIRECTORY).map((file) => readProperties(`${CLIENTS_DIRECTORY}/${file}`))
const { publicKey, privateKey } = await generateKeyPair('RS256')
const header = { alg: 'RS256', kid: randomUUID() }
/** Logins that wait to be exchanged for tokens. */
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
  // The role of a service is its name.
  client_credentials(_form, { authorization = '' }) {
    const given = sha256(Buffer.from(authorization.replace(/^Basic /i, ''), 'base64'))
    const client = clients.find((each) => timingSafeEqual(given, sha256(`${each[CLIENT_ID]}:${each[CLIENT_SECRET]}`)))
    if (client === undefined) throw new Refusal(401, 'invalid_client', { 'www-authenticate': 'Basic' })
    return access(`client:${client[CLIENT_ID]}`, client[CLIENT_ID], CLIENT_SECONDS)
  },
  // A code counts once, and only for the browser that began the login: no other knows what its challenge is the hash of.
  async authorization_code(form) {
    const login = codes.get(form.get('code'))
    codes.delete(form.get('code'))
    const challenge = sha256(form.get('code_verifier') ?? '').toString('base64url')
    if (login?.challenge !== challenge || !isOfPage(form)) throw new Refusal(400, 'invalid_grant')
    const { user, nonce } = login
    const idToken = await sign({ sub: user.name, name: user.fullName, aud: 'page', nonce }, PERSON_SECONDS)
    return { ...(await access(user.name, user.role, PERSON_SECONDS)), id_token: idToken }
  },
}

const isOfPage = (fields) => fields.get('client_id') === 'page' && fields.get('redirect_uri') === `${PAGE_URL}/`

/** A browser is sent back to the page and to no other address, which could then use the code. */
function checkAuthorize(query) {
  const hasChallenge = query.get('code_challenge_method') === 'S256' && query.has('code_challenge')
  if (!isOfPage(query) || query.get('response_type') !== 'code' || !hasChallenge)
    throw new Refusal(400, 'invalid_request')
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
      // A name that nobody has may be a password that was typed into the wrong field.
      log.warn(`refused the login of ${user?.name ?? 'an unknown user'}`)
      return html(403, FORM.replace('role="alert" hidden', 'role="alert"'))
    }
    log.info(`${user.name} has logged in`)
    const code = randomUUID()
    codes.set(code, { user, challenge: query.get('code_challenge'), nonce: query.get('nonce') ?? undefined })
    setTimeout(() => codes.delete(code), CODE_MS)
    const back = new URLSearchParams({ code, ...(query.has('state') && { state: query.get('state') }) })
    return [303, { location: `${PAGE_URL}/?${back}` }, '']
  },

  async 'POST /token'({ form, headers }) {
    const grant = form.get('grant_type')
    if (!Object.hasOwn(GRANTS, grant)) throw new Refusal(400, 'unsupported_grant_type')
    return json(await GRANTS[grant](form, headers))
  },

  async 'GET /userinfo'({ headers }) {
    const token = headers.authorization?.replace(/^Bearer /i, '')
    const checked = await jwtVerify(token, publicKey, { issuer, audience: 'vehicles' }).catch(() => null)
    const user = checked && users.get(checked.payload.sub)
    if (!user?.isActive) throw new Refusal(401, 'invalid_token', { 'www-authenticate': 'Bearer' })
    return json({ sub: user.name, name: user.fullName, role: user.role })
  },
}

async function answer(request) {
  const { pathname, searchParams: query } = new URL(request.url, issuer)
  const route = ROUTES[`${request.method} ${pathname}`]
  if (route === undefined) throw new Refusal(404, 'not_found')
  let text = ''
  for await (const chunk of request.setEncoding('utf8')) {
    text += chunk
    if (text.length > FORM_LETTERS) throw new Refusal(413, 'invalid_request')
  }
  return route({ query, form: new URLSearchParams(text), headers: request.headers })
}

const server = createServer(async (request, response) => {
  const [status, headers, body] = await answer(request).catch((error) => {
    if (error.status !== 404) log.warn(`refused ${request.method} ${request.url.split('?')[0]}: ${error.message}`)
    const code = error instanceof Refusal ? error.message : 'server_error'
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
server.listen(Number(new URL(issuer).port), 'localhost', () => console.log('services can log in'))

// People are in Kafka, where nobody gets in without a token. So services are served first, and with their tokens the
// topics and ACLs are made that this program waits for.
while (users === undefined) {
  try {
    ;[users, passwords] = await openTables('users', 'passwords')
  } catch (error) {
    log.info(`waiting for the users: ${error.message}`)
    await sleep(1000)
  }
}
