package diff

import (
	"context"
	"math"
	"slices"

	"github.com/musterdb/muster/cluster/identity"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// The kinds of questions that the record of identities answers, and no shard.
const (
	AskPasts  match.Kind = "pasts"  // Pasts: of the ids in the question's one block, which is a Delete
	AskFilter match.Kind = "filter" // Filter
)

// OldIDs gives the rows of a COPY whose contacts were merged away to the merge targets, and rejects those of erased contacts. That comes
// before the comparison, which then finds the events where the merge has put them. It also applies to rows that are not compared. A nil
// OldIDs changes nothing.
type OldIDs struct {
	ask      Ask
	target   string
	batches  int
	filter   *identity.Filter // nil until it is asked for
	off      bool             // the server keeps no record
	followed int64            // rows
	fills    bool             // they are rows of contacts
}

// NewOldIDs returns nil for a statement with the option reuse_ids.
func NewOldIDs(stmt *ast.CopyFrom, options *Options, ask Ask) *OldIDs {
	if options.reuseIDs {
		return nil
	}
	return &OldIDs{ask: ask, target: stmt.Target.Name}
}

// Now stands for the present where Follow takes a time.
const Now = math.MaxInt64

// ReasonErased is why Follow rejects a row.
const ReasonErased = "the contact was erased, and the row is not newer than that; the option reuse_ids stores such rows"

// Follow changes a mapped batch by the merges and erasures up to a time in ms, and returns how many rows it has rejected.
func (o *OldIDs) Follow(ctx context.Context, batch *tabular.Batch, mapped *ingest.Result, asOf int64) (rejected int, _ error) {
	if o == nil || o.off || mapped.Part == nil {
		return 0, nil
	}
	pasts, err := o.pastsOf(ctx, mapped.Part)
	if err != nil || len(pasts) == 0 {
		return 0, err
	}
	contacts, _ := mapped.Part.(*change.Upsert)
	o.fills = contacts != nil
	reasons := map[int]string{}
	var followed []int
	change.Reassign(mapped.Part, func(row int, id []byte) []byte {
		past, has := pasts[string(id)]
		if !has {
			return id
		}
		contact := contactOfRow(past.AsOf(asOf), mapped.Part, row, string(id))
		switch {
		case contact == string(id), contact == "" && contacts != nil && contacts.Existing: // the latter creates nobody anyway
			return id
		case contact == "":
			reasons[row] = ReasonErased
			return id
		}
		followed = append(followed, row)
		return []byte(contact)
	})
	o.followed += int64(len(followed))
	if contacts != nil {
		fillOnly(contacts, followed)
	}
	mapped.Reject(batch, reasons)
	return len(reasons), nil
}

func contactOfRow(past identity.Past, part change.Part, row int, id string) string {
	var createdAt int64
	switch part := part.(type) {
	case *change.Track:
		return past.ContactOfEvent(id, part.Times[row])
	case *change.Upsert:
		for i := range part.Cols {
			if c := &part.Cols[i]; c.ID == uint32(schema.AttrCreatedAt) && c.Op(row).Sets() {
				createdAt = c.Ints[row]
			}
		}
	}
	return past.ContactOfRecord(id, createdAt)
}

// fillOnly has some rows set only the attributes that are null, as their merge did. Otherwise the order of two rows would decide which
// of them overwrites the other.
func fillOnly(contacts *change.Upsert, rows []int) {
	for i := range contacts.Cols {
		c := &contacts.Cols[i]
		c.Ops = slices.Clone(c.Ops) // columns may share them
		for _, row := range rows {
			switch {
			case c.Op(row) == change.OpNull, c.ID == uint32(schema.AttrCreatedAt):
				contacts.SetOp(i, row, change.OpSkip)
			case c.Op(row) == change.OpSet:
				contacts.SetOp(i, row, change.OpFill)
			}
		}
	}
}

// unfilteredBatches is how many batches ask about all their ids. The filter costs a scan of the record, which a small file does not repay.
const unfilteredBatches = 1

func (o *OldIDs) pastsOf(ctx context.Context, part change.Part) (map[string]identity.Past, error) {
	o.batches++
	if o.filter == nil && o.batches > unfilteredBatches {
		answer, err := o.ask(ctx, &Question{Kind: AskFilter, Target: o.target})
		if err != nil {
			return nil, err
		}
		o.filter = &answer.Filter
	}
	doubtful := &change.Delete{}
	ids := change.ContactIDs(part)
	codes := change.ContactCodes(part)
	for i := range change.PartRowCount(part) {
		at := i
		if codes != nil { // a dictionary may have ids that no row has
			at = int(codes[i])
		}
		id := ids.At(at)
		if o.filter == nil || o.filter.MayHavePast(id) {
			doubtful.IDs.Append(id)
		}
	}
	if doubtful.IDs.Len() == 0 {
		return nil, nil
	}
	answer, err := o.ask(ctx, pastsQuestion(o.target, doubtful))
	if err != nil {
		return nil, err
	}
	o.off = answer.Withheld
	return answer.Pasts, nil
}

func pastsQuestion(target string, ids *change.Delete) *Question {
	return &Question{Kind: AskPasts, Target: target, Blocks: []Block{{Change: encode(nil, ids)}}}
}

// Notes returns what the answer of the COPY says of the rows that have followed a merge.
func (o *OldIDs) Notes() []string {
	if o == nil || o.followed == 0 {
		return nil
	}
	text := counted(o.followed, "row has the id of a merged contact, and belongs", "rows have the ids of merged contacts, and belong") + " to the merge target"
	if o.fills {
		text += ", of which only empty attributes are filled"
	}
	return []string{text + "; the option reuse_ids creates such contacts again"}
}
