package node

import (
	"bytes"
	"context"
	"encoding/binary"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// The write path of bulk loads. A load arrives as blocks, each a batch of rows with a sequence number. Unlike small writes
// (propose.go), the blocks for one group are written strictly in order, many in one log entry.

// Block is one batch of a load. Memory holds what is derived from the change, and is released by the caller.
type Block struct {
	Change *change.Change
	Parts  [][]byte // the bytes of the change's parts, or none (change.DecodeParts)
	Batch  Batch
	Memory *change.Memory
}

// WriteBlocks applies blocks of one producer as Write would apply them one after the other, but packs each group's parts into as few
// log entries as they fit into. A group stops at the first block that it refuses, so sending the blocks again completes them.
// Beside an error it returns what is known to be done.
func (n *Node) WriteBlocks(ctx context.Context, sch *schema.Schema, blocks []Block) ([]Written, error) {
	var parts []change.Part
	for b := range blocks {
		if err := n.checkKnown(blocks[b].Change); err != nil {
			return nil, err
		}
		fitted, err := n.withFittingIDChecks(ctx, sch, blocks[b].Change)
		if err != nil {
			return nil, err
		}
		if fitted != blocks[b].Change {
			blocks[b].Change = fitted
			blocks[b].Parts = nil
		}
		parts = append(parts, fitted.Parts...)
	}
	if err := n.noteFilledHistories(ctx, sch, parts); err != nil {
		return nil, err
	}
	done, err := observed(ctx, n, sch, parts, true, func(ctx context.Context) ([]Written, error) { return writeBlocks(ctx, n, sch, blocks) })
	for b := range done {
		if err == nil {
			err = n.observeIDConflicts(ctx, sch, blocks[b].Change, done[b].Rejected)
		}
		explainIDConflicts(sch, done[b].Rejected)
	}
	return done, err
}

func writeBlocks(ctx context.Context, n *Node, sch *schema.Schema, blocks []Block) ([]Written, error) {
	// Split all blocks by group, on all cores.
	spread := sch.Options.Spread
	parts := make([][]*change.Change, len(blocks)) // by block and group
	slots := make(chan struct{}, runtime.GOMAXPROCS(0))
	var splitting, writing sync.WaitGroup
	for b := range blocks {
		splitting.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			parts[b] = splitByGroup(blocks[b].Memory, sch, blocks[b].Change)
		})
	}
	splitting.Wait()
	// Each group then writes its parts in order, independently of the others.
	results := make([][]Written, spread)
	errs := make([]error, spread)
	for i, id := range groupsOfBase(sch) {
		writing.Go(func() {
			w := &blockWriter{n: n, group: id, sch: sch, done: make([]Written, len(blocks))}
			errs[i] = w.writeAll(ctx, blocks, func(b int) *change.Change { return parts[b][i] })
			results[i] = w.done
		})
	}
	writing.Wait()
	// Add up, for each block, what the groups did.
	out := make([]Written, len(blocks))
	for b := range out {
		of := make([]Written, spread)
		for i := range of {
			of[i] = results[i][b]
		}
		out[b] = sum(of)
	}
	return out, firstError(errs)
}

// blockWriter brings the parts of blocks to one group.
type blockWriter struct {
	n     *Node
	group groupID
	sch   *schema.Schema
	done  []Written // by block

	list []replica.Proposal // of the next entry
	of   []piece            // for each of list
	size int                // upper bound of the entry's bytes
	buf  []byte             // the payloads of all entries

	contacts [][]byte // of the next entry, if it is paced; they alias the blocks
}

// payloads is memory for the payloads of a request, which the log copies.
var payloads = sync.Pool{New: func() any { return new([]byte) }}

// piece says which block a command comes from, and how many rows it has.
type piece struct{ block, rows int }

func (w *blockWriter) writeAll(ctx context.Context, blocks []Block, part func(block int) *change.Change) error {
	mem := payloads.Get().(*[]byte)
	w.buf = (*mem)[:0]
	defer func() {
		if cap(w.buf) <= 4*command.MaxPayload {
			*mem = w.buf
			payloads.Put(mem)
		}
	}()
	op := w.n.live.operationOf(ctx, w.sch)
	op.Ends = false // no group knows which of its blocks is the last
	for b := range blocks {
		ch := part(b)
		if ch == nil {
			continue
		}
		pieces, err := cut(ch)
		if err != nil {
			return err
		}
		for i := range pieces {
			// Suppressed rows are removed after the cut, so that a repetition of the block is cut and numbered alike.
			p, suppressed, err := w.n.withoutSuppressed(ctx, w.sch, pieces[i])
			if err != nil {
				return err
			}
			w.done[b].Rejected = append(w.done[b].Rejected, suppressed...)
			from := len(w.buf)
			w.buf = blocks[b].appendPayload(w.buf, w.sch.Base, headerOf(ctx, w.n, w.group, w.sch, p, blocks[b].Batch), p)
			next := w.n.proposal(w.sch, p, w.buf[from:], blocks[b].Batch.part(i))
			if err := w.add(ctx, asPart(op, next), b, p); err != nil {
				return err
			}
		}
	}
	return w.flush(ctx)
}

// appendPayload is fsm.EncodeData of a piece of the block. A part that a group gets as it came is not encoded anew, unless
// its sender wrote it longer than it has to be.
func (b *Block) appendPayload(dst []byte, base schema.BaseID, header change.Header, piece *change.Change) []byte {
	dst = header.Append(binary.LittleEndian.AppendUint32(dst, uint32(base)))
	if len(piece.Parts) == 1 && len(b.Parts) == len(b.Change.Parts) {
		if i := slices.Index(b.Change.Parts, piece.Parts[0]); i >= 0 && len(b.Parts[i]) <= maxChangeBytes {
			return change.AppendPart(dst, b.Parts[i])
		}
	}
	return change.Encode(dst, piece)
}

// add puts a piece into the next entry. If it does not fit, that entry is written first.
func (w *blockWriter) add(ctx context.Context, p replica.Proposal, block int, ch *change.Change) error {
	size := len(p.Payload) + command.ListOverhead
	staysFew := !w.paced() || w.noteContacts(ch)
	if len(w.list) > 0 && (w.size+size > command.MaxPayload || !staysFew) {
		if err := w.flush(ctx); err != nil {
			return err
		}
		staysFew = !w.paced() || w.noteContacts(ch)
	}
	w.list = append(w.list, p)
	w.of = append(w.of, piece{block, change.RowCount(ch)})
	w.size = w.size + size
	if !staysFew {
		return w.flush(ctx)
	}
	return nil
}

// fewContacts is how many contacts the events of a paced entry with several pieces may have. Live segments read all events of a contact for
// each entry, so one contact with a long history would otherwise cost the square of its length.
const fewContacts = 32

// noteContacts adds the contacts of a piece to those of the next entry, and says whether these are still few and get only events.
func (w *blockWriter) noteContacts(ch *change.Change) bool {
	for _, part := range ch.Parts {
		events, ok := part.(*change.Track)
		if !ok {
			return false
		}
		for i := range events.Rows() {
			id := events.Contact(i)
			if slices.ContainsFunc(w.contacts, func(known []byte) bool { return bytes.Equal(known, id) }) {
				continue
			}
			if len(w.contacts) == fewContacts {
				return false
			}
			w.contacts = append(w.contacts, id)
		}
	}
	return true
}

// paced says whether each piece of many contacts is an entry of its own, and only a few are in flight on the node. Live segments make a row cost many
// times as much, so a large entry would keep other writers waiting for the log and for a core.
func (w *blockWriter) paced() bool { return live.Tracks(w.sch) }

// loadGap is the pause after which a load has ended. The next file of a script begins sooner.
const loadGap = 2 * time.Second

// loading says whether a load goes through this node.
func (n *Node) loading() bool { return int64(n.cfg.Elapsed()) < n.loadingUntil.Load() }

// loadingPaced says whether one beside live segments does.
func (n *Node) loadingPaced() bool { return int64(n.cfg.Elapsed()) < n.pacedUntil.Load() }

// flush writes the entry and waits for it, because later blocks must not take effect if one of these is refused.
func (w *blockWriter) flush(ctx context.Context) error {
	if len(w.list) == 0 {
		return nil
	}
	if w.paced() {
		w.n.pacedLoads <- struct{}{}
		defer func() { <-w.n.pacedLoads }()
		w.n.pacedUntil.Store(int64(w.n.cfg.Elapsed() + loadGap))
	}
	// The groups put off their images while a load goes on.
	w.n.loadingUntil.Store(int64(w.n.cfg.Elapsed() + loadGap))
	outcomes, err := w.n.propose(ctx, w.group, writeRequest{Base: w.sch.Base, Rows: refOf(w.sch), Commands: w.list, OneEntry: true})
	if err != nil {
		return err
	}
	for i := range outcomes {
		w.done[w.of[i].block].count(&outcomes[i], w.of[i].rows)
	}
	w.list = w.list[:0]
	w.of = w.of[:0]
	w.contacts = w.contacts[:0]
	w.size = 0
	return nil
}
