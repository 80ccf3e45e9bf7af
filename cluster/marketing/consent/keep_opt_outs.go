package consent

import (
	"context"
	"slices"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// COPY's option keep_opt_outs takes those cells out of a load that would replace a no, or lift a withdrawal. Only the channels that read
// an attribute know which of its values is a no. Before there is one, that is the false of a BOOL.

// verdict is what becomes of a cell. Of those of several channels, the greatest holds.
type verdict uint8

const (
	fillCell    verdict = iota // it is not needed, or has no value to replace. An opt-out that arrives meanwhile stays
	replaceCell                // it replaces a value that is no opt-out
	dropCell                   // it would end an opt-out
	storeOptOut                // it is a new no
)

// KeepOptOuts changes the rows of some parts so that they end no opt-out in an attribute. It returns how many would have.
func (r Record) KeepOptOuts(ctx context.Context, parts []change.Part, attribute string) (kept uint64, _ error) {
	attr, exists := r.base.Attr(attribute)
	written := plan.Attr{ID: attr.ID, T: plan.Type{Type: attr.Type}}
	rows := rowsThatWrite(parts, []plan.Attr{written})
	if !exists || rows == nil {
		return 0, nil
	}
	verdicts, err := r.judgeCells(ctx, rows, attr)
	if err != nil {
		return 0, err
	}
	for i, row := range rows {
		column := row.column(attr.ID)
		if column.Ops == nil {
			column.Ops = slices.Repeat([]change.Op{change.OpSet}, row.part.Rows())
		}
		switch verdicts[i] {
		case dropCell:
			column.Ops[row.row] = change.OpSkip
			kept++
		case fillCell:
			column.Ops[row.row] = change.OpFill
		default:
		}
	}
	return kept, nil
}

func (w writtenRow) column(id schema.AttrID) *change.Column {
	return &w.part.Cols[slices.IndexFunc(w.part.Cols, func(c change.Column) bool { return c.ID == uint32(id) })]
}

func (r Record) judgeCells(ctx context.Context, rows []writtenRow, attr schema.Attribute) ([]verdict, error) {
	// A withdrawal may just have been recorded through another node.
	if err := r.node.SyncCatalog(ctx); err != nil {
		return nil, err
	}
	channels, err := r.channels()
	if err != nil {
		return nil, err
	}
	channels = slices.DeleteFunc(channels, func(ch *channel) bool {
		return !slices.ContainsFunc(ch.consentAttributes(), func(a plan.Attr) bool { return a.ID == attr.ID })
	})
	verdicts := make([]verdict, len(rows))
	for _, ch := range channels {
		if err := ch.judgeCells(ctx, rows, attr.ID, verdicts); err != nil {
			return nil, err
		}
	}
	if len(channels) > 0 {
		return verdicts, nil
	}
	if attr.Type.Kind != schema.KindBool {
		return nil, diag.New(diag.Invalid, diag.Span{}, "keep_opt_outs names %s, and no channel's consent says which of its values are opt-outs", phrase.Name(attr.Name)).
			WithHint("create the channel first, or store the consent as a BOOL")
	}
	for i, row := range rows {
		if row.column(attr.ID).Value(row.row).I == 0 {
			verdicts[i] = storeOptOut
		}
	}
	return verdicts, nil
}

// judgeCells raises the verdicts of some rows to those of the channel.
func (ch *channel) judgeCells(ctx context.Context, rows []writtenRow, attr schema.AttrID, verdicts []verdict) error {
	reader, err := ch.newRowReader()
	if err != nil {
		return err
	}
	stored, err := ch.readValues(ctx, idsOf(rows), ch.attributes())
	if err != nil {
		return err
	}
	asStored := func(id string, values map[schema.AttrID]schema.Value) contact {
		reader.stored = values
		return reader.read(writtenRow{part: &change.Upsert{}, id: id})
	}
	// The value alone is tested too, since another term of the consent may be false both before and after.
	isNo := func(v schema.Value) bool { return asStored("", map[schema.AttrID]schema.Value{attr: v}).answer == no }
	for i, row := range rows {
		values, exists := stored[row.id]
		var was contact
		if exists {
			was = asStored(row.id, values)
		} else {
			values = map[schema.AttrID]schema.Value{}
			stored[row.id] = values
		}
		reader.stored = values
		is := reader.read(row)
		old, cell := values[attr], row.column(attr).Value(row.row)
		wasNo := isNo(old) || was.answer == no && is.answer != no
		isNoNow := isNo(cell) || is.answer == no && was.answer != no
		own := fillCell
		switch {
		case isNoNow && !wasNo:
			own = storeOptOut
		case wasNo && !isNoNow, is.answer == yes && ch.wouldLift(was, is):
			own = dropCell
		case !old.Null() && (old.I != cell.I || old.F != cell.F || old.S != cell.S || !slices.Equal(old.Set, cell.Set)):
			own = replaceCell
		}
		verdicts[i] = max(verdicts[i], own)
		if own != dropCell { // the contact may have a further row
			values[attr] = cell
		}
	}
	return nil
}
