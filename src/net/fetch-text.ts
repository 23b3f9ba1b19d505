// Fetches a URL as text. It is used for the public keys (JWKS) of an identity provider.

const TIMEOUT_MS = 10_000

/** Rejects unless the response has a 2xx status. */
export async function fetchText(url: string): Promise<string> {
  const response = await fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS) })
  if (!response.ok) throw new Error(`${url} responded with status ${response.status}`)
  return response.text()
}
