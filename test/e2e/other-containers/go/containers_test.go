// A test that uses Testcontainers for Go with Kafka and other containers in one network.
package suite

import (
	"io"
	"testing"

	"github.com/IBM/sarama"
	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/exec"
	"github.com/testcontainers/testcontainers-go/modules/kafka"
	"github.com/testcontainers/testcontainers-go/network"
	"github.com/testcontainers/testcontainers-go/wait"
)

func TestKafkaBesideRedis(t *testing.T) {
	ctx := t.Context()
	shared, err := network.New(ctx)
	check(t, err)
	broker, err := kafka.Run(ctx, "confluentinc/confluent-local:7.5.0", network.WithNetwork([]string{"kafka"}, shared))
	check(t, err)
	redis, err := testcontainers.Run(ctx, "redis:7",
		testcontainers.WithExposedPorts("6379/tcp"),
		testcontainers.WithMounts(testcontainers.VolumeMount("redis-data", "/data")),
		testcontainers.WithWaitStrategy(wait.ForListeningPort("6379/tcp")))
	check(t, err)
	kcat, err := testcontainers.Run(ctx, "edenhill/kcat:1.7.1",
		testcontainers.WithEntrypoint("sleep", "900"), network.WithNetwork(nil, shared))
	check(t, err)

	brokers, err := broker.Brokers(ctx)
	check(t, err)
	producer, err := sarama.NewSyncProducer(brokers, nil)
	check(t, err)
	defer producer.Close()
	_, _, err = producer.SendMessage(&sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder("hello")})
	check(t, err)
	expectOutput(t, kcat, "kcat -b kafka:9092 -t orders -m 60 -C -e -q", "hello\n")
	expectOutput(t, redis, "redis-cli ping", "PONG\n")
}

func expectOutput(t *testing.T, container testcontainers.Container, script, expected string) {
	t.Helper()
	exitCode, reader, err := container.Exec(t.Context(), []string{"sh", "-c", script}, exec.Multiplexed())
	check(t, err)
	output, err := io.ReadAll(reader)
	check(t, err)
	if exitCode != 0 || string(output) != expected {
		t.Fatalf("%s exited with %d: %q", script, exitCode, output)
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
