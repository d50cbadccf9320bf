package main

import (
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// transactions copies the 30 records of a topic to TOPIC-out, ten per transaction with the group's offset; the second is aborted
// once.
func transactions() interface{} {
	group := codec
	session, err := kgo.NewGroupTransactSession(kgo.SeedBrokers(bootstrap), kgo.TransactionalID(group), kgo.ConsumerGroup(group),
		kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.RequireStableFetchOffsets(), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.Balancers(kgo.RangeBalancer()))
	check(err)
	outcomes := []bool{}
	for moved, aborted := 0, false; moved < 30; {
		check(session.Begin())
		count := 0
		for count < 10 {
			fetched := session.PollRecords(ctx, 10-count)
			check(fetched.Err())
			fetched.EachRecord(func(one *kgo.Record) {
				session.Produce(ctx, &kgo.Record{Topic: topic + "-out", Value: []byte(strings.ToUpper(string(one.Value)))}, nil)
				count++
			})
		}
		check(session.Client().Flush(ctx)) // aborted records must reach the log too
		commit := moved != 10 || aborted
		aborted = aborted || !commit
		committed, err := session.End(ctx, kgo.TransactionEndTry(commit))
		check(err)
		outcomes = append(outcomes, committed)
		if committed {
			moved += count
		}
	}
	session.Close()
	connection := client()
	defer connection.Close()
	admin := kadm.NewClient(connection)
	// A commit is acknowledged before its markers are written; until then the previous offset is returned.
	var at kadm.OffsetResponse
	for ; at.At != 30; time.Sleep(20 * time.Millisecond) {
		positions, err := admin.FetchOffsets(ctx, group)
		check(err)
		at, _ = positions.Lookup(topic, 0)
	}
	visible := []string{}
	source := topic
	topic += "-out"
	for _, one := range read(0, 30) {
		visible = append(visible, *one.Value)
	}
	topic = source
	return map[string]interface{}{"outcomes": outcomes, "position": at.At, "visible": visible}
}
