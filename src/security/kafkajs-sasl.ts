// Converts password credentials into the `sasl` option of KafkaJS.

type Login<Mechanism extends string> = Mechanism extends string
  ? { readonly mechanism: Mechanism; readonly username: string; readonly password: string }
  : never

/** A value for the `sasl` option of KafkaJS, with a mechanism, a username and a password. */
export type KafkaJsSasl = Login<'plain' | 'scram-sha-256' | 'scram-sha-512'>

const MECHANISMS = ['plain', 'scram-sha-256', 'scram-sha-512'] as const

/**
 * Returns the `sasl` option for kafkajs. `mechanism` is a Kafka mechanism name, such as
 * SCRAM-SHA-256.
 */
export function kafkaJsSasl(mechanism: string, username: string, password: string): KafkaJsSasl {
  const name = MECHANISMS.find((known) => known === mechanism.toLowerCase())
  if (name === undefined)
    throw new Error(`kafkajs does not support password authentication with ${mechanism}`)
  return { mechanism: name, username, password }
}
