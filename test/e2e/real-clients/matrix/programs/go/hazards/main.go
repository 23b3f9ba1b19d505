// Command hazards is a correct kafka-go application for test/e2e/chaos-runs. It writes two records to each of
// the two partitions of `orders`, and fails unless it reads all of them without a client error.
//
//	hazards conn | group | group-with-id
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"
)

const (
	topic      = "orders"
	partitions = 2
	records    = 2
)

var broker = os.Getenv("KAFKA_BOOTSTRAP_SERVERS")

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	conns := make([]*kafka.Conn, partitions)
	for partition := range conns {
		conn, err := kafka.DialLeader(ctx, "tcp", broker, topic, partition)
		check(err)
		for i := range records {
			_, err = conn.WriteMessages(kafka.Message{Value: fmt.Appendf(nil, "%d-%d", partition, i)})
			check(err)
		}
		conns[partition] = conn
	}
	switch os.Args[1] {
	case "conn":
		readConns(conns)
	case "group":
		readGroup(ctx, nil, failOnReadError)
	default:
		// Samsa cannot recognize kafka-go by this client ID, so the Reader may have to reconnect.
		readGroup(ctx, &kafka.Dialer{ClientID: "shop"}, nil)
	}
}

// readConns reads the partitions in turn, each on its own connection.
func readConns(conns []*kafka.Conn) {
	for i := range records {
		for partition, conn := range conns {
			check(conn.SetReadDeadline(time.Now().Add(10 * time.Second)))
			message, err := conn.ReadMessage(1e6)
			check(err)
			if expected := fmt.Sprintf("%d-%d", partition, i); string(message.Value) != expected {
				log.Fatalf("expected %s, got %s", expected, message.Value)
			}
		}
	}
}

// readGroup reads until it has committed every record. It survives a rejected commit.
func readGroup(ctx context.Context, dialer *kafka.Dialer, onError kafka.Logger) {
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers:           []string{broker},
		GroupID:           "billing",
		Topic:             topic,
		Dialer:            dialer,
		HeartbeatInterval: 200 * time.Millisecond,
		JoinGroupBackoff:  100 * time.Millisecond,
		ErrorLogger:       onError,
	})
	for committed := map[string]bool{}; len(committed) < partitions*records; {
		message, err := reader.FetchMessage(ctx)
		check(err)
		if reader.CommitMessages(ctx, message) == nil {
			committed[string(message.Value)] = true
		}
	}
	check(reader.Close())
}

var failOnReadError = kafka.LoggerFunc(func(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); strings.Contains(text, "unknown error reading") {
		log.Fatal(text)
	}
})

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
