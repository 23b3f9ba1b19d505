// A kafka-go relay and its test, which test/e2e/chaos-runs/relays.ts describes. Usage: relay VARIANT
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"slices"
	"time"

	"github.com/segmentio/kafka-go"
)

var (
	address = os.Getenv("KAFKA_BOOTSTRAP_SERVERS")
	variant = os.Args[1]
	// The test and the application share a connection, as all writers do by default.
	writer  = &kafka.Writer{Addr: kafka.TCP(address), RequiredAcks: kafka.RequireAll, BatchSize: 1}
	handled = 0
)

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	app := member("billing", "orders")
	for id := 1; id <= 2; id++ {
		check(send(ctx, "orders", fmt.Sprintf(`{"id":%d}`, id)))
		for !relay(ctx, app) {
		}
	}
	check(send(ctx, "invoices", "end"))
	checker := member("checker", "invoices")
	var seen []string
	for !slices.Contains(seen, "end") {
		record, err := checker.ReadMessage(ctx)
		check(err)
		seen = append(seen, string(record.Value))
	}
	if !slices.Equal(seen, []string{"invoice 1", "invoice 2", "end"}) {
		log.Fatalf("unexpected invoices: %q", seen)
	}
}

// relay returns whether the application is done with an order.
func relay(ctx context.Context, app *kafka.Reader) bool {
	record, err := app.FetchMessage(ctx)
	check(err)
	var order struct{ ID int }
	if err := json.Unmarshal(record.Value, &order); err != nil {
		if variant == "fragile" {
			log.Fatal(err)
		}
		return false
	}
	if handled++; variant == "counting" {
		order.ID = handled
	}
	invoice := fmt.Sprintf("invoice %d", order.ID)
	if err := send(ctx, "invoices", invoice); err != nil && variant == "dead-letter" {
		check(send(ctx, "orders.dlq", invoice))
	} else if err != nil && variant != "swallowing" {
		check(send(ctx, "invoices", invoice))
	}
	return app.CommitMessages(ctx, record) == nil
}

func send(ctx context.Context, topic, value string) error {
	return writer.WriteMessages(ctx, kafka.Message{Topic: topic, Value: []byte(value)})
}

func member(group, topic string) *kafka.Reader {
	return kafka.NewReader(kafka.ReaderConfig{
		Brokers:           []string{address},
		GroupID:           group,
		Topic:             topic,
		HeartbeatInterval: 500 * time.Millisecond,
		JoinGroupBackoff:  100 * time.Millisecond,
	})
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
