// Package shop writes an invoice for each paid order.
package shop

import (
	"context"
	"encoding/json"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

type order struct {
	ID    int  `json:"id"`
	Total int  `json:"total"`
	Paid  bool `json:"paid"`
}

type invoice struct {
	Order int `json:"order"`
	Total int `json:"total"`
}

// Bill runs until ctx is cancelled.
func Bill(ctx context.Context, servers string) error {
	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(servers, ",")...),
		kgo.ConsumerGroup("billing"),
		kgo.ConsumeTopics("orders"),
		kgo.DisableAutoCommit(),
	)
	if err != nil {
		return err
	}
	defer client.Close()
	// Kafka can deliver an order twice. A real service keeps these IDs in its database.
	billed := map[int]bool{}
	for {
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil {
			return nil
		}
		for _, record := range fetches.Records() {
			var paid order
			if err := json.Unmarshal(record.Value, &paid); err != nil {
				return err
			}
			if !paid.Paid || billed[paid.ID] {
				continue
			}
			value, _ := json.Marshal(invoice{Order: paid.ID, Total: paid.Total})
			key := []byte(strconv.Itoa(paid.ID))
			written := &kgo.Record{Topic: "invoices", Key: key, Value: value}
			if err := client.ProduceSync(ctx, written).FirstErr(); err != nil {
				return err
			}
			billed[paid.ID] = true
		}
		if err := commit(ctx, client); err != nil && ctx.Err() == nil {
			return err
		}
	}
}

// commit retries during a rebalance. If franz-go rejoins the group with the same partitions, it
// does not read the uncommitted orders again, so nothing else would commit them.
func commit(ctx context.Context, client *kgo.Client) error {
	for {
		err := client.CommitUncommittedOffsets(ctx)
		if !isRebalance(err) {
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// isRebalance reports whether a commit failed because the group has rebalanced.
func isRebalance(err error) bool {
	return errors.Is(err, kerr.UnknownMemberID) ||
		errors.Is(err, kerr.IllegalGeneration) ||
		errors.Is(err, kerr.RebalanceInProgress)
}
