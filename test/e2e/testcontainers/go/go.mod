module example/suite

go 1.27

require (
	github.com/IBM/sarama v1.63.0
	github.com/testcontainers/testcontainers-go v0.45.0
	github.com/testcontainers/testcontainers-go/modules/kafka v0.45.0
	github.com/testcontainers/testcontainers-go/modules/redpanda v0.42.0
)
