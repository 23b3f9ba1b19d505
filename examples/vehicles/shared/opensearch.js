// A minimal HTTP client for OpenSearch, used by indexer.js and search.js.
export async function openSearch(method, path, ...objects) {
  const body = objects.map((each) => `${JSON.stringify(each)}\n`).join('')
  const options = { method, headers: { 'content-type': 'application/json' }, body }
  const response = await fetch(`${process.env.OPENSEARCH_URL}${path}`, options)
  if (!response.ok) throw new Error(`OpenSearch responded with ${response.status}: ${(await response.text()).slice(0, 300)}`)
  return response.json()
}

/**
 * Replaces punctuation with spaces. OpenSearch would otherwise index "User:support" or "intake.js" as a single word.
 */
export const wordsOf = (text) => text.replaceAll(/[^\p{L}\p{N}]+/gu, ' ').trim()
