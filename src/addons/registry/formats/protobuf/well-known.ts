// The well-known files that a schema may import without a reference, as in Confluent's registry.
// Only field names, numbers and types are included, because encoding depends on nothing else.
import { ownValue } from '../../../../../base/own-value.ts'
import { parseProto, type ProtoFile } from './syntax.ts'

const parsedFiles = new Map<string, ProtoFile>()

export function wellKnownFile(path: string): ProtoFile | undefined {
  const name = /^(.*)\.proto$/.exec(path)?.[1] ?? ''
  const body = ownValue(FILES, name)
  if (body === undefined) return undefined
  if (!parsedFiles.has(name)) {
    const syntax = name.endsWith('/descriptor') ? 'proto2' : 'proto3'
    const scope = name.split('/').slice(0, -1).join('.')
    parsedFiles.set(name, parseProto(`syntax = "${syntax}"; package ${scope}; ${body}`))
  }
  return parsedFiles.get(name)
}

/** The import paths of the well-known types that a record can contain. */
export function wellKnownTypePaths(): string[] {
  return Object.keys(FILES)
    .filter((name) => !/\/(descriptor|meta)$/.test(name))
    .map((name) => `${name}.proto`)
}

/** Returns the source of an enum whose values are numbered from 0. */
function enumSource(name: string, symbols: string): string {
  const values = symbols.split(/\s+/).map((symbol, number) => symbol + '=' + number + ';')
  return ['enum', name, '{', ...values, '}'].join(' ')
}

const KIND = enumSource(
  'Kind',
  `TYPE_UNKNOWN TYPE_DOUBLE TYPE_FLOAT TYPE_INT64 TYPE_UINT64 TYPE_INT32
  TYPE_FIXED64 TYPE_FIXED32 TYPE_BOOL TYPE_STRING TYPE_GROUP TYPE_MESSAGE TYPE_BYTES TYPE_UINT32
  TYPE_ENUM TYPE_SFIXED32 TYPE_SFIXED64 TYPE_SINT32 TYPE_SINT64`,
)

const FILES: Readonly<Record<string, string>> = {
  'google/protobuf/any': 'message Any { string type_url=1; bytes value=2; }',
  'google/protobuf/duration': 'message Duration { int64 seconds=1; int32 nanos=2; }',
  'google/protobuf/empty': 'message Empty {}',
  'google/protobuf/field_mask': 'message FieldMask { repeated string paths=1; }',
  'google/protobuf/source_context': 'message SourceContext { string file_name=1; }',
  'google/protobuf/timestamp': 'message Timestamp { int64 seconds=1; int32 nanos=2; }',
  'google/protobuf/struct': `
    message Struct { map<string, Value> fields=1; }
    message Value { oneof kind { NullValue null_value=1; double number_value=2;
      string string_value=3; bool bool_value=4; Struct struct_value=5; ListValue list_value=6; } }
    message ListValue { repeated Value values=1; }
    enum NullValue { NULL_VALUE=0; }`,
  'google/protobuf/wrappers': 'Double Float Int64 UInt64 Int32 UInt32 Bool String Bytes'
    .split(' ')
    .map((name) => `message ${name}Value { ${name.toLowerCase()} value=1; }`)
    .join(' '),
  'google/protobuf/type': `
    import "google/protobuf/any.proto"; import "google/protobuf/source_context.proto";
    message Type { string name=1; repeated Field fields=2; repeated string oneofs=3;
      repeated Option options=4; SourceContext source_context=5; Syntax syntax=6;
      string edition=7; }
    message Field { Kind kind=1; Cardinality cardinality=2; int32 number=3; string name=4;
      string type_url=6; int32 oneof_index=7; bool packed=8; repeated Option options=9;
      string json_name=10; string default_value=11;
      ${KIND}
      enum Cardinality { CARDINALITY_UNKNOWN=0; CARDINALITY_OPTIONAL=1; CARDINALITY_REQUIRED=2;
        CARDINALITY_REPEATED=3; } }
    message Enum { string name=1; repeated EnumValue enumvalue=2; repeated Option options=3;
      SourceContext source_context=4; Syntax syntax=5; string edition=6; }
    message EnumValue { string name=1; int32 number=2; repeated Option options=3; }
    message Option { string name=1; Any value=2; }
    enum Syntax { SYNTAX_PROTO2=0; SYNTAX_PROTO3=1; SYNTAX_EDITIONS=2; }`,
  'google/protobuf/api': `
    import "google/protobuf/type.proto";
    message Api { string name=1; repeated Method methods=2; repeated Option options=3;
      string version=4; SourceContext source_context=5; repeated Mixin mixins=6; Syntax syntax=7; }
    message Method { string name=1; string request_type_url=2; bool request_streaming=3;
      string response_type_url=4; bool response_streaming=5; repeated Option options=6;
      Syntax syntax=7; }
    message Mixin { string name=1; string root=2; }`,
  'google/type/calendar_period': enumSource(
    'CalendarPeriod',
    'CALENDAR_PERIOD_UNSPECIFIED DAY WEEK FORTNIGHT MONTH QUARTER HALF YEAR',
  ),
  'google/type/color': `
    import "google/protobuf/wrappers.proto";
    message Color { float red=1; float green=2; float blue=3; protobuf.FloatValue alpha=4; }`,
  'google/type/date': 'message Date { int32 year=1; int32 month=2; int32 day=3; }',
  'google/type/datetime': `
    import "google/protobuf/duration.proto";
    message DateTime { int32 year=1; int32 month=2; int32 day=3; int32 hours=4; int32 minutes=5;
      int32 seconds=6; int32 nanos=7;
      oneof time_offset { protobuf.Duration utc_offset=8; TimeZone time_zone=9; } }
    message TimeZone { string id=1; string version=2; }`,
  'google/type/dayofweek': enumSource(
    'DayOfWeek',
    `DAY_OF_WEEK_UNSPECIFIED MONDAY TUESDAY
    WEDNESDAY THURSDAY FRIDAY SATURDAY SUNDAY`,
  ),
  'google/type/decimal': 'message Decimal { string value=1; }',
  'google/type/expr': `
    message Expr { string expression=1; string title=2; string description=3; string location=4; }`,
  'google/type/fraction': 'message Fraction { int64 numerator=1; int64 denominator=2; }',
  'google/type/interval': `
    import "google/protobuf/timestamp.proto";
    message Interval { protobuf.Timestamp start_time=1; protobuf.Timestamp end_time=2; }`,
  'google/type/latlng': 'message LatLng { double latitude=1; double longitude=2; }',
  'google/type/money': 'message Money { string currency_code=1; int64 units=2; int32 nanos=3; }',
  'google/type/month': enumSource(
    'Month',
    `MONTH_UNSPECIFIED JANUARY FEBRUARY MARCH APRIL MAY
    JUNE JULY AUGUST SEPTEMBER OCTOBER NOVEMBER DECEMBER`,
  ),
  'google/type/phone_number': `
    message PhoneNumber { oneof kind { string e164_number=1; ShortCode short_code=2; }
      string extension=3; message ShortCode { string region_code=1; string number=2; } }`,
  'google/type/postal_address': `
    message PostalAddress { int32 revision=1; string region_code=2; string language_code=3;
      string postal_code=4; string sorting_code=5; string administrative_area=6; string locality=7;
      string sublocality=8; repeated string address_lines=9; repeated string recipients=10;
      string organization=11; }`,
  'google/type/quaternion':
    'message Quaternion { double x=1; double y=2; double z=3; double w=4; }',
  'google/type/timeofday': `
    message TimeOfDay { int32 hours=1; int32 minutes=2; int32 seconds=3; int32 nanos=4; }`,
  'confluent/type/decimal': 'message Decimal { bytes value=1; uint32 precision=2; int32 scale=3; }',
  'confluent/type/variant': 'message Variant { bytes metadata=1; bytes value=2; }',
  'confluent/meta': `
    import "google/protobuf/descriptor.proto";
    message Meta { string doc=1; map<string, string> params=2; repeated string tags=3;
      repeated Rule rules=4; }
    message Rule { string name=1; string doc=2; string expr=3; string sql=4; }
    extend google.protobuf.FileOptions { Meta file_meta=1088; }
    extend google.protobuf.MessageOptions { Meta message_meta=1088; }
    extend google.protobuf.FieldOptions { Meta field_meta=1088; }
    extend google.protobuf.EnumOptions { Meta enum_meta=1088; }
    extend google.protobuf.EnumValueOptions { Meta enum_value_meta=1088; }`,
  'google/protobuf/descriptor': `
    message FileDescriptorSet { repeated FileDescriptorProto file=1; }
    enum Edition { EDITION_UNKNOWN=0; EDITION_LEGACY=900; EDITION_PROTO2=998; EDITION_PROTO3=999;
      EDITION_2023=1000; EDITION_2024=1001; EDITION_2026=1002; EDITION_MAX=2147483647; }
    enum SymbolVisibility { VISIBILITY_UNSET=0; VISIBILITY_LOCAL=1; VISIBILITY_EXPORT=2; }
    message FileDescriptorProto { string name=1; string package=2; repeated string dependency=3;
      repeated int32 public_dependency=10; repeated int32 weak_dependency=11;
      repeated string option_dependency=15; repeated DescriptorProto message_type=4;
      repeated EnumDescriptorProto enum_type=5; repeated ServiceDescriptorProto service=6;
      repeated FieldDescriptorProto extension=7; FileOptions options=8; string syntax=12;
      Edition edition=14; }
    message DescriptorProto { string name=1; repeated FieldDescriptorProto field=2;
      repeated FieldDescriptorProto extension=6; repeated DescriptorProto nested_type=3;
      repeated EnumDescriptorProto enum_type=4; repeated ExtensionRange extension_range=5;
      repeated OneofDescriptorProto oneof_decl=8; MessageOptions options=7;
      repeated ReservedRange reserved_range=9; repeated string reserved_name=10;
      SymbolVisibility visibility=11; message
      ExtensionRange { int32 start=1; int32 end=2; } message ReservedRange { int32 start=1;
      int32 end=2; } }
    message FieldDescriptorProto { string name=1; int32 number=3; Label label=4; Type type=5;
      string type_name=6; string extendee=2; string default_value=7; int32 oneof_index=9;
      string json_name=10; FieldOptions options=8; bool proto3_optional=17; enum Type {
      TYPE_DOUBLE=1; TYPE_FLOAT=2; TYPE_INT64=3; TYPE_UINT64=4; TYPE_INT32=5; TYPE_FIXED64=6;
      TYPE_FIXED32=7; TYPE_BOOL=8; TYPE_STRING=9; TYPE_GROUP=10; TYPE_MESSAGE=11; TYPE_BYTES=12;
      TYPE_UINT32=13; TYPE_ENUM=14; TYPE_SFIXED32=15; TYPE_SFIXED64=16; TYPE_SINT32=17;
      TYPE_SINT64=18; } enum Label { LABEL_OPTIONAL=1; LABEL_REPEATED=3; LABEL_REQUIRED=2; } }
    message OneofDescriptorProto { string name=1; OneofOptions options=2; }
    message ExtensionRangeOptions {}
    message EnumDescriptorProto { string name=1; repeated EnumValueDescriptorProto value=2;
      EnumOptions options=3; repeated EnumReservedRange reserved_range=4;
      SymbolVisibility visibility=6;
      repeated string reserved_name=5; message EnumReservedRange { int32 start=1; int32 end=2; } }
    message EnumValueDescriptorProto { string name=1; int32 number=2; EnumValueOptions options=3;
      }
    message ServiceDescriptorProto { string name=1; repeated MethodDescriptorProto method=2;
      ServiceOptions options=3; }
    message MethodDescriptorProto { string name=1; string input_type=2; string output_type=3;
      MethodOptions options=4; bool client_streaming=5; bool server_streaming=6; }
    message FileOptions { string java_package=1; string java_outer_classname=8;
      bool java_multiple_files=10; bool java_generate_equals_and_hash=20;
      bool java_string_check_utf8=27; OptimizeMode optimize_for=9; string go_package=11;
      bool cc_generic_services=16; bool java_generic_services=17; bool py_generic_services=18;
      bool deprecated=23; bool cc_enable_arenas=31; string objc_class_prefix=36;
      string csharp_namespace=37; string swift_prefix=39; string php_class_prefix=40;
      string php_namespace=41; string php_metadata_namespace=44; string ruby_package=45;
      FeatureSet features=50; enum OptimizeMode { SPEED=1; CODE_SIZE=2; LITE_RUNTIME=3; } }
    message MessageOptions { bool message_set_wire_format=1;
      bool no_standard_descriptor_accessor=2; bool deprecated=3; bool map_entry=7;
      bool deprecated_legacy_json_field_conflicts=11; FeatureSet features=12; }
    message FieldOptions { CType ctype=1; bool packed=2; JSType jstype=6; bool lazy=5;
      bool unverified_lazy=15; bool deprecated=3; bool weak=10; bool debug_redact=16;
      OptionRetention retention=17; repeated OptionTargetType targets=19; FeatureSet features=21;
      enum CType { STRING=0; CORD=1; STRING_PIECE=2; } enum JSType { JS_NORMAL=0; JS_STRING=1;
      JS_NUMBER=2; } enum OptionRetention { RETENTION_UNKNOWN=0; RETENTION_RUNTIME=1;
      RETENTION_SOURCE=2; } enum OptionTargetType { TARGET_TYPE_UNKNOWN=0; TARGET_TYPE_FILE=1;
      TARGET_TYPE_EXTENSION_RANGE=2; TARGET_TYPE_MESSAGE=3; TARGET_TYPE_FIELD=4;
      TARGET_TYPE_ONEOF=5; TARGET_TYPE_ENUM=6; TARGET_TYPE_ENUM_ENTRY=7; TARGET_TYPE_SERVICE=8;
      TARGET_TYPE_METHOD=9; } }
    message OneofOptions { FeatureSet features=1; }
    message EnumOptions { bool allow_alias=2; bool deprecated=3;
      bool deprecated_legacy_json_field_conflicts=6; FeatureSet features=7; }
    message EnumValueOptions { bool deprecated=1; FeatureSet features=2; bool debug_redact=3; }
    message ServiceOptions { FeatureSet features=34; bool deprecated=33; }
    message MethodOptions { bool deprecated=33; IdempotencyLevel idempotency_level=34;
      FeatureSet features=35; enum IdempotencyLevel { IDEMPOTENCY_UNKNOWN=0; NO_SIDE_EFFECTS=1;
      IDEMPOTENT=2; } }
    message FeatureSet { FieldPresence field_presence=1; EnumType enum_type=2;
      RepeatedFieldEncoding repeated_field_encoding=3; Utf8Validation utf8_validation=4;
      MessageEncoding message_encoding=5; JsonFormat json_format=6;
      EnforceNamingStyle enforce_naming_style=7;
      VisibilityFeature.DefaultSymbolVisibility default_symbol_visibility=8;
      enum EnforceNamingStyle { ENFORCE_NAMING_STYLE_UNKNOWN=0; STYLE2024=1; STYLE_LEGACY=2;
      STYLE2026=3; } message VisibilityFeature { enum DefaultSymbolVisibility {
      DEFAULT_SYMBOL_VISIBILITY_UNKNOWN=0; EXPORT_ALL=1; EXPORT_TOP_LEVEL=2; LOCAL_ALL=3;
      STRICT=4; } } enum FieldPresence {
      FIELD_PRESENCE_UNKNOWN=0; EXPLICIT=1; IMPLICIT=2; LEGACY_REQUIRED=3; } enum EnumType {
      ENUM_TYPE_UNKNOWN=0; OPEN=1; CLOSED=2; } enum RepeatedFieldEncoding {
      REPEATED_FIELD_ENCODING_UNKNOWN=0; PACKED=1; EXPANDED=2; } enum Utf8Validation {
      UTF8_VALIDATION_UNKNOWN=0; VERIFY=2; NONE=3; } enum MessageEncoding {
      MESSAGE_ENCODING_UNKNOWN=0; LENGTH_PREFIXED=1; DELIMITED=2; } enum JsonFormat {
      JSON_FORMAT_UNKNOWN=0; ALLOW=1; LEGACY_BEST_EFFORT=2; } }`,
}
