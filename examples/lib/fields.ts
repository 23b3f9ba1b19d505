// Checks the fields of JSON from a request or a topic.

type FieldType = 'string' | 'number' | 'boolean'

/** Returns the fields of an object, and none for any other JSON value. */
export function fieldsOf(value: unknown): Record<string, unknown> {
  return typeof value === 'object' ? { ...value } : {}
}

/** Returns a check that throws unless a value has these types of fields. */
export function withFields<Value>(types: Partial<Record<keyof Value, FieldType>>) {
  return (value: unknown): Value => {
    const fields = fieldsOf(value)
    for (const [name, type] of Object.entries<FieldType | undefined>(types)) {
      const field = fields[name]
      const isValid = type === 'number' ? Number.isFinite(field) : typeof field === type
      if (!isValid) throw new TypeError(`"${name}" must be a ${type}`)
    }
    return value as Value
  }
}
