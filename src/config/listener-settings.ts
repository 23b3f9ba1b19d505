// Keeps `listeners` and `advertised.listeners` consistent when only one of them is set, or when
// `--port` changes a listener. These functions work on the unparsed strings. They leave a malformed
// entry unchanged, so that the parser can report it.

/**
 * Derives `listeners` from `advertised.listeners`: the same ports, on all interfaces. The Apache
 * and Confluent images do this if only the advertised addresses are set.
 */
export function listenersFromAdvertised(advertised: string): string {
  return entriesOf(advertised)
    .map((entry) => entry.replace(/:\/\/.*:(?=\d+$)/, '://:'))
    .join(',')
}

/**
 * Like `listenersFromAdvertised`, but on loopback. A shell often has the variable of a Compose
 * project, whose host names must not open a broker outside a container to the network.
 */
export function localListenersFromAdvertised(advertised: string): string {
  return entriesOf(advertised)
    .map((entry) =>
      LOOPBACK_ENTRY.test(entry) ? entry : entry.replace(/:\/\/.*:(?=\d+$)/, '://localhost:'),
    )
    .join(',')
}

const LOOPBACK_ENTRY = /:\/\/(localhost|127(\.\d+){3}|\[::1\]):\d+$/i

/**
 * Returns settings that add a second listener on port 9092 with the same advertised address.
 * Returns undefined unless there is exactly one advertised listener, and it uses PLAINTEXT and a
 * port other than 9092.
 */
export function withPublishedListener(
  advertised: string,
  protocolMap = 'PLAINTEXT:PLAINTEXT',
): Readonly<Record<string, string>> | undefined {
  const [entry, ...others] = entriesOf(advertised)
  if (entry === undefined || others.length > 0 || portOf(entry) === '9092') return undefined
  const protocol = entriesOf(protocolMap).find((pair) => nameOf(pair) === nameOf(entry))
  if (protocol?.split(':')[1]?.trim().toUpperCase() !== 'PLAINTEXT') return undefined
  return {
    listeners: `${listenersFromAdvertised(entry)},PUBLISHED://:9092`,
    'advertised.listeners': `${entry},${entry.replace(/^.*:\/\//, 'PUBLISHED://')}`,
    'listener.security.protocol.map': `${protocolMap},PUBLISHED:PLAINTEXT`,
  }
}

export interface ListenerTexts {
  readonly listeners: string
  readonly advertised: string | undefined
  readonly controllerNames: string
}

/**
 * Moves the first non-controller listener to `port`. Its advertised port changes too if it was
 * equal to the listener's port. A different advertised port belongs to a proxy or a published
 * container port, and is kept. Returns undefined if there are only controller listeners.
 */
export function withClientPort(port: number, texts: ListenerTexts): ListenerTexts | undefined {
  const entries = entriesOf(texts.listeners)
  const controllers = new Set(entriesOf(texts.controllerNames.toUpperCase()))
  const first = entries.findIndex((entry) => !controllers.has(nameOf(entry)))
  const moved = entries[first]
  if (moved === undefined) return undefined
  entries[first] = withPort(moved, port)
  const advertised = texts.advertised
    ?.split(',')
    .map((entry) =>
      nameOf(entry) === nameOf(moved) && portOf(entry) === portOf(moved)
        ? withPort(entry.trim(), port)
        : entry,
    )
    .join(',')
  return { ...texts, listeners: entries.join(','), advertised }
}

/**
 * Returns the first advertised entry whose port differs from the port that its listener binds. An
 * advertised port of 0 is not a mismatch.
 */
export function findPortMismatch(
  listeners: string,
  advertised: string,
):
  | { readonly advertisedAddress: string; readonly name: string; readonly port: string }
  | undefined {
  for (const entry of entriesOf(advertised)) {
    const bound = entriesOf(listeners).find((one) => nameOf(one) === nameOf(entry))
    const port = bound === undefined ? undefined : portOf(bound)
    if (port === undefined || port === portOf(entry) || portOf(entry) === '0') continue
    return { advertisedAddress: entry.replace(/^.*:\/\//, ''), name: nameOf(entry), port }
  }
  return undefined
}

function entriesOf(text: string): string[] {
  return text.trim().split(/\s*,\s*/)
}

function nameOf(entry: string): string {
  return entry.trim().split(':')[0]!.toUpperCase()
}

function portOf(entry: string): string | undefined {
  return /:(\d+)\s*$/.exec(entry)?.[1]
}

function withPort(entry: string, port: number): string {
  return entry.replace(/:\d+$/, `:${port}`)
}
