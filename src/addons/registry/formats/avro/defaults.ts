// Checks that the default value of each Avro field matches the field's type. As in Apache Avro
// 1.12, the default of a union may match any branch.
import { ComparisonTooLarge, WorkBudget } from '../comparison.ts'
import { describeJson, type Json, JsonNumber } from '../json.ts'
import { InvalidSchema } from '../errors.ts'
import type { AvroNamed, AvroType } from './schema.ts'

export function checkDefaults(types: readonly AvroNamed[]): void {
  const effort = new WorkBudget()
  for (const type of types) {
    for (const field of type.kind === 'record' ? type.fields.values() : []) {
      const subject = `The default value of ${type.name}.${field.name}`
      try {
        if (field.default === undefined || isDefaultOf(field.type, field.default, effort)) continue
      } catch (error) {
        if (!(error instanceof ComparisonTooLarge)) throw error
        throw new InvalidSchema(`${subject} is too complex: validating it ${error.message}.`)
      }
      throw new InvalidSchema(
        `${subject}, ${describeJson(field.default)}, does not match the field's type.`,
      )
    }
  }
}

function isDefaultOf(type: AvroType, value: Json | undefined, effort: WorkBudget): boolean {
  effort.spend(1)
  const fits = (part: AvroType, each: Json | undefined) =>
    effort.descend(() => isDefaultOf(part, each, effort))
  switch (type.kind) {
    case 'null':
      return value === null
    case 'boolean':
      return typeof value === 'boolean'
    case 'int':
    case 'long': {
      if (!(value instanceof JsonNumber) || !value.isWrittenAsInteger) return false
      const number = BigInt(value.text)
      return BigInt.asIntN(type.kind === 'int' ? 32 : 64, number) === number
    }
    case 'float':
    case 'double':
      if (typeof value === 'string') return /^(NaN|-?Infinity|-?\d+(\.\d+)?)$/.test(value)
      return value instanceof JsonNumber
    case 'string':
    case 'bytes':
    case 'fixed':
    case 'enum':
      return typeof value === 'string'
    case 'array':
      return Array.isArray(value) && value.every((each) => fits(type.items, each))
    case 'map':
      return value instanceof Map && [...value.values()].every((each) => fits(type.values, each))
    case 'union':
      return type.branches.some((branch) => fits(branch, value))
    case 'record':
      if (!(value instanceof Map)) return false
      for (const { name, type: part, default: fallback } of type.fields.values()) {
        if (!fits(part, value.has(name) ? value.get(name) : fallback)) return false
      }
      return true
  }
}
