// Lists the schema changes whose compatibility Apicurio 2.3.1 and Samsa judge differently, with the
// reasons. Samsa follows Confluent's rules.
export interface Difference {
  readonly type: string
  readonly changes: readonly string[]
  readonly acceptedBy: 'Samsa' | 'Apicurio'
  readonly why: string
}

const bothWays = (change: string) => [change, `${change}, undone`]

export const DIFFERENCES: readonly Difference[] = [
  {
    type: 'AVRO',
    changes: ['symbol added, undone', 'symbol replaced, with default, undone'],
    acceptedBy: 'Apicurio',
    why: 'an enum without a default loses a symbol; Apache Avro refuses that too',
  },
  {
    type: 'JSON',
    changes: ['null allowed'],
    acceptedBy: 'Samsa',
    why: 'a type becomes a list of types that holds it, so every old value still fits',
  },
  {
    type: 'PROTOBUF',
    changes: ['field added, undone', 'field removed and reserved', ...bothWays('number changed')],
    acceptedBy: 'Samsa',
    why: 'a field or its number is gone; a reader skips numbers that it does not know',
  },
  {
    type: 'PROTOBUF',
    changes: ['field removed and reserved, undone'],
    acceptedBy: 'Samsa',
    why: 'a reserved number is used again; the older schema writes nothing there',
  },
  {
    type: 'PROTOBUF',
    changes: [...bothWays('field renamed'), 'symbol added, undone'],
    acceptedBy: 'Samsa',
    why: 'a field is renamed or a symbol is gone; records hold numbers, not names',
  },
  {
    type: 'PROTOBUF',
    changes: bothWays('type changed within its encoding'),
    acceptedBy: 'Samsa',
    why: 'a type changes to one with the same encoding, such as int32 to int64',
  },
  {
    type: 'PROTOBUF',
    changes: bothWays('made repeated'),
    acceptedBy: 'Samsa',
    why: "a field without a label becomes repeated or back; Confluent's rules compare written labels only",
  },
  {
    type: 'PROTOBUF',
    changes: ['field moved into a oneof'],
    acceptedBy: 'Apicurio',
    why: 'a field joins a oneof, although old records can have both fields',
  },
  {
    type: 'PROTOBUF',
    changes: bothWays('package changed'),
    acceptedBy: 'Apicurio',
    why: 'the package changes, and with it the name of every message',
  },
]
