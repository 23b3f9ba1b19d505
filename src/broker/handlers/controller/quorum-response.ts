// Responses of the metadata quorum include the leader's endpoints (KIP-853). Controllers older than
// Apache Kafka 3.9 use request versions that lack this field.

/**
 * Removes the endpoints if `version` is below `since`, the first version of the API that has the
 * field.
 */
export function adaptToVersion<Response extends { readonly nodeEndpoints?: unknown }>(
  response: Response,
  version: number,
  since = 1,
): Response {
  return version >= since ? response : { ...response, nodeEndpoints: [] }
}
