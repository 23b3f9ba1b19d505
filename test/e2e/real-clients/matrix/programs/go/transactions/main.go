// Runs transactions with franz-go and prints the results as one line of JSON.
//
//	transactions HOST:PORT TOPIC GROUP
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type outcome struct {
	Committed int64 `json:"committed"`
	Fenced    bool  `json:"fenced"`
	Seen      int   `json:"seen"`
	Aborted   int   `json:"aborted"`
}

func main() {
	server, topic, group := os.Args[1], os.Args[2], os.Args[3]
	ctx := context.Background()
	first, second := producer(server, topic), producer(server, topic)
	defer first.Close()
	defer second.Close()
	for i := range 12 {
		must(first.BeginTransaction())
		for j := range 3 {
			write(ctx, first, topic, fmt.Sprintf("%d-%d", i, j))
		}
		if i == 6 {
			commitOffset(ctx, first, topic, group)
		}
		must(first.EndTransaction(ctx, kgo.TransactionEndTry(i%4 != 3)))
	}
	must(first.BeginTransaction())
	write(ctx, first, topic, "3-zombie")
	must(second.BeginTransaction())
	write(ctx, second, topic, "3-second")
	must(second.EndTransaction(ctx, kgo.TryAbort))
	err := first.EndTransaction(ctx, kgo.TryCommit)
	found := outcome{Fenced: errors.Is(err, kerr.ProducerFenced) || errors.Is(err, kerr.InvalidProducerEpoch)}
	found.Committed = committed(ctx, second, topic, group)
	read(ctx, server, topic, &found)
	text, err := json.Marshal(found)
	must(err)
	fmt.Println(string(text))
}

func producer(server, topic string) *kgo.Client {
	client, err := kgo.NewClient(kgo.SeedBrokers(server), kgo.TransactionalID(topic))
	must(err)
	return client
}

func write(ctx context.Context, client *kgo.Client, topic, value string) {
	record := &kgo.Record{Topic: topic, Value: []byte(value)}
	must(client.ProduceSync(ctx, record).FirstErr())
}

// commitOffset commits an offset in the transaction without joining the group. It sends
// AddOffsetsToTxn and TxnOffsetCommit, as a group session would.
func commitOffset(ctx context.Context, client *kgo.Client, topic, group string) {
	id, epoch, err := client.ProducerID(ctx)
	must(err)
	add := kmsg.NewPtrAddOffsetsToTxnRequest()
	add.TransactionalID, add.ProducerID, add.ProducerEpoch, add.Group = topic, id, epoch, group
	added, err := add.RequestWith(ctx, client)
	must(err)
	must(kerr.ErrorForCode(added.ErrorCode))
	commit := kmsg.NewPtrTxnOffsetCommitRequest()
	commit.TransactionalID, commit.ProducerID, commit.ProducerEpoch = topic, id, epoch
	commit.Group, commit.Generation = group, -1
	partition := kmsg.NewTxnOffsetCommitRequestTopicPartition()
	partition.Offset = 7
	asked := kmsg.NewTxnOffsetCommitRequestTopic()
	asked.Topic, asked.TopicID = topic, topicID(ctx, client, topic)
	asked.Partitions = append(asked.Partitions, partition)
	commit.Topics = append(commit.Topics, asked)
	answer, err := commit.RequestWith(ctx, client)
	must(err)
	must(kerr.ErrorForCode(answer.Topics[0].Partitions[0].ErrorCode))
}

func topicID(ctx context.Context, client *kgo.Client, topic string) [16]byte {
	topics, err := kadm.NewClient(client).ListTopics(ctx, topic)
	must(err)
	return topics[topic].ID
}

func committed(ctx context.Context, client *kgo.Client, topic, group string) int64 {
	offsets, err := kadm.NewClient(client).FetchOffsets(ctx, group)
	must(err)
	found, _ := offsets.Lookup(topic, 0)
	return found.At
}

func read(ctx context.Context, server, topic string, found *outcome) {
	start := kgo.NewOffset().AtStart()
	places := map[string]map[int32]kgo.Offset{topic: {0: start}}
	client, err := kgo.NewClient(kgo.SeedBrokers(server), kgo.ConsumePartitions(places),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	must(err)
	defer client.Close()
	for {
		fetches := client.PollFetches(ctx)
		must(fetches.Err())
		isOver := false
		fetches.EachPartition(func(p kgo.FetchTopicPartition) {
			for _, record := range p.Records {
				isOver = record.Offset+1 >= p.HighWatermark
				if record.Attrs.IsControl() {
					continue
				}
				found.Seen++
				number, _ := strconv.Atoi(strings.Split(string(record.Value), "-")[0])
				if number%4 == 3 {
					found.Aborted++
				}
			}
		})
		if isOver {
			return
		}
	}
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
