// Replies of the metadata quorum say where its leader listens (KIP-853). Controllers before Apache
// Kafka 3.9 ask in versions that have no place for that.

/** `since`: the first version of the API with the field. */
export function inVersion<Reply extends { readonly nodeEndpoints?: unknown }>(
  reply: Reply,
  version: number,
  since = 1,
): Reply {
  return version >= since ? reply : { ...reply, nodeEndpoints: [] }
}
