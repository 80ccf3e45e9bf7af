package diff

import (
	"fmt"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// movedRow is a new row that has the identity and the time of another contact's event.
type movedRow struct {
	position rowPosition
	name     string // see nameOfRow
}

const adviceForMoved = "if such an event has changed its owner, delete the old one, merge the two contacts, or replace its time with replace_since; " +
	"if it is another event, load the file once with rows = 'repeat' and accept = 'shared_keys', and without replace_by_id"

// nameOfRow shows the key or the ID of a held row. If only a hash of that is kept, it shows the contact and the time.
func (e *events) nameOfRow(block int, track *change.Track, row int) string {
	var parts []string
	for _, prop := range comparedRows(track, e.held.blocks[block].columns).Props {
		column := e.columns[prop.ID]
		identifies := column.Key || !e.Options.HasKey() && column.Name == e.idName
		if identifies && prop.Op(row).Sets() && prop.Type.Kind != schema.KindKey {
			parts = append(parts, phrase.Name(column.Name)+" "+scalar.Quote(string(scalar.AppendText(nil, prop.Value(row)))))
		}
	}
	if parts == nil {
		return fmt.Sprintf("the id of %s at %q", scalar.Quote(string(track.Contact(row))), calendar.FormatTimestamp(track.Times[row]))
	}
	return strings.Join(parts, " and ")
}

// rejectMoved rejects some rows, which are in the order of the file. Unless the load skips such rows, it returns its refusal.
func (p *pass) rejectMoved(moved []movedRow) error {
	if len(moved) == 0 {
		return nil
	}
	where, err := p.where(moved[0].position)
	if err != nil {
		return err
	}
	problem := fmt.Sprintf("%s an id or a key that another contact has, first %s, with %s",
		counted(int64(len(moved)), "new row has", "new rows have"), where, moved[0].name)
	if !p.SkipsBadRows {
		return unclear{diag.New(diag.Invalid, diag.Span{}, "%s; nothing was changed", problem).WithHint("%s; ON ERROR SKIP loads the other rows", adviceForMoved)}
	}
	var lines []int64
	for i, row := range moved {
		block := row.position.block()
		if i == 0 || block != moved[i-1].position.block() {
			lines, err = p.held.linesOf(block)
			if err != nil {
				return err
			}
		}
		p.verdicts.set(row.position, hasMoved)
		reason := "another contact has the event with " + row.name
		p.tally.Rejected = append(p.tally.Rejected, tabular.RowError{Row: p.held.blocks[block].firstRow, Line: lines[row.position.row()], Reason: reason})
	}
	p.tally.New -= int64(len(moved))
	const mostNamed = 5
	for _, row := range moved[1:min(len(moved), mostNamed)] {
		problem += ", then " + row.name
	}
	p.tally.note(problem + "; such rows are rejected; " + adviceForMoved)
	return nil
}
