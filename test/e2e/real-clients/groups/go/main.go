// Command member is a consumer group member that uses franz-go. README.md describes its output.
// Usage: member BROKERS GROUP TOPIC consumer|classic
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var speaking sync.Mutex

func say(event string, members map[string]any) {
	line := map[string]any{"event": event, "at": time.Now().UnixMilli()}
	for name, value := range members {
		line[name] = value
	}
	text, err := json.Marshal(line)
	if err != nil {
		panic(err)
	}
	speaking.Lock()
	defer speaking.Unlock()
	fmt.Println(string(text))
}

func tell(event, topic string) func(context.Context, *kgo.Client, map[string][]int32) {
	return func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
		if len(partitions[topic]) > 0 {
			say(event, map[string]any{"partitions": partitions[topic]})
		}
	}
}

func main() {
	brokers, group, topic, protocol := os.Args[1], os.Args[2], os.Args[3], os.Args[4]
	options := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(brokers, ",")...),
		kgo.ConsumerGroup(group),
		kgo.ConsumeTopics(topic),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.DisableAutoCommit(),
		kgo.FetchMaxWait(100 * time.Millisecond),
		// Commit polled records before a rebalance can revoke their partitions.
		kgo.BlockRebalanceOnPoll(),
		kgo.OnPartitionsAssigned(tell("assigned", topic)),
		kgo.OnPartitionsRevoked(tell("revoked", topic)),
		kgo.OnPartitionsLost(tell("lost", topic)),
	}
	if protocol == "consumer" {
		options = append(options, kgo.ServerSideBalancer(), kgo.Balancers(kgo.StickyBalancer()))
	} else {
		options = append(options, kgo.SessionTimeout(10*time.Second), kgo.HeartbeatInterval(500*time.Millisecond))
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		panic(err)
	}
	running, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	for running.Err() == nil {
		read(running, client)
	}
	client.CloseAllowingRebalance()
	say("left", nil)
}

func read(running context.Context, client *kgo.Client) {
	defer client.AllowRebalance()
	records := client.PollRecords(running, 500).Records()
	if len(records) == 0 {
		return
	}
	rows, ends := [][]int64{}, map[int32]int64{}
	for _, one := range records {
		id, err := strconv.ParseInt(string(one.Value), 10, 64)
		if err != nil {
			panic(err)
		}
		rows = append(rows, []int64{id, int64(one.Partition), one.Offset})
		ends[one.Partition] = one.Offset + 1
	}
	say("records", map[string]any{"records": rows})
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	if err := client.CommitRecords(ctx, records...); err != nil {
		say("refused", map[string]any{"text": err.Error()})
		return
	}
	offsets := [][]int64{}
	for partition, end := range ends {
		offsets = append(offsets, []int64{int64(partition), end})
	}
	say("committed", map[string]any{"offsets": offsets})
}
