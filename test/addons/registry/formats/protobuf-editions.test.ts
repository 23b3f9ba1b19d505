// Editions, string literals and Any. Expected bytes and descriptors are from protoc 35.1 and
// Google's Python library 7.37.
import { describe, expect, test } from 'vitest'
import { parseSchema } from '../../../../src/addons/registry/formats/format.ts'
import { jsonText, parseJson } from '../../../../src/addons/registry/formats/json.ts'
import { ProtobufDecoder } from '../../../../src/addons/registry/formats/protobuf/decoder.ts'
import { ProtobufEncoder } from '../../../../src/addons/registry/formats/protobuf/encoder.ts'
import { LOSSLESS } from '../../../../src/addons/registry/formats/representation.ts'
import type {
  MessageType,
  ProtoSchema,
} from '../../../../src/addons/registry/formats/protobuf/link.ts'

const parse = (text) => parseSchema({ type: 'PROTOBUF', text })

/** Converts the message A between JSON and hexadecimal. */
function codecOf(text: string) {
  const schema = parse(text).model as ProtoSchema
  const type = schema.find('A') as MessageType
  return {
    encode: (json) => new ProtobufEncoder(schema).encode(type, parseJson(json)).toString('hex'),
    decode: (hex, options = {}) =>
      jsonText(
        new ProtobufDecoder(schema, LOSSLESS, options).decode(type, Buffer.from(hex, 'hex')),
      ),
  }
}

describe('features of edition 2023', () => {
  const DELIMITED = `edition = "2023"; option features.message_encoding = DELIMITED;
    message A { map<string, B> m = 1; B b = 2; } message B { int32 n = 1; B b = 2; }`
  const DESCRIPTOR =
    'CgdhLnByb3RvImgKAUESFwoBbRgBIAMoCzIJLkEuTUVudHJ5UgFtEhAKAWIYAiABKAsyAi5CUgFiGjgKBk1FbnRyeRIQCgNrZXkYASABKAlSA2tleRIYCgV2YWx1ZRgCIAEoCzICLkJSBXZhbHVlOgI4ASIjCgFCEgwKAW4YASABKAVSAW4SEAoBYhgCIAEoCzICLkJSAWJCBZIDAigCYghlZGl0aW9uc3DoBw=='

  test.each([
    ['text', DELIMITED],
    ['descriptor', DESCRIPTOR],
  ])('DELIMITED does not apply to map entries and map values (%s)', (_, schema) => {
    const { encode, decode } = codecOf(schema)
    const json = '{"m":{"k":{"n":5,"b":{}}},"b":{"n":1}}'
    expect(encode(json)).toBe('0a090a016b12040805131413080114')
    expect(decode('0a090a016b12040805131413080114')).toBe(json)
  })

  test('a map value that an earlier release wrote as a group is still read', () => {
    expect(codecOf(DELIMITED).decode('0a070a016b13080514')).toBe('{"m":{"k":{"n":5}}}')
  })

  test('may be given as one aggregate option', () => {
    const { encode } = codecOf(`edition = "2023";
      option features = { message_encoding: DELIMITED repeated_field_encoding: EXPANDED field_presence: IMPLICIT };
      message A { A a = 1; repeated int32 r = 2; int32 n = 3; }`)
    expect(encode('{"a":{},"r":[1,2],"n":0}')).toBe('0b0c10011002')
  })

  test('LEGACY_REQUIRED makes a field required', () => {
    const { encode } = codecOf(
      'edition = "2023"; message A { int32 n = 1 [features.field_presence = LEGACY_REQUIRED]; }',
    )
    expect(() => encode('{}')).toThrow('A lacks the required field n')
  })
})

describe('edition 2024', () => {
  const TEXT = `edition = "2024"; import option "o.proto";
    local message A { export enum E { E_ZERO = 0; } } export message B {} local enum F { F_ZERO = 0; }`
  const DESCRIPTOR =
    'CgdhLnByb3RvIhgKAUEiEQoBRRIKCgZFX1pFUk8QADACWAEiBQoBQlgCKhEKAUYSCgoGRl9aRVJPEAAwAUIDkgMAYghlZGl0aW9uc3DpB3oHby5wcm90bw=='

  test('keeps visibility and option imports in the text and in the descriptor', () => {
    const { canonical } = parse(TEXT)
    for (const part of [
      'import option "o.proto";',
      'local message A',
      'export enum E',
      'export message B',
      'local enum F',
    ]) {
      expect(canonical).toContain(part)
    }
    for (const same of [canonical, DESCRIPTOR, parse(TEXT).formatted('serialized')]) {
      expect(parse(same).canonical).toBe(canonical)
    }
  })

  test('keeps its new features in the descriptor', () => {
    const schema = parse(`edition = "2024"; option features.enforce_naming_style = STYLE_LEGACY;
      option features.default_symbol_visibility = LOCAL_ALL; option features.field_presence = IMPLICIT; message A {}`)
    expect(parse(schema.formatted('serialized')).normalized()).toBe(schema.normalized())
  })

  test('still allows "local" as the name of a type', () => {
    const { encode } = codecOf(
      'edition = "2024"; message local {} message A { local message = 1; }',
    )
    expect(encode('{"message":{}}')).toBe('0a00')
  })

  test.each(['local message A {}', 'import option "o.proto";'])('is required for %s', (text) => {
    expect(() => parse(`edition = "2023"; ${text}`)).toThrow('requires edition 2024')
  })
})

describe('a string literal', () => {
  const schema = parse(String.raw`syntax = "proto2"; message A {
    optional bytes a = 1 [default = "\377\x80\\é\u00e9"];
    optional string b = 2 [default = "\303" "\251\U0001F600\ud83d\ude00"]; }`)

  test('keeps an octal or hexadecimal escape as one byte', () => {
    expect(schema.canonical).toContain(String.raw`[default = "\377\200\\éé"]`)
    expect(parse(schema.canonical).canonical).toBe(schema.canonical)
  })

  test('has the same default value in the descriptor as with protoc', () => {
    const descriptor = Buffer.from(schema.formatted('serialized'), 'base64')
    for (const value of [String.raw`\377\200\\\303\251\303\251`, 'é😀😀']) {
      const field = Buffer.from([0x3a, Buffer.byteLength(value), ...Buffer.from(value)])
      expect(descriptor.includes(field), value).toBe(true)
    }
    expect(parse(descriptor.toString('base64')).canonical).toContain(
      String.raw`"\377\200\\\303\251\303\251"`,
    )
  })

  test('is converted to bytes in a custom option', () => {
    const custom = parse(String.raw`syntax = "proto2"; import "google/protobuf/descriptor.proto";
      extend google.protobuf.FileOptions { optional bytes b = 1000; optional string s = 1001; }
      option (b) = "\377é"; option (s) = "\303\251";`)
    const serialized = custom.formatted('serialized')
    expect(Buffer.from(serialized, 'base64').toString('hex')).toContain('c23e03ffc3a9ca3e02c3a9')
    expect(parse(serialized).canonical).toContain(String.raw`option (b) = "\377\303\251";`)
  })
})

describe('Any', () => {
  const { encode, decode } = codecOf(
    'syntax = "proto3"; import "google/protobuf/any.proto"; message A { google.protobuf.Any a = 1; }',
  )
  const DURATION = '0a200a1a742f676f6f676c652e70726f746f6275662e4475726174696f6e12020801'

  test.each([
    ['{"a":{"@type":"t/google.protobuf.Duration","value":"1s"}}', DURATION],
    [
      '{"a":{"@type":"t/google.protobuf.StringValue","value":"abcd"}}',
      '0a270a1d742f676f6f676c652e70726f746f6275662e537472696e6756616c756512060a0461626364',
    ],
    ['{"a":{}}', '0a00'],
  ])('converts %s without an import of the type', (json, hex) => {
    expect(encode(json)).toBe(hex)
    expect(decode(hex)).toBe(json)
  })

  test('passes a serialized message of an unknown type through', () => {
    const json = '{"a":{"@type":"t/X","value":"CAE="}}'
    expect(encode(json)).toBe('0a090a03742f5812020801')
    expect(decode('0a090a03742f5812020801')).toBe(json)
  })

  test('accepts what earlier releases printed, and reads what they wrote', () => {
    expect(encode('{"a":{"@type":"t/google.protobuf.Duration","value":"CAE="}}')).toBe(DURATION)
    expect(encode('{"a":{"@type":"","value":""}}')).toBe('0a00')
    // "1s" was decoded as base64, which gives the byte d6.
    const damaged = DURATION.replace('0a20', '0a1f').replace(/020801$/, '01d6')
    expect(decode(damaged)).toBe('{"a":{"@type":"t/google.protobuf.Duration","value":"1g=="}}')
  })

  test.each(['"value":"1s"', '"value":"abcd"', '"value":"CAE"', '"value":5', '"name":"x"'])(
    'rejects %s for an unknown type',
    (member) => {
      expect(() => encode(`{"a":{"@type":"t/X",${member}}}`)).toThrow(
        'A.a has the type "X", which the schema does not define or import',
      )
    },
  )

  test('rejects a wrong value of a well-known type', () => {
    expect(() => encode('{"a":{"@type":"t/google.protobuf.Duration","value":"soon"}}')).toThrow(
      'A.a.value must be a duration in seconds such as "1.5s", but is "soon".',
    )
  })
})

test('the standard JSON mapping has JSON names and 64-bit integers as strings', () => {
  const { decode } = codecOf(`syntax = "proto3"; import "google/protobuf/wrappers.proto";
    message A { string first_name = 1; int64 n = 2; repeated fixed64 all_ids = 3; map<int64, uint64> by_id = 4;
      google.protobuf.Int64Value big = 5; int32 small = 6 [json_name = "s"]; }`)
  expect(
    decode('0a017410051a0801000000000000002204080210032a0208043006', { isStandard: true }),
  ).toBe('{"firstName":"t","n":"5","allIds":["1"],"byId":{"2":"3"},"big":"4","s":6}')
})
