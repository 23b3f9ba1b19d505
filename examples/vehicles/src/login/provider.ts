// A small OpenID Connect provider. Users log in with their password (authorization code flow with
// PKCE). Services authenticate with a client ID and secret (client credentials flow). Both receive
// a signed token with their role, which the other services and the broker verify with /jwks.
import { createHash, randomUUID, timingSafeEqual } from 'node:crypto'
import { readFileSync } from 'node:fs'
import type { IncomingHttpHeaders } from 'node:http'
import { exportJWK, type GenerateKeyPairResult, type JWTPayload, jwtVerify, SignJWT } from 'jose'
import { HttpError } from '../../../lib/json-api.ts'
import { type Client, CLIENT_ID, CLIENT_SECRET } from '../clients.ts'
import { log } from '../log.ts'
import type { User } from '../roles.ts'
import type { Tables } from '../tables.ts'
import { html, json, type LoginRequest, type LoginRoutes, type Reply } from './http.ts'
import { isPassword } from './password.ts'

const USER_TOKEN_SECONDS = 3600
const CODE_LIFETIME_MS = 60_000
const THEME = readFileSync(new URL('../../../lib/theme.css', import.meta.url), 'utf8')
const ACTIONS = readFileSync(new URL('../../../lib/actions.js', import.meta.url), 'utf8')
const FORM = readFileSync(new URL('form.html', import.meta.url), 'utf8')
  .replace('/* theme.css */', () => THEME)
  .replace('/* actions.js */', () => ACTIONS)

export interface ProviderOptions {
  issuer: string
  pageUrl: string
  keys: GenerateKeyPairResult
  clients: Client[]
  clientTokenSeconds: number
  tables: () => Promise<Tables<'users' | 'passwords'>>
}

interface Login {
  user: User
  challenge: string | null
  nonce: string | undefined
}

export class Provider {
  readonly routes: LoginRoutes = {
    'GET /.well-known/openid-configuration': () => this.#configuration(),
    'GET /jwks': () => this.#publicKeys(),
    'GET /authorize': (request) => this.#showForm(request),
    'POST /authorize': (request) => this.#logIn(request),
    'POST /token': (request) => this.#issueToken(request),
    'GET /userinfo': (request) => this.#describeUser(request),
  }

  readonly #options: ProviderOptions
  readonly #header = { alg: 'RS256', kid: randomUUID() }
  /** The logins whose authorization codes have not yet been exchanged for tokens. */
  readonly #logins = new Map<string, Login>()

  constructor(options: ProviderOptions) {
    this.#options = options
  }

  #configuration(): Reply {
    const { issuer } = this.#options
    return json({
      issuer,
      authorization_endpoint: `${issuer}/authorize`,
      token_endpoint: `${issuer}/token`,
      userinfo_endpoint: `${issuer}/userinfo`,
      jwks_uri: `${issuer}/jwks`,
      grant_types_supported: ['client_credentials', 'authorization_code'],
      response_types_supported: ['code'],
      code_challenge_methods_supported: ['S256'],
      subject_types_supported: ['public'],
      id_token_signing_alg_values_supported: [this.#header.alg],
      token_endpoint_auth_methods_supported: ['client_secret_basic', 'none'],
    })
  }

  async #publicKeys(): Promise<Reply> {
    const key = await exportJWK(this.#options.keys.publicKey)
    return json({ keys: [{ ...key, ...this.#header, use: 'sig' }] })
  }

  #showForm({ query }: LoginRequest): Reply {
    this.#checkAuthorization(query)
    return html(200, FORM)
  }

  async #logIn({ query, form }: LoginRequest): Promise<Reply> {
    this.#checkAuthorization(query)
    const { users, passwords } = await this.#options.tables()
    const name = form.get('name') ?? ''
    const user = users.get(name)
    if (!(await isPassword(form.get('password') ?? '', passwords.get(name))) || !user?.isActive) {
      // An unknown name is not logged, because it may be a password in the wrong field.
      log.warn(`login failed for ${user?.name ?? 'an unknown user'}`)
      return html(403, FORM.replace('role="alert" hidden', 'role="alert"'))
    }
    log.info(`${user.name} logged in`)
    const code = randomUUID()
    const nonce = query.get('nonce') ?? undefined
    this.#logins.set(code, { user, challenge: query.get('code_challenge'), nonce })
    setTimeout(() => this.#logins.delete(code), CODE_LIFETIME_MS)
    const state = query.get('state')
    const back = new URLSearchParams({ code, ...(state !== null && { state }) })
    return { status: 303, headers: { location: `${this.#options.pageUrl}/?${back}` }, body: '' }
  }

  /** The redirect URI must be the example's page, so that no other site can obtain the code. */
  #checkAuthorization(query: URLSearchParams): void {
    const hasPkce = query.get('code_challenge_method') === 'S256' && query.has('code_challenge')
    if (!this.#isPageClient(query) || query.get('response_type') !== 'code' || !hasPkce) {
      throw new HttpError(400, 'invalid_request')
    }
  }

  #isPageClient(fields: URLSearchParams): boolean {
    const redirectUri = `${this.#options.pageUrl}/`
    return fields.get('client_id') === 'page' && fields.get('redirect_uri') === redirectUri
  }

  async #issueToken({ form, headers }: LoginRequest): Promise<Reply> {
    const grant = form.get('grant_type')
    if (grant === 'client_credentials') return json(await this.#grantToService(headers))
    if (grant === 'authorization_code') return json(await this.#grantToUser(form))
    throw new HttpError(400, 'unsupported_grant_type')
  }

  /** A service's role is its client ID. */
  #grantToService({ authorization = '' }: IncomingHttpHeaders) {
    const given = sha256(Buffer.from(authorization.replace(/^Basic /i, ''), 'base64'))
    const client = this.#options.clients.find((each) =>
      timingSafeEqual(given, sha256(`${each[CLIENT_ID]}:${each[CLIENT_SECRET]}`)),
    )
    if (!client) throw new HttpError(401, 'invalid_client', { 'www-authenticate': 'Basic' })
    const id = client[CLIENT_ID]
    return this.#accessToken(`client:${id}`, id, this.#options.clientTokenSeconds)
  }

  /** A code works once, and only with the PKCE verifier of the browser that started the login. */
  async #grantToUser(form: URLSearchParams) {
    const code = form.get('code') ?? ''
    const login = this.#logins.get(code)
    this.#logins.delete(code)
    const challenge = sha256(form.get('code_verifier') ?? '').toString('base64url')
    if (login?.challenge !== challenge || !this.#isPageClient(form)) {
      throw new HttpError(400, 'invalid_grant')
    }
    const { user, nonce } = login
    const identity = { sub: user.name, name: user.fullName, aud: 'page', nonce }
    return {
      ...(await this.#accessToken(user.name, user.role, USER_TOKEN_SECONDS)),
      id_token: await this.#sign(identity, USER_TOKEN_SECONDS),
    }
  }

  async #describeUser({ headers: { authorization = '' } }: LoginRequest): Promise<Reply> {
    const { keys, issuer, tables } = this.#options
    const reject = (): never => {
      throw new HttpError(401, 'invalid_token', { 'www-authenticate': 'Bearer' })
    }
    const token = authorization.replace(/^Bearer /i, '')
    const expected = { issuer, audience: 'vehicles' }
    const { payload } = await jwtVerify(token, keys.publicKey, expected).catch(reject)
    const user = (await tables()).users.get(payload.sub ?? '')
    if (!user?.isActive) return reject()
    return json({ sub: user.name, name: user.fullName, role: user.role })
  }

  async #accessToken(sub: string, role: string, seconds: number) {
    const token = await this.#sign({ sub, role, aud: ['vehicles', 'kafka'] }, seconds)
    return { access_token: token, token_type: 'Bearer', expires_in: seconds }
  }

  #sign(claims: JWTPayload, seconds: number): Promise<string> {
    return new SignJWT(claims)
      .setProtectedHeader(this.#header)
      .setIssuer(this.#options.issuer)
      .setIssuedAt()
      .setExpirationTime(`${seconds}s`)
      .sign(this.#options.keys.privateKey)
  }
}

function sha256(data: string | Buffer): Buffer {
  return createHash('sha256').update(data).digest()
}
