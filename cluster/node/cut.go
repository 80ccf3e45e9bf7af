package node

import (
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// The largest encoded change in one command: with several rows, and with a single row, which cannot be cut. Both leave space for the
// command's header. The declaration below compiles only if maxOneRow equals change.MaxRowSize.
const (
	maxChangeBytes = 1<<20 - 4<<10
	maxOneRow      = command.MaxPayload - 4<<10
)

var _ = [1]struct{}{maxOneRow - change.MaxRowSize: {}}

// Estimated costs of committing, in ns. A shard holds its write latch for a whole command, so one should cost at most commitCost,
// about a millisecond. A row that may create a contact costs as much as twenty cells, which makes 640 rows a command. A block of a
// load, 8,192 rows over 16 groups, is therefore rarely cut.
//
// rowCost must never change: a load that an older release began must be cut in the same places when it is resumed.
const (
	commitCost  = 640 * rowCost
	rowCost     = 1600
	narrowCell  = 75  // of a contact that exists (storage.BenchmarkCommitExisting)
	textCell    = 200 // likewise
	orderedCell = 30  // a narrow one of an UPDATE, whose contacts come in the order of their rows
	removeCost  = 120 // an event
)

// cut splits a change into pieces that each fit into a command and are quick to commit. The pieces depend on the change alone. A
// batch that is sent again is thus cut alike, and its pieces get the same sequence numbers.
func cut(ch *change.Change) ([]*change.Change, error) {
	pieces := []*change.Change{ch}
	long := tooLong(pieces)
	// Try 2, 4, 8 … pieces with equal numbers of rows.
	for n := 2; n <= maxParts && (long || costOf(pieces[0]) > commitCost); n *= 2 {
		pieces = change.Cut(ch, n)
		long = tooLong(pieces)
	}
	if !long {
		return pieces, nil
	}
	// Long rows are clustered, so equal numbers of rows do not separate them. Halve only what is too long.
	pieces, err := halve(nil, ch)
	if err == nil && len(pieces) > maxParts {
		err = diag.New(diag.Limit, diag.Span{}, "the batch holds more than %d MiB for one group", maxParts*maxChangeBytes>>20).
			WithHint("send fewer rows at once")
	}
	return pieces, err
}

// halve appends pieces of a change, each half of what was too long.
func halve(dst []*change.Change, ch *change.Change) ([]*change.Change, error) {
	if !tooLong([]*change.Change{ch}) {
		return append(dst, ch), nil
	}
	if change.RowCount(ch) <= 1 {
		return nil, diag.New(diag.Limit, diag.Span{}, "a row takes %d bytes; the most is %d", change.Size(ch), maxOneRow).
			WithHint("shorten its texts")
	}
	halves := change.Cut(ch, 2)
	if change.RowCount(halves[1]) == 0 { // each part has one row, so only the parts themselves can be parted
		middle := len(ch.Parts) / 2
		halves = []*change.Change{{Parts: ch.Parts[:middle]}, {Parts: ch.Parts[middle:]}}
	}
	for _, half := range halves {
		var err error
		dst, err = halve(dst, half)
		if err != nil {
			return nil, err
		}
	}
	return dst, nil
}

// tooLong says whether a piece does not fit into one command.
func tooLong(pieces []*change.Change) bool {
	for _, p := range pieces {
		if size := change.Size(p); size > maxChangeBytes && (size > maxOneRow || change.RowCount(p) > 1) {
			return true
		}
	}
	return false
}

// costOf returns about how many ns a change takes to commit.
func costOf(ch *change.Change) int {
	cost := 0
	for _, p := range ch.Parts {
		switch p := p.(type) {
		case *change.Upsert:
			cost += p.Rows() * upsertCost(p)
		case *change.Track:
			cost += p.Rows() * trackCost(p)
		case *change.Objects: // the commit makes contacts, the rest is prepared
			cost += p.Rows() * rowCost
		case *change.Delete:
			cost += p.IDs.Len() * rowCost
		case *change.DeleteEvents:
			cost += p.Rows() * removeCost
		}
	}
	return cost
}

// trackCost returns the cost of one event. Events are laid out before the commit, so those that create no contact cost it little. They
// also gain from large commands, since each command may have to copy the block that it adds to.
func trackCost(t *change.Track) int {
	if t.Existing {
		return narrowCell
	}
	return rowCost
}

// upsertCost returns the cost of one row.
func upsertCost(u *change.Upsert) int {
	if !u.Existing {
		return rowCost
	}
	narrow := narrowCell
	if u.IntegerIDs != nil {
		narrow = orderedCell
	}
	cost := 0
	for i := range u.Cols {
		switch u.Cols[i].Type.Kind {
		case schema.KindText, schema.KindSet:
			cost += textCell
		default:
			cost += narrow
		}
	}
	return cost
}
