// Responses of the metadata quorum include the leader's endpoints (KIP-853). Controllers older than
// Apache Kafka 3.9 use request versions that lack this field.

/**
 * Removes the endpoints if `version` is below `since`, the first version of the API that has the
 * field.
 */
export function inVersion<Reply extends { readonly nodeEndpoints?: unknown }>(
  reply: Reply,
  version: number,
  since = 1,
): Reply {
  return version >= since ? reply : { ...reply, nodeEndpoints: [] }
}
