# `samsa run -- go test` and `samsa start` read this file.
seed: seed
