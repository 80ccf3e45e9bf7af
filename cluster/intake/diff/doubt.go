package diff

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// ErrUnclear marks a load that was refused as ambiguous. It has changed nothing, and the user must say what is meant.
var ErrUnclear = errors.New("it is not clear what the rows are to the stored events")

// ambiguity is the finding that makes a load ask the user.
type ambiguity struct {
	finding string
	example entry // a pair
	shifted bool  // the times differ, so only a key can pair the rows
}

func (d *ambiguity) Error() string { return d.finding }

// ambiguityOf returns an ambiguity with the first of pairs as its example.
func (p *pass) ambiguityOf(pairs occurrences) error {
	finding := fmt.Sprintf("of %s, %s the contact and the time of a stored event: %s with the same values, and %s with others",
		counted(p.heldRows, "row", "rows"), counted(p.pairs, "has", "have"), phrase.Thousands(p.sameValues()), phrase.Thousands(p.pairs-p.sameValues()))
	return &ambiguity{finding: finding, example: pairs.first}
}

// unclear is a diagnostic that is also ErrUnclear.
type unclear struct{ error }

func (u unclear) Unwrap() []error { return []error{u.error, ErrUnclear} }

// askUser returns the error that shows a row beside its stored event, and has the statement for each choice.
func (e *events) askUser(ctx context.Context, d *ambiguity) error {
	example, err := e.sideBySide(ctx, &d.example)
	if err != nil {
		return err
	}
	var choices strings.Builder
	offer := func(meaning, rows string, more ...ast.Option) {
		options := append([]ast.Option{{Key: ast.Ident{Name: ast.OptionRows}, Value: rows}}, more...)
		fmt.Fprintf(&choices, "\n    -- %s\n    %s;", meaning, e.Reworded(options))
	}
	if !e.Options.Replaces() {
		offer("all rows are new events, such as another part, store or campaign", ast.RowsNew)
	}
	if d.shifted {
		key, err := e.uniqueColumn(ctx)
		if err != nil {
			return err
		}
		if key == "" {
			choices.WriteString("\n    -- if they are the stored events, write the times as before, or replace them with replace_since, replace_before and allow_removal")
		} else {
			offer("they are the stored events, which keep their times", ast.RowsRepeat, ast.KeyOption(key))
			offer("they are the stored events, which get the times of the file", ast.RowsCorrected, ast.KeyOption(key))
		}
	} else {
		offer("equal rows are in already, and all others are new events", ast.RowsOverlap)
		offer("rows that differ are corrections, and are left out", ast.RowsRepeat)
		offer("rows that differ are corrections, and replace their events", ast.RowsCorrected)
	}
	return unclear{diag.New(diag.Invalid, diag.Span{}, "it is not clear whether the rows repeat stored events, so none was stored; %s%s", d.finding, example).
		WithHint("say what they are; key = (…) names the columns that identify an event, and ALTER EVENT %s WITH (…) remembers both options:%s",
			phrase.Name(e.Stmt.Target.Name), choices.String())}
}

// uniqueColumn returns the name of a column that could serve as a key, or "".
func (e *events) uniqueColumn(ctx context.Context) (string, error) {
	file, err := e.profile(ctx)
	if err != nil {
		return "", err
	}
	for c, column := range e.columns {
		if file.unique.Has(c) && !e.hasID {
			return column.Name, nil
		}
	}
	return "", nil
}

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

	answer, err := e.showEvent(ctx, pair, 0)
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

// showEvent asks for the values of a pair's event, which may have others for the unscoped constants.
func (e *events) showEvent(ctx context.Context, pair *entry, unscoped match.ColumnSet) (*Answer, error) {
	_, block, err := e.rowOf(pair)
	if err != nil {
		return nil, err
	}
	q := e.question()
	for c := range unscoped.All() {
		q.Columns[c].Scope = false
	}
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
