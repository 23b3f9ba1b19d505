"""Writes a data directory with schemas and records, using the schema registry of a release.

    python3 test/release/write-schemas.py RELEASE/bin/samsa test/release/COMMIT/schemas PORT

Needs grpcio-tools, and uses PORT to PORT + 2. DIRECTORY.json lists the requests and what the release responded.
"""
import base64, json, os, subprocess, sys, tempfile, time, urllib.request

from google.protobuf import descriptor_pb2

samsa, directory, port = sys.argv[1], sys.argv[2], int(sys.argv[3])


def call(method, path, body=None, offset=1, media='application/json'):
    data = None if body is None else json.dumps(body).encode()
    url = f'http://localhost:{port + offset}{path}'
    with urllib.request.urlopen(urllib.request.Request(url, data, {'content-type': media}, method=method)) as response:
        return json.load(response)


def descriptor(text):
    """The form in which Confluent's Python client sends a Protobuf schema."""
    with tempfile.TemporaryDirectory() as folder:
        with open(f'{folder}/a.proto', 'w') as file:
            file.write(text)
        subprocess.run([sys.executable, '-m', 'grpc_tools.protoc', '-I.', '-oa.desc', 'a.proto'], cwd=folder, check=True)
        with open(f'{folder}/a.desc', 'rb') as file:
            return base64.b64encode(descriptor_pb2.FileDescriptorSet.FromString(file.read()).file[0].SerializeToString()).decode()


avro = lambda schema, **more: {'schema': json.dumps(schema), **more}
proto = lambda text, **more: {'schemaType': 'PROTOBUF', 'schema': text, **more}
json_schema = lambda schema, **more: {'schemaType': 'JSON', 'schema': json.dumps(schema), **more}
refers = lambda name, subject: [{'name': name, 'subject': subject, 'version': 1}]
record = lambda name, *fields: {'type': 'record', 'name': name, 'fields': list(fields)}
ORDER = [{'name': 'id', 'type': 'long'}, {'name': 'item', 'type': 'Item'}]
DRAFT_7 = 'http://json-schema.org/draft-07/schema#'
ESCAPES = r'''syntax = "proto2"; message A { optional bytes a = 1 [default = "\377\x80\\377"];
  optional string b = 2 [default = "\303\251"]; optional bytes c = 3 [default = "é"]; }'''

SCHEMAS = [
    ('item', '', avro(record('Item', {'name': 'name', 'type': 'string'}))),
    ('orders-value', '', avro(record('Order', *ORDER), references=refers('Item', 'item'))),
    ('orders-value', '', avro(record('Order', *ORDER, {'name': 'note', 'type': 'string', 'default': ''}), references=refers('Item', 'item'))),
    ('blobs-value', '', avro('bytes')),
    (':.eu:counts-value', '', avro('long', metadata={'properties': {'owner': 'billing'}})),
    ('money.proto', '', proto('syntax = "proto3"; message Money { int64 cents = 1; }')),
    ('payments-value', '', proto('syntax = "proto3"; import "money.proto"; message Payment { string first_name = 1; Money sum = 2; }', references=refers('money.proto', 'money.proto'))),
    ('maps-value', '', proto('edition = "2023"; option features.message_encoding = DELIMITED; message A { map<string, B> m = 1; } message B { int32 n = 1; }')),
    ('escapes', '', proto(ESCAPES)),
    ('escapes-normalized', '?normalize=true', proto(ESCAPES)),
    ('escapes-descriptor', '', proto(descriptor(ESCAPES))),
    ('visibility-descriptor', '', proto(descriptor('edition = "2024"; local message A { export enum E { E_ZERO = 0; } }'))),
    ('keywords', '', proto('edition = "2024"; message local {} message A { local message = 1; local enum = 2; }')),
    ('address.json', '', json_schema({'type': 'object', 'required': ['city']})),
    ('people-value', '', json_schema({'properties': {'home': {'$ref': 'address.json'}}}, references=refers('address.json', 'address.json'))),
    ('patterns', '', json_schema({'anyOf': [{'pattern': each} for each in [r'^\p{Script=Latin}+$', r'(?i)\Aabc\z', r'\p{InGreek}', r'\y{']]})),
    ('id-beside-ref', '', json_schema({'$schema': DRAFT_7, 'properties': {'a': {'$id': 'a.json', '$ref': '#/definitions/b', 'definitions': {'b': {'type': 'string'}}}}})),
    ('id-in-defs', '', json_schema({'$schema': DRAFT_7, 'items': {'$ref': 'b.json'}, '$defs': {'b': {'$id': 'b.json', 'type': 'string'}}})),
    ('retired', '', avro('int')),
]
RECORDS = [
    ('orders', 'avro', {'id': 1, 'item': {'name': 'tea'}, 'note': 'hot'}),
    ('blobs', 'avro', 'hello'),
    ('payments', 'protobuf', {'first_name': 't', 'sum': {'cents': 5}}),
    ('maps', 'protobuf', {'m': {'k': {'n': 5}}}),
    ('people', 'jsonschema', {'home': {'city': 'Oslo'}}),
]

os.makedirs(directory)
options = ['--port', port, '--schema-registry-port', port + 1, '--rest-port', port + 2, '--data-dir', f'{directory}/node1']
broker = subprocess.Popen(['node', samsa, 'start', '--set', 'offsets.topic.num.partitions=1', *map(str, options)])
try:
    for attempt in range(100):
        try:
            call('GET', '/subjects')
            break
        except OSError:
            time.sleep(0.3)
    registered = []
    for subject, query, request in SCHEMAS:
        response = call('POST', f'/subjects/{subject}/versions{query}', request)
        registered.append({'subject': subject, 'query': query, 'request': request, 'id': response['id'], 'version': response['version']})
    call('PUT', '/config', {'compatibility': 'FULL'})
    call('PUT', '/config/orders-value', {'compatibility': 'BACKWARD_TRANSITIVE'})
    call('PUT', '/config/purchases-value', {'alias': 'orders-value'})
    call('PUT', '/mode/item', {'mode': 'READONLY'})
    call('DELETE', '/subjects/retired')
    for topic, form, value in RECORDS:
        body = {'value_schema_id': call('GET', f'/subjects/{topic}-value/versions/latest')['id'], 'records': [{'value': value}]}
        assert call('POST', f'/topics/{topic}', body, 2, f'application/vnd.kafka.{form}.v2+json')['offsets'][0]['offset'] == 0
    paths = ['/subjects', '/subjects?deleted=true', '/schemas?deleted=true&subjectPrefix=:*:', '/contexts', '/config', '/config/orders-value', '/mode/item', '/subjects/purchases-value/versions', '/subjects/item/versions/1/referencedby']
    contents = {
        'writtenAt': int(time.time() * 1000),
        'registered': registered,
        'responses': {path: call('GET', path) for path in paths},
        'records': {topic: value for topic, _, value in RECORDS},
    }
finally:
    broker.terminate()
    broker.wait()
with open(f'{directory}.json', 'w') as file:
    json.dump(contents, file, indent=1)
