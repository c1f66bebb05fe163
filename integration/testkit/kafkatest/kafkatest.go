// Package kafkatest provides Kafka brokers for tests: franz-go's imitation kfake, the cluster at the address in
// JUBATUS_TEST_KAFKA, or processes of Apache Kafka.
package kafkatest

import (
	"context"
	"crypto/rand"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// Cluster is a set of brokers, with a client.
type Cluster struct {
	Addr   string         // with commas between several brokers
	Fake   *kfake.Cluster // nil for a real cluster
	client *kgo.Client
	limits sync.Map // batch size limits, by topic
}

// Start returns the cluster of JUBATUS_TEST_KAFKA, or else three new brokers.
func Start(t testing.TB) *Cluster {
	if addr := os.Getenv("JUBATUS_TEST_KAFKA"); addr != "" {
		c := &Cluster{Addr: addr}
		c.client = c.connect(t)
		c.awaitCoordinator(t)
		return c
	}
	return Imitate(t)
}

// awaitCoordinator waits for the topic of the groups' offsets, which a new cluster creates when it is first needed.
func (c *Cluster) awaitCoordinator(t testing.TB) {
	t.Helper()
	poll.Until(t, "groups have a coordinator", func() bool {
		request := kmsg.NewPtrOffsetFetchRequest()
		request.Group = "any"
		response, err := request.RequestWith(t.Context(), c.client)
		return err == nil && response.ErrorCode == 0
	})
}

// Imitate starts new brokers, for a test that must configure or control them.
func Imitate(t testing.TB, options ...kfake.Opt) *Cluster {
	t.Helper()
	fake, err := kfake.NewCluster(options...)
	check(t, err)
	t.Cleanup(fake.Close)
	c := &Cluster{Addr: strings.Join(fake.ListenAddrs(), ","), Fake: fake}
	c.client = c.connect(t)
	return c
}

func (c *Cluster) connect(t testing.TB, options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(c.Addr, ",")...), kgo.MetadataMinAge(100*time.Millisecond),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchMaxBytesFn(c.batchBytes))...)
	check(t, err)
	t.Cleanup(client.Close)
	return client
}

// Compress makes further writes use Zstandard instead of Snappy.
func (c *Cluster) Compress(t testing.TB) {
	c.client = c.connect(t, kgo.ProducerBatchCompression(kgo.ZstdCompression()))
}

// batchBytes returns the limit of a topic's batches.
func (c *Cluster) batchBytes(topic string) int32 {
	if limit, ok := c.limits.Load(topic); ok {
		return int32(limit.(int))
	}
	return 1_000_000
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Topic is a topic of a test.
type Topic struct {
	Name, URL  string
	partitions int
	cluster    *Cluster
}

// Topic creates a topic with a new name.
func (c *Cluster) Topic(t testing.TB, partitions int) *Topic {
	return c.LimitedTopic(t, partitions, 1<<20)
}

// LimitedTopic is like Topic with a limit for the bytes of a batch of records.
func (c *Cluster) LimitedTopic(t testing.TB, partitions, limit int) *Topic {
	t.Helper()
	name := "test-" + rand.Text()
	c.limits.Store(name, limit)
	return c.NamedTopic(t, name, partitions, "max.message.bytes="+strconv.Itoa(limit))
}

// NamedTopic creates a topic with settings such as cleanup.policy=compact, and waits until its partitions have leaders.
func (c *Cluster) NamedTopic(t testing.TB, name string, partitions int, settings ...string) *Topic {
	t.Helper()
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions = name, int32(partitions)
	topic.ReplicationFactor = -1
	for _, setting := range append(settings, "retention.ms=-1") { // tests write old timestamps
		key, value, _ := strings.Cut(setting, "=")
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, topic)
	response, err := request.RequestWith(t.Context(), c.client)
	check(t, err)
	check(t, kerr.ErrorForCode(response.Topics[0].ErrorCode))
	poll.Until(t, "the topic has leaders", func() bool { return len(c.Leaders(t, name)) == partitions })
	return &Topic{Name: topic.Topic, URL: "kafka://" + c.Addr + "/" + topic.Topic, partitions: partitions, cluster: c}
}

// Leaders returns the broker of each partition of a topic that has one.
func (c *Cluster) Leaders(t testing.TB, name string) (brokers []int32) {
	t.Helper()
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &name}}
	response, err := request.RequestWith(t.Context(), c.client)
	check(t, err)
	for _, p := range response.Topics[0].Partitions {
		if p.Leader >= 0 {
			brokers = append(brokers, p.Leader)
		}
	}
	return brokers
}

// Recreate deletes the topic, and creates an empty one with its name.
func (o *Topic) Recreate(t testing.TB) {
	t.Helper()
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.TopicNames, request.Topics = []string{o.Name}, []kmsg.DeleteTopicsRequestTopic{{Topic: &o.Name}}
	response, err := request.RequestWith(t.Context(), o.cluster.client)
	check(t, err)
	check(t, kerr.ErrorForCode(response.Topics[0].ErrorCode))
	poll.Until(t, "the topic is gone", func() bool { return len(o.cluster.Leaders(t, o.Name)) == 0 })
	o.cluster.NamedTopic(t, o.Name, o.partitions)
	o.cluster.client = o.cluster.connect(t)
}

// Allow lets a user read a topic, or the groups whose names have a prefix.
func (c *Cluster) Allow(t testing.TB, user string, resource kmsg.ACLResourceType, prefix string) {
	t.Helper()
	request := kmsg.NewPtrCreateACLsRequest()
	request.Creations = []kmsg.CreateACLsRequestCreation{{
		ResourceType: resource, ResourceName: prefix, ResourcePatternType: kmsg.ACLResourcePatternTypePrefixed,
		Principal: "User:" + user, Host: "*", Operation: kmsg.ACLOperationRead, PermissionType: kmsg.ACLPermissionTypeAllow,
	}}
	response, err := request.RequestWith(t.Context(), c.client)
	check(t, err)
	check(t, kerr.ErrorForCode(response.Results[0].ErrorCode))
}

// Commit sets the offset of a group without members in the first partition, as another program does.
func (o *Topic) Commit(t testing.TB, group string, offset int64, metadata string) {
	t.Helper()
	lookup := kmsg.NewPtrMetadataRequest()
	lookup.Topics = []kmsg.MetadataRequestTopic{{Topic: &o.Name}}
	found, err := lookup.RequestWith(t.Context(), o.cluster.client)
	check(t, err)
	partition := kmsg.NewOffsetCommitRequestTopicPartition()
	partition.Offset, partition.Metadata = offset, &metadata
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group = group
	request.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: o.Name, TopicID: found.Topics[0].TopicID, Partitions: []kmsg.OffsetCommitRequestTopicPartition{partition}}}
	response, err := request.RequestWith(t.Context(), o.cluster.client)
	check(t, err)
	check(t, kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode))
}

// Write writes a record for each value, to the partitions in turn.
func (o *Topic) Write(t testing.TB, values ...string) {
	t.Helper()
	o.WriteRecords(t, o.records(values)...)
}

// WriteRecords writes records to their partitions.
func (o *Topic) WriteRecords(t testing.TB, records ...*kgo.Record) {
	t.Helper()
	for _, r := range records {
		r.Topic = o.Name
	}
	check(t, o.cluster.client.ProduceSync(t.Context(), records...).FirstErr())
}

func (o *Topic) records(values []string) (all []*kgo.Record) {
	for i, value := range values {
		all = append(all, &kgo.Record{Topic: o.Name, Partition: int32(i % o.partitions), Value: []byte(value)})
	}
	return all
}

// Begin is like Write in a new transaction, and returns the function that commits or aborts it.
func (o *Topic) Begin(t testing.TB, values ...string) (end func(commit bool)) {
	t.Helper()
	client := o.cluster.connect(t, kgo.TransactionalID(rand.Text()))
	check(t, client.BeginTransaction())
	check(t, client.ProduceSync(t.Context(), o.records(values)...).FirstErr())
	return func(commit bool) { check(t, client.EndTransaction(t.Context(), kgo.TransactionEndTry(commit))) }
}

// Transactions runs a transaction for each element of commits on one producer: true commits values[true], and false
// aborts values[false].
func (o *Topic) Transactions(t testing.TB, values map[bool][]string, commits ...bool) {
	t.Helper()
	client := o.cluster.connect(t, kgo.TransactionalID(rand.Text()))
	for _, commit := range commits {
		check(t, client.BeginTransaction())
		check(t, client.ProduceSync(t.Context(), o.records(values[commit])...).FirstErr())
		check(t, client.EndTransaction(t.Context(), kgo.TransactionEndTry(commit)))
	}
}

// Read waits for at least n records, and returns those that it has received.
func (o *Topic) Read(t testing.TB, n int) (all []*kgo.Record) {
	t.Helper()
	client := o.cluster.connect(t, kgo.ConsumeTopics(o.Name))
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), poll.Limit)
	defer cancel()
	for len(all) < n {
		fetches := client.PollFetches(ctx)
		all = append(all, fetches.Records()...)
		if fetches.Err() != nil {
			t.Fatalf("after %d of %d records: %v", len(all), n, fetches.Err())
		}
	}
	return all
}

// Delete deletes the records before an offset in the first partition, as retention does.
func (o *Topic) Delete(t testing.TB, before int64) {
	t.Helper()
	request := kmsg.NewPtrDeleteRecordsRequest()
	request.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: o.Name, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: before}}}}
	response, err := request.RequestWith(t.Context(), o.cluster.client)
	check(t, err)
	check(t, kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode))
}

// Committed returns the sum of a group's offsets in all its topics.
func (c *Cluster) Committed(t testing.TB, group string) (sum int) {
	t.Helper()
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Group = group
	response, err := request.RequestWith(t.Context(), c.client)
	check(t, err)
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			sum += int(max(p.Offset, 0))
		}
	}
	return sum
}
