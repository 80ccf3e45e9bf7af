package intake

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/rowhash"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
)

// A batch with a key takes effect once, which the groups know by its producer. A row of it that was rejected has had no
// effect: it may come again, mended, under the same key. So a batch of which rows are rejected is recorded in the catalog
// before the others are written: its sendings are numbered in rounds, and each round has the rows that were rejected in
// it. A row belongs to the first round that does not reject it, and each round has a producer of its own. The node
// remembers a hash of the rows of each round (node.Claim), so that other rows under the same key are refused.

// rowWords is the number of words that have a bit for each source row of a batch of tabular.
const rowWords = tabular.BatchRows / 64

// rowBits is a set of source rows of one batch of tabular.
type rowBits [rowWords]uint64

func (s *rowBits) has(row int) bool { return s[row>>6]>>(row&63)&1 == 1 }

func (s *rowBits) add(row int) { s[row>>6] |= 1 << (row & 63) }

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

// KeyReused is the reason of the error of a batch whose key came with other rows before.
const KeyReused diag.Reason = "KEY_REUSED"

// resent tells the rows of a batch that fit by the round in which they take effect. Batches without a rejected row, now
// and before, are the first round as they are.
func (in *upload) resent(ctx context.Context, b *tabular.Batch, res *ingest.Result, number uint64) ([]sent, error) {
	first := in.producer(0)
	key := catalog.BatchPrefix + hex.EncodeToString(first[:])
	in.hashes = rowhash.Rows(in.hashes, b)
	rowhash.AddNulls(in.hashes, b)
	for {
		load, _ := in.node.Catalog().Load(key)
		s := byRound(b, in.hashes, res.Rejected, roundsOf(load.Hashes, number))
		out, err := in.claim(ctx, s, res, number)
		if err != nil {
			return nil, err
		}
		if now := len(s.rounds) - 1; len(s.rounds[now].fit) > 0 && s.left != (rowBits{}) {
			err = in.record(ctx, key, &load, appendRound(nil, number, now, &s.left))
		}
		if known, ok := errors.AsType[*diag.Error](err); !ok || known.Code != diag.Conflict { // else somebody else is sending it too
			return out, err
		}
	}
}

// producer returns that of a round of the upload.
func (in *upload) producer(round int) command.ProducerID {
	name := in.stmt.Target.Name + "\x00" + in.key
	if round > 0 {
		name += fmt.Sprintf("\x00mended %d", round)
	}
	return producerOf("batch", in.sch, name)
}

// claim makes sure that each round has the rows that it had before, and returns what is to be written.
func (in *upload) claim(ctx context.Context, s *sending, res *ingest.Result, number uint64) (out []sent, err error) {
	for i, r := range s.rounds {
		as := node.Batch{Producer: in.producer(i), Seq: number, Content: r.content, Purpose: command.ForKey}
		if in.ownKey {
			as.Content = 0
		} else if as.Content, err = in.node.Claim(ctx, in.sch, as); err != nil {
			return nil, err
		}
		switch {
		case as.Content == 0, as.Content == r.content:
		case i == len(s.rounds)-1 && as.Content == r.content+s.leftContent: // rows that do not fit any more went in then
			s.left = rowBits{}
		default:
			return nil, diag.New(diag.Invalid, diag.Span{}, "the key of this batch came with other rows before, so these were not stored").Because(KeyReused).
				WithHint("give each batch a key of its own; under the same key only rejected rows may change, each in its place")
		}
		if len(r.fit) == res.Rows {
			out = append(out, sent{res.Part, as})
		} else if len(r.fit) > 0 {
			out = append(out, sent{change.Pick(res.Part, r.fit), as})
		}
	}
	return out, nil
}

// sending is the rows of a batch by their rounds. The last round is one that is not recorded.
type sending struct {
	rounds      []round
	left        rowBits // rows that no round takes
	leftContent uint64  // their hash
}

// round is the rows of a batch that take effect together.
type round struct {
	fit     []uint32 // those that fit now, as the batch's part has them
	content uint64   // the hash of all of them at their places; 0 if there is none
}

// byRound sorts the rows of a batch, of which hashes has those of the source rows. recorded has what each round rejected.
func byRound(b *tabular.Batch, hashes []uint64, rejected []tabular.RowError, recorded []rowBits) *sending {
	var bad rowBits
	for _, r := range rejected {
		bad.add(int(r.Row - b.First))
	}
	s, at := &sending{rounds: make([]round, len(recorded)+1)}, uint32(0)
	for i := range b.Source {
		n, hash := 0, rowhash.Pair(uint64(i), hashes[i])
		for n < len(recorded) && recorded[n].has(i) {
			n++
		}
		if bad.has(i) && n == len(recorded) {
			s.left.add(i)
			s.leftContent += hash
			continue
		}
		r := &s.rounds[n]
		if r.content += hash; !bad.has(i) {
			r.fit = append(r.fit, at)
			at++
		}
	}
	return s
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
