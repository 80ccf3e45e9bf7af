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

// A batch key is an idempotency key: it determines the producer by which the Raft groups deduplicate. But a rejected row had no
// effect, so the client may correct it and resend the batch under the same key.
//
// To allow that, attempts are numbered in rounds. Before a round's valid rows are written, the catalog records which rows it
// rejected. A row belongs to the first round that did not reject it, and each round has its own producer. The node remembers a
// hash of each round's rows (node.Claim), and refuses different rows under the same key.

// rowWords is the size in words of a bitmap over a batch's source rows.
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

// roundWrite holds the rows of one round with their deduplication id.
type roundWrite struct {
	part change.Part
	as   node.Batch
	rows []uint32 // those of part, as indexes into the mapped part
}

// KeyReused is the error reason for a batch whose key was used before with different rows.
const KeyReused diag.Reason = "KEY_REUSED"

// splitByRound splits a batch's valid rows by round. If no row was ever rejected, all belong to the first.
func (in *upload) splitByRound(ctx context.Context, b *tabular.Batch, res *ingest.Result, number uint64) ([]roundWrite, error) {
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
		if known, ok := errors.AsType[*diag.Error](err); !ok || known.Code != diag.Conflict { // a conflict means a concurrent attempt, so reread the record
			return out, err
		}
	}
}

// writeRound writes the rows of a round. formerIDs is as diff.OldIDs.FormerIDs returns it.
func (in *upload) writeRound(ctx context.Context, s roundWrite, formerIDs []string) error {
	// The claim must outlast a failure that spares only some groups. For contacts and objects, a row that comes twice is not worth the wait.
	if _, isEvents := s.part.(*change.Track); isEvents && in.claimsRoutes() && s.as.Content != 0 && in.sch.Options.Spread > 1 {
		if err := in.writeChange(ctx, &change.Change{}, s.as); err != nil {
			return err
		}
		s.as.Content = 0
	}
	if formerIDs == nil {
		return in.writePart(ctx, s.part, s.as)
	}
	rowsOf := map[string][]uint32{}
	for i, row := range s.rows {
		rowsOf[formerIDs[row]] = append(rowsOf[formerIDs[row]], uint32(i))
	}
	rest, redirected := &change.Change{}, map[string]*change.Change{}
	for id, rows := range rowsOf {
		ch := &change.Change{Parts: []change.Part{change.Pick(s.part, rows)}}
		if id == "" {
			rest = ch
		} else {
			redirected[id] = ch
		}
	}
	return in.noteWrite(node.WriteRedirected(in.step.Context(ctx), in.node, in.sch, rest, redirected, s.as))
}

// producer returns the producer id of a round.
func (in *upload) producer(round int) command.ProducerID {
	name := in.stmt.Target.Name + "\x00" + in.key
	if round > 0 {
		name += fmt.Sprintf("\x00mended %d", round)
	}
	return producerOf("batch", in.sch, name)
}

// claim makes sure that each round has the rows that it had before, and returns what is to be written.
func (in *upload) claim(ctx context.Context, s *attempt, res *ingest.Result, number uint64) (out []roundWrite, err error) {
	for i, r := range s.rounds {
		as := node.Batch{Producer: in.producer(i), Seq: number, Content: r.content, Purpose: command.ForKey}
		var ignored uint64 // the bits of a claim that say nothing about the rows
		if in.claimsRoutes() {
			as.Content = in.withRoutes(r, res.Part)
			ignored = routeBits
		}
		own := as.Content
		if in.ownKey {
			as.Content = 0
		} else {
			as.Content, err = in.node.Claim(ctx, in.sch, as)
			if err != nil {
				return nil, err
			}
		}
		switch {
		case as.Content == 0, as.Content == own, as.Content == r.content:
		case as.Content|ignored == r.content|ignored:
			if err := in.checkRerouted(ctx, as); err != nil {
				return nil, err
			}
		case i == len(s.rounds)-1 && as.Content|ignored == (r.content+s.leftContent)|ignored: // rows that are invalid now were stored by the earlier attempt
			s.left = rowBits{}
		default:
			return nil, diag.New(diag.Invalid, diag.Span{}, "the key of this batch came with other rows before, so these were not stored").Because(KeyReused).
				WithHint("give each batch a key of its own; under the same key only rejected rows may change, each in its place")
		}
		if len(r.fit) == res.Rows {
			out = append(out, roundWrite{res.Part, as, r.fit})
		} else if len(r.fit) > 0 {
			out = append(out, roundWrite{change.Pick(res.Part, r.fit), as, r.fit})
		}
	}
	return out, nil
}

// attempt holds a batch's rows by round. The last round is not recorded yet.
type attempt struct {
	rounds      []round
	left        rowBits // rows that no round takes
	leftContent uint64  // their hash
}

// round is the rows of a batch that take effect together.
type round struct {
	fit     []uint32 // the currently valid rows, as indexes into the mapped part
	content uint64   // a hash of all its rows and their positions; 0 if it has none
}

// byRound assigns rows to rounds. hashes has one hash per source row, and recorded has the rows that each earlier round rejected.
func byRound(b *tabular.Batch, hashes []uint64, rejected []tabular.RowError, recorded []rowBits) *attempt {
	var bad rowBits
	for _, r := range rejected {
		bad.add(int(r.Row - b.First))
	}
	s := &attempt{rounds: make([]round, len(recorded)+1)}
	at := uint32(0)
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
		r.content += hash
		if !bad.has(i) {
			r.fit = append(r.fit, at)
			at++
		}
	}
	return s
}

// appendRound encodes a round for Load.Hashes. Each non-zero bitmap word becomes two values: its batch, round and index packed
// together, and then its bits.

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

// record appends a round to the key's catalog record.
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
