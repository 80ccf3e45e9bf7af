package broker

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Limits of one batch of a producer. One Read unpacks batches until it has that much, so it takes less than twice as much.
const (
	MaxBatchBytes   = 16 << 20 // unpacked
	MaxBatchRecords = 1 << 17
)

// UnreadableBatch is the error of a batch that is beyond the limits or of an old format, which no later attempt changes.
type UnreadableBatch struct {
	Partition  int
	From, Next int64 // the offset that was asked for, and the one behind the batch
	why        string
}

// Error says which records the batch has, and what is wrong with it.
func (e *UnreadableBatch) Error() string {
	return fmt.Sprintf("the batch with the offsets %d to %d of partition %d cannot be read: %s", e.From, e.Next-1, e.Partition, e.why)
}

// unreadable returns the error of the first of some batches.
func unreadable(batches []byte, format string, args ...any) *UnreadableBatch {
	last := int64(binary.BigEndian.Uint64(batches)) // the old formats begin with it
	if batches[magicAt] == 2 {
		last += int64(binary.BigEndian.Uint32(batches[lastDeltaAt:]))
	}
	return &UnreadableBatch{Next: last + 1, why: fmt.Sprintf(format, args...)}
}

// Places in the header of a batch of records, in bytes.
const (
	lengthAt    = 8
	lengthFrom  = 12 // the length counts what follows this
	magicAt     = 16
	lastDeltaAt = 23 // of the last offset to the first
	countAt     = 57
	headerBytes = 61
)

// maxOffset keeps the offsets within a batch from overflowing.
const maxOffset = 1 << 62

// errEnough ends the decoding of a Read. The next one fetches the rest again.
var errEnough = errors.New("enough is unpacked")

// bounded is the library's decompressor with our limit, which only a client's options can set. That client is never used.
var bounded = sync.OnceValue(func() kgo.Decompressor {
	nowhere := func(context.Context, string, string) (net.Conn, error) { return nil, errors.ErrUnsupported }
	c, err := kgo.NewClient(kgo.MaxDecompressBatchBytes(MaxBatchBytes), kgo.DisableClientMetrics(), kgo.Dialer(nowhere))
	if err != nil {
		panic(err) // the options are constants
	}
	defer c.Close()
	return c.OptValue(kgo.WithDecompressor).(kgo.Decompressor)
})

// unpacker decodes the answers of one Read.
type unpacker struct{ bytesLeft, recordsLeft int }

func newUnpacker() *unpacker { return &unpacker{MaxBatchBytes, MaxBatchRecords} }

// Decompress is that of kgo.Decompressor.
func (u *unpacker) Decompress(src []byte, codec kgo.CompressionCodecType) ([]byte, error) {
	if u.bytesLeft <= 0 {
		return nil, errEnough
	}
	out, err := bounded().Decompress(src, codec)
	if u.bytesLeft -= len(out); err != nil {
		u.bytesLeft = 0 // it may have unpacked as much before it failed
	}
	return out, err
}

// records returns the committed records of a partition's answer from an offset on, as far as the limits go.
func (u *unpacker) records(answer *kmsg.FetchResponseTopicPartition, from int64) (Fetched, error) {
	var beyond error
	answer.RecordBatches, beyond = u.admit(answer.RecordBatches)
	opt := kgo.ProcessFetchPartitionOpts{Offset: from, IsolationLevel: kgo.ReadCommitted(), Partition: answer.Partition}
	p, next := kgo.ProcessFetchPartition(opt, answer, u, nil)
	got := Fetched{Partition: int(answer.Partition), Next: next, End: max(p.LastStableOffset, next), Records: make([]Record, len(p.Records))}
	for i, r := range p.Records {
		got.Records[i] = Record{Offset: r.Offset, Time: r.Timestamp.UnixMilli(), Key: r.Key, Value: r.Value, Headers: r.Headers}
	}
	switch {
	case next > from, errors.Is(p.Err, errEnough): // what is wrong behind them comes first in the next Read
		return got, nil
	case errors.Is(p.Err, kgo.ErrMaxDecompress):
		beyond = unreadable(answer.RecordBatches, "it unpacks to more than %d MiB", MaxBatchBytes>>20)
	case p.Err != nil:
		return got, p.Err
	case len(answer.RecordBatches) > 0:
		return got, errors.New("the records of a batch are damaged")
	}
	if batch, ok := errors.AsType[*UnreadableBatch](beyond); ok {
		batch.Partition, batch.From, batch.Next = got.Partition, from, max(batch.Next, from+1)
	}
	return got, beyond
}

// admit returns the whole batches at the beginning that there is room for, and what is wrong with the next. The library
// allocates by the number of records that a batch claims.
func (u *unpacker) admit(batches []byte) ([]byte, error) {
	at := 0
	for rest := batches; len(rest) > magicAt && u.recordsLeft > 0; rest = batches[at:] {
		size, old := lengthFrom+int(binary.BigEndian.Uint32(rest[lengthAt:])), rest[magicAt] != 2
		if size < headerBytes && !old || binary.BigEndian.Uint64(rest) > maxOffset {
			return batches[:at], errors.New("the header of a batch is damaged")
		}
		if old {
			return batches[:at], unreadable(rest, "it has a format from before Kafka 0.11")
		}
		if size > len(rest) { // the broker has cut it off
			break
		}
		count := binary.BigEndian.Uint32(rest[countAt:])
		if count > MaxBatchRecords {
			return batches[:at], unreadable(rest, "it has more than %d records", MaxBatchRecords)
		}
		at, u.recordsLeft = at+size, u.recordsLeft-int(count)
	}
	return batches[:at], nil
}
