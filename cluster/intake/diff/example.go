package diff

import (
	"context"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// sideBySide returns a line for the row of a pair, and one for its event.
func (e *events) sideBySide(ctx context.Context, pair *entry) (string, error) {
	where, err := e.where(pair.position)
	if err != nil {
		return "", err
	}
	row, block, err := e.rowOf(pair)
	if err != nil {
		return "", err
	}
	values := make([]schema.Value, len(e.columns))
	for _, column := range block.Compared(row.Props) {
		if column.Op(0).Sets() {
			values[column.ID] = column.Value(0)
		}
	}

	answer, err := e.showEvent(ctx, pair)
	if err != nil {
		return "", err
	}
	contact := string(row.Contact(0))
	event := e.describe(contact, pair.time, answer.Shown, pair.differing)
	if answer.Withheld {
		event += "; its values are shown with the role read"
	}
	const stored = "stored"
	width := max(utf8.RuneCountInString(where), len(stored)) + 1
	return fmt.Sprintf("\n  %-*s %s\n  %-*s %s", width, where+":", e.describe(contact, row.Times[0], values, pair.differing), width, stored+":", event), nil
}

func (e *events) rowOf(pair *entry) (*change.Track, Block, error) {
	track, err := e.held.track(pair.position.block())
	if err != nil {
		return nil, Block{}, err
	}
	row := change.Pick(track, []uint32{uint32(pair.position.row())}).(*change.Track)
	return row, Block{Columns: e.held.blocks[pair.position.block()].columns, Change: encode(nil, row)}, nil
}

// showEvent asks for the values of a pair's event.
func (e *events) showEvent(ctx context.Context, pair *entry) (*Answer, error) {
	_, block, err := e.rowOf(pair)
	if err != nil {
		return nil, err
	}
	q := e.question()
	q.Blocks = []Block{block}
	q.Show = true
	q.Lookup = match.Lookup{ByKey: true, Within: match.Span{From: pair.time, To: pair.time + 1}}
	return e.Ask(ctx, q)
}

// describe formats an event on one line. A wide event shows its first columns and some that differ.
func (e *events) describe(contact string, ms int64, values []schema.Value, differing match.ColumnSet) string {
	const always, mostCells = 6, 12
	cells := []string{"contact " + scalar.Quote(contact), string(e.Options.zone.AppendISO(nil, ms))}
	for c, value := range values[:min(len(values), len(e.columns))] {
		if c >= always && (!differing.Has(c) || len(cells) >= mostCells) {
			continue
		}
		text := string(scalar.AppendText(nil, value))
		switch value.Kind {
		case schema.KindNull:
			text = "null"
		case schema.KindText, schema.KindSet:
			text = scalar.Quote(text)
		}
		cells = append(cells, phrase.Name(e.columns[c].Name)+" "+text)
	}
	return strings.Join(cells, ", ")
}
