package engine

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
)

// TestLentRecords: a few batches serve all rows of a slow reader, and records that another reader has retained stay as they were.
func TestLentRecords(t *testing.T) {
	pool := NewPool(2)
	defer pool.Close()
	shard, q := streamShard(t, "a", 5000, strings.Repeat("wide ", 100)), streamPlan(-1, nil)
	shards, want := slices.Repeat([]*Shard{shard}, 24), serial(t, []*Shard{shard}, q)
	var retained arrow.Record
	err := Records(t.Context(), pool, shards[:1], q, streamSchema(), func(rec arrow.Record) error {
		rec.Retain()
		retained = rec
		return nil
	})
	memory, rows := map[*byte]bool{}, int64(0)
	err = errors.Join(err, LentRecords(t.Context(), pool, shards, q, streamSchema(), func(rec arrow.Record) error {
		memory[&rec.Column(2).Data().Buffers()[1].Bytes()[0]] = true
		rows += rec.NumRows()
		return pool.Each(t.Context(), 2, func(context.Context, int) error { return nil }) // the workers get as far ahead as they may
	}))
	// Pieces under way, chunks that were chosen and copied at once, and the piece in use.
	const most = (2*2 + 2) + 2*2 + 1
	if err != nil || rows != 24*5000 || len(memory) > most {
		t.Errorf("%d rows in %d batches, want at most %d: %v", rows, len(memory), most, err)
	}
	if memory[&retained.Column(2).Data().Buffers()[1].Bytes()[0]] || !slices.Equal(lines(retained), want) {
		t.Error("the memory of a retained record was used again")
	}
}

// TestStreamStopsAtClosedShard: the rows before such a shard all arrive, although the workers meet it earlier.
func TestStreamStopsAtClosedShard(t *testing.T) {
	pool := NewPool(2)
	defer pool.Close()
	shards := []*Shard{streamShard(t, "a", 30, ""), streamShard(t, "b", 20, ""), streamShard(t, "c", 5, ""), streamShard(t, "d", 5, "")}
	shards[2].Close()
	for _, limit := range []int64{-1, 50, 51} {
		rows := int64(0)
		err := LentRecords(t.Context(), pool, shards, streamPlan(limit, nil), streamSchema(), func(rec arrow.Record) error {
			rows += rec.NumRows()
			return nil
		})
		unread, ok := errors.AsType[*UnreadError](err)
		if rows != 50 || ok != (limit != 50) || ok && (unread.Shard != shards[2] || !errors.Is(err, ErrShardClosed)) {
			t.Errorf("limit %d: %d rows, %v", limit, rows, err)
		}
	}
}
