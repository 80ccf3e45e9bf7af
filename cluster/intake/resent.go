package intake

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
)

// A batch with a key takes effect once, which the groups know by its producer. A row of it that was rejected has had no
// effect: it may come again, mended, under the same key. So a batch of which rows are rejected is recorded in the catalog
// before the others are written: its sendings are numbered in rounds, and each round has the rows that were rejected in
// it. A row belongs to the first round that does not reject it, and each round has a producer of its own.

// rowWords is the number of words that have a bit for each source row of a batch of tabular.
const rowWords = tabular.BatchRows / 64

// rowBits is a set of source rows of one batch of tabular.
type rowBits [rowWords]uint64

func (s *rowBits) has(row int) bool { return s[row>>6]>>(row&63)&1 == 1 }

// Limits of what the catalog keeps of one key.
const (
	maxRounds    = 1 << 16
	maxRoundBits = 1 << 17 // hashes of the load
)

// sent is the rows of one round.
type sent struct {
	part change.Part
	as   node.Batch
}

// resent tells the rows of a batch that fit by the round in which they take effect. Batches without a rejected row, now
// and before, are the first round as they are.
func (in *upload) resent(ctx context.Context, b *tabular.Batch, res *ingest.Result, number uint64) ([]sent, error) {
	name := in.stmt.Target.Name + "\x00" + in.key
	first := node.Batch{Producer: producerOf("batch", in.sch.Base, name), Seq: number}
	key := catalog.BatchPrefix + hex.EncodeToString(first.Producer[:])
	for {
		load, known := in.node.Catalog().Load(key)
		if !known && len(res.Rejected) == 0 {
			return []sent{{res.Part, first}}, nil
		}
		rounds := roundsOf(load.Hashes, number)
		rows, left := byRound(b, res.Rejected, rounds)
		if now := len(rounds); len(rows) > now && left != (rowBits{}) {
			err := in.record(ctx, key, &load, appendRound(nil, number, now, &left))
			var known *diag.Error
			if errors.As(err, &known) && known.Code == diag.Conflict {
				continue // the same batch is being sent by somebody else too
			}
			if err != nil {
				return nil, err
			}
		}
		var out []sent
		for round, list := range rows {
			as := first
			if round > 0 {
				as.Producer = producerOf("batch", in.sch.Base, fmt.Sprintf("%s\x00mended %d", name, round))
			}
			if len(list) > 0 {
				out = append(out, sent{change.Pick(res.Part, list), as})
			}
		}
		return out, nil
	}
}

// byRound lists the rows that fit, as the batch's part has them, by the round that they belong to: the last may be one
// that is not recorded. left is the rows that no round has taken yet.
func byRound(b *tabular.Batch, rejected []tabular.RowError, rounds []rowBits) (rows [][]uint32, left rowBits) {
	var bad rowBits
	for _, r := range rejected {
		i := int(r.Row - b.First)
		bad[i>>6] |= 1 << (i & 63)
	}
	at := uint32(0)
	for i := range b.Source {
		round := 0
		for round < len(rounds) && rounds[round].has(i) {
			round++
		}
		if bad.has(i) {
			if round == len(rounds) {
				left[i>>6] |= 1 << (i & 63)
			}
			continue
		}
		for len(rows) <= round {
			rows = append(rows, nil)
		}
		rows[round] = append(rows[round], at)
		at++
	}
	return rows, left
}

// The catalog keeps a round as pairs of hashes of the load: number of the batch, round and word, and the word's bits.

func appendRound(dst []uint64, number uint64, round int, rows *rowBits) []uint64 {
	for w, set := range rows {
		if set != 0 {
			dst = append(dst, number<<32|uint64(round)<<16|uint64(w), set)
		}
	}
	return dst
}

// roundsOf returns the rounds that were recorded of a batch.
func roundsOf(hashes []uint64, number uint64) []rowBits {
	var out []rowBits
	for i := 0; i+1 < len(hashes); i += 2 {
		if hashes[i]>>32 != number {
			continue
		}
		round, w := int(hashes[i]>>16&0xffff), hashes[i]&0xffff
		for len(out) <= round {
			out = append(out, rowBits{})
		}
		if w < rowWords {
			out[round][w] = hashes[i+1]
		}
	}
	return out
}

// record adds a round to what the catalog has of a key.
func (in *upload) record(ctx context.Context, key string, load *catalog.Load, round []uint64) error {
	if len(load.Hashes)+len(round) > maxRoundBits || round[0]>>16&0xffff == maxRounds-1 {
		return diag.New(diag.Limit, diag.Span{}, "too many rows of this batch were rejected to tell them from the others if it is sent again").
			WithHint("send the rows behind in a batch with another key, or in smaller batches")
	}
	if load.Key == "" {
		opened, err := in.node.OpenLoad(ctx, in.sch.Base, key, false)
		if err != nil {
			return err
		}
		if len(opened.Hashes) > 0 {
			return diag.New(diag.Conflict, diag.Span{}, "the batch is being sent twice at once")
		}
		*load = opened
	}
	_, err := in.node.AdvanceLoad(ctx, &catalog.LoadChange{
		Key: key, Base: in.sch.Base, Producer: load.Producer, From: uint64(len(load.Hashes)), Hashes: round,
	})
	return err
}
