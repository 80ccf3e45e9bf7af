package broker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/musterdb/muster/cluster/webhook"
)

// What one Read asks for. A broker sends its first batch whatever its size is, so its answer has a bound of its own.
const (
	fetchBytes     = 4 << 20 // of all brokers together
	partitionBytes = 1 << 20
	maxAnswerBytes = MaxBatchBytes + fetchBytes
	brokersAtOnce  = 8
)

// The isolation levels of the protocol.
const (
	readUncommitted = 0
	readCommitted   = 1
)

// ErrOffsetGone says that a partition does not have an offset, or not any more.
var ErrOffsetGone = errors.New("an offset is not in its partition")

// Reader reads the committed records of a topic. It belongs to no consumer group and is for one goroutine.
//
// It sends the requests itself and leaves only their decoding to the library. The library's consumer bounds the size of each batch,
// but not of all that one answer unpacks to, and does not say how far it has read through aborted transactions.
type Reader struct {
	topic  string
	client *kgo.Client
	layout *Layout
	turn   int // rises with each Read, so that each partition is the first at times
}

// NewReader returns a reader, of which Locate is to be called first. Close must end it.
func (t *Topic) NewReader(g webhook.Guard) (*Reader, error) {
	c, err := t.client(g)
	return &Reader{topic: t.Name, client: c}, err
}

// Topic returns the name of the topic.
func (r *Reader) Topic() string { return r.topic }

// Close closes the connections.
func (r *Reader) Close() { r.client.Close() }

// Locate asks the brokers which partitions the topic has, and which of them lead those.
func (r *Reader) Locate(ctx context.Context) (*Layout, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	l, err := layoutOf(ctx, r.client, r.topic)
	if err != nil {
		return nil, err
	}
	if l.Partitions() > MaxPartitions {
		return nil, fmt.Errorf("the topic has %d partitions, and a source reads at most %d", l.Partitions(), MaxPartitions)
	}
	r.layout = l
	return l, nil
}

// Record is one record of a partition. Its bytes belong to the caller.
type Record struct {
	Offset     int64
	Time       int64  // ms
	Key, Value []byte // nil if they are null, which an empty one is not
	Headers    []Header
}

// Header is a header of a record.
type Header = kgo.RecordHeader

// Header returns the value of the last header with a name, in any capitals.
func (r *Record) Header(name string) (value []byte, found bool) {
	for _, h := range slices.Backward(r.Headers) {
		if strings.EqualFold(h.Key, name) {
			return h.Value, true
		}
	}
	return nil, false
}

// Fetched is what a Read found in one partition.
type Fetched struct {
	Partition int
	Records   []Record
	Next      int64 // there are no other committed records before this offset
	End       int64 // behind the last committed record that the partition has
}

// Read returns records from an offset on for each partition, in the order of the partitions. It leaves out those whose offset is
// negative. If there are no records, it waits for some, but no longer than wait. Beside an error it returns what the other
// partitions had.
func (r *Reader) Read(ctx context.Context, offsets []int64, wait time.Duration) ([]Fetched, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	r.turn++
	fetches, err := r.plan(offsets)
	var running sync.WaitGroup
	for _, f := range fetches {
		running.Go(func() { f.run(ctx, r, fetchBytes/len(fetches), wait) })
	}
	running.Wait()
	var found []Fetched
	unpacked := newUnpacker()
	for _, f := range fetches {
		err = cmp.Or(err, f.err)
		for i := range f.answers {
			got, failed := f.decode(&f.answers[i], offsets, unpacked)
			if err = cmp.Or(err, failed); failed == nil {
				found = append(found, got)
			}
		}
	}
	slices.SortFunc(found, func(a, b Fetched) int { return a.Partition - b.Partition })
	return slices.CompactFunc(found, func(a, b Fetched) bool { return a.Partition == b.Partition }), err
}

// fetch is the request to one broker.
type fetch struct {
	leader  int32
	asked   []kmsg.FetchRequestTopicPartition
	answers []kmsg.FetchResponseTopicPartition
	err     error
}

// plan sorts the partitions by their leaders. Beside an error it returns the requests that can be made.
func (r *Reader) plan(offsets []int64) (fetches []*fetch, err error) {
	n := min(len(offsets), r.layout.Partitions())
	for k := range n {
		i := (k + r.turn) % n
		leader := r.layout.leaders[i]
		if offsets[i] < 0 {
			continue
		}
		if leader < 0 {
			err = fmt.Errorf("partition %d has no leader", i)
			continue
		}
		at := slices.IndexFunc(fetches, func(f *fetch) bool { return f.leader == leader })
		if at < 0 && len(fetches) == brokersAtOnce {
			continue
		}
		if at < 0 {
			at, fetches = len(fetches), append(fetches, &fetch{leader: leader})
		}
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = int32(i), offsets[i], partitionBytes
		fetches[at].asked = append(fetches[at].asked, p)
	}
	return fetches, err
}

func (f *fetch) run(ctx context.Context, r *Reader, bytes int, wait time.Duration) {
	req := kmsg.NewPtrFetchRequest()
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes, req.IsolationLevel = int32(wait.Milliseconds()), 1, int32(bytes), readCommitted
	req.Topics = []kmsg.FetchRequestTopic{{Topic: r.topic, TopicID: r.layout.ID, Partitions: f.asked}}
	res, err := req.RequestWith(ctx, r.client.Broker(int(f.leader)))
	if err != nil {
		f.err = unanswered(err)
		return
	}
	if f.err = kerr.ErrorForCode(res.ErrorCode); f.err == nil && len(res.Topics) == 1 {
		f.answers = res.Topics[0].Partitions
	}
}

func (f *fetch) decode(answer *kmsg.FetchResponseTopicPartition, offsets []int64, u *unpacker) (Fetched, error) {
	if !slices.ContainsFunc(f.asked, func(p kmsg.FetchRequestTopicPartition) bool { return p.Partition == answer.Partition }) {
		return Fetched{}, fmt.Errorf("a broker sent partition %d, which it was not asked for", answer.Partition)
	}
	got, err := u.records(answer, offsets[answer.Partition])
	if errors.Is(err, kerr.OffsetOutOfRange) {
		err = ErrOffsetGone
	}
	if err != nil {
		return got, fmt.Errorf("partition %d at offset %d: %w", answer.Partition, offsets[answer.Partition], err)
	}
	return got, nil
}
