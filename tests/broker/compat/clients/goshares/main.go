// franz-go's share consumer against one broker: shares BOOTSTRAP GROUP TOPIC COUNT; prints one JSON document.
// The values are numbers. A third are accepted, a third released once and then accepted, and a third rejected.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"sort"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func main() {
	count, err := strconv.Atoi(os.Args[4])
	check(err)
	failures := 0
	client, err := kgo.NewClient(kgo.SeedBrokers(os.Args[1]), kgo.ShareGroup(os.Args[2]), kgo.ConsumeTopics(os.Args[3]),
		kgo.MetadataMinAge(100*time.Millisecond), kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			if !results.Ok() {
				failures++
			}
		}))
	check(err)
	ctx, cancel := context.WithTimeout(context.Background(), 180*time.Second)
	defer cancel()
	accepted, rejected, again := []int{}, []int{}, []int{}
	for len(accepted)+len(rejected) < count {
		fetched := client.PollFetches(ctx)
		check(fetched.Err())
		fetched.EachRecord(func(record *kgo.Record) {
			number, err := strconv.Atoi(string(record.Value))
			check(err)
			switch {
			case number%3 == 1 && record.DeliveryCount() == 1:
				record.Ack(kgo.AckRelease)
			case number%3 == 2:
				record.Ack(kgo.AckReject)
				rejected = append(rejected, number)
			default:
				record.Ack(kgo.AckAccept)
				accepted = append(accepted, number)
				if record.DeliveryCount() != 1 {
					again = append(again, int(record.DeliveryCount()))
				}
			}
		})
	}
	client.Close()
	sort.Ints(accepted)
	sort.Ints(rejected)
	check(json.NewEncoder(os.Stdout).Encode(map[string]interface{}{"accepted": accepted, "rejected": rejected, "again": again, "failures": failures}))
}
