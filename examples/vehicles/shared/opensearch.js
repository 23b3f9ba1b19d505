// OpenSearch over HTTP. Only indexer.js and search.js talk to it.
export async function openSearch(method, path, ...objects) {
  const body = objects.map((each) => `${JSON.stringify(each)}\n`).join('')
  const options = { method, headers: { 'content-type': 'application/json' }, body }
  const answer = await fetch(`${process.env.OPENSEARCH_URL}${path}`, options)
  if (!answer.ok) throw new Error(`OpenSearch answers ${answer.status}: ${(await answer.text()).slice(0, 300)}`)
  return answer.json()
}

/** OpenSearch would take User:support and intake.js for one word each. */
export const wordsOf = (text) => text.replaceAll(/[^\p{L}\p{N}]+/gu, ' ').trim()
