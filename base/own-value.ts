// Safe lookups in plain objects with untrusted keys from users, files or the network.

/** Returns an own property. Inherited properties such as `constructor` give undefined. */
export function ownValue<Value>(
  table: Readonly<Record<string, Value>>,
  name: string,
): Value | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined
}
