port: 0
schema-registry-port: 0
no-console: true
seed: seed
like: 3.8
set:
  auto.create.topics.enable: false
