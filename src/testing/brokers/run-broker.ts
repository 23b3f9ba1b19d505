// Detects an application that uses the broker of `samsa run` while its test watches another broker.
// Such a test would pass if it asserts that nothing was written.
import { usageFailure } from '../../../base/start-failure.ts'
import type { TestInterceptor } from '../interceptor/interceptor.ts'

/** The broker whose address `samsa run` has put into the environment. */
export interface RunBroker {
  /** Resolves with the result of `topicsUsedSince` for that broker. */
  usedTopics(sinceMs: number): Promise<readonly string[]>
  /** Says how the test can use that broker. */
  readonly advice: string
}

/** Returns the topics that clients are reading, or have named since this time on the real clock. */
export function topicsUsedSince({ requests, clients }: TestInterceptor, sinceMs: number): string[] {
  const named = requests.timed().flatMap(({ time, topics }) => (time >= sinceMs ? topics : []))
  return [...new Set([...named, ...clients.topicsReadBy(() => true)])]
}

/** Call it only for a fixture that no client has ever used. Rejects with StartFailure. */
export async function rejectUseOf(
  runBroker: RunBroker,
  ownTopics: readonly string[],
  sinceMs: number,
): Promise<void> {
  const topic = (await runBroker.usedTopics(sinceMs)).find((name) => ownTopics.includes(name))
  if (topic === undefined) return
  throw usageFailure(
    `A client uses topic ${topic} on the broker in KAFKA_BOOTSTRAP_SERVERS, but this test watches ` +
      `a second broker, to which no client has connected. ${runBroker.advice}`,
  )
}
