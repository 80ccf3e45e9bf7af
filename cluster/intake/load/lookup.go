package load

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// withLookup returns the schema to map against. If lookup_key is given and the look-up does not exist, the schema includes a draft
// of it.
func (l *loader) withLookup(sch *schema.Schema, key *ast.Option) (*schema.Schema, error) {
	l.widening.lookup, _ = sch.Table(l.Stmt.Target.Name, false)
	if key == nil {
		return sch, nil
	}
	name := l.Stmt.Target.Name
	_, isEvent := sch.Event(name)
	t, exists := sch.Table(name, false)
	switch {
	case isEvent || name == bind.ContactsTable:
		return nil, diag.New(diag.Invalid, key.At, "lookup_key is an option for a look-up, and %s is none", phrase.Name(name)).
			WithHint("leave it out, or give the look-up another name")
	case key.Value == "":
		return nil, diag.New(diag.Invalid, key.At, "lookup_key is empty").WithHint("name the property by which events point to the rows")
	case exists && t.Key != key.Value:
		return nil, diag.New(diag.Invalid, key.At, "the key of the look-up %s is %s", phrase.Name(name), phrase.Name(t.Key)).
			WithHint("write (*, %s = %s) behind the file's name and leave lookup_key out, or drop the look-up first", phrase.Name(t.Key), phrase.Name(key.Value))
	case exists:
		return sch, nil
	}
	l.newLookup = &schema.Table{ID: write.NextTable(sch), Name: name, Key: key.Value, Inferred: true}
	// The look-up is created with the types of its columns, so a pipe too is decided from all its rows.
	return write.DraftLookup(sch, *l.newLookup), l.file.makeRereadable()
}

// createLookup is loader.fit for a look-up that the base lacks.
func (l *loader) createLookup(ctx context.Context, fields []write.Field) (*schema.Schema, error) {
	var columns []string
	for _, f := range fields {
		columns = append(columns, print.Name(ast.Ident{Name: f.Name})+" "+f.Type.String())
	}
	key := print.Name(ast.Ident{Name: l.newLookup.Key})
	create := fmt.Sprintf("CREATE LOOKUP %s (%s) KEY %s WITH (inferred)", print.Name(l.Stmt.Target), strings.Join(columns, ", "), key)
	answer, err := l.Client.Query(ctx, l.Base, create, "csv")
	if err != nil {
		return nil, err
	}
	_ = answer.Body.Close()
	l.mapping.fit = l.fit
	if slices.ContainsFunc(fields, func(f write.Field) bool { return f.Form != schema.Form{} }) {
		return l.Client.Fit(ctx, l.Base, l.Stmt.Target.Name, fields)
	}
	return l.Client.Schema(ctx, l.Base)
}

// QuestionRepeatedKeys is asked if rows of a file have one key of a look-up, and different values.
const QuestionRepeatedKeys diag.QuestionCode = "repeated_keys"

// repeatedKeys counts the rows of a file that overwrite other values of an earlier one in a look-up. The zero value is ready.
type repeatedKeys struct {
	seen    map[uint64]uint64 // the hash of the values by that of the key, for at most as many keys as a look-up can have
	rows    int64
	lines   []int64 // of the first of them
	example string  // the key of the first

	isSettled bool // a preflight has looked for them
}

// add takes the mapped rows of a batch, unless they are not those of a look-up.
func (r *repeatedKeys) add(batch *tabular.Batch, mapped *ingest.Result) {
	rows := mapped.Lookup
	if rows == nil || r.isSettled {
		return
	}
	if r.seen == nil {
		r.seen = map[uint64]uint64{}
	}
	var text []byte
	for i, row := range mapped.Kept(batch) {
		var values uint64
		for c := range rows.Columns {
			switch column := &rows.Columns[c]; {
			case !column.Op(i).Sets():
			case column.Type.Kind == schema.KindText:
				values += xxh3.HashSeed(column.Text(i), uint64(column.ID))
			default:
				text = scalar.AppendText(text[:0], column.Value(i))
				values += xxh3.HashSeed(text, uint64(column.ID))
			}
		}
		key := xxh3.Hash(rows.Keys.At(i))
		earlier, repeats := r.seen[key]
		if repeats && earlier != values {
			r.rows++
			r.example = cmp.Or(r.example, string(rows.Keys.At(i)))
			if len(r.lines) < diag.MaxQuestionRows {
				r.lines = append(r.lines, batch.Line[row])
			}
		}
		if repeats || len(r.seen) < schema.MaxTableRows {
			r.seen[key] = values
		}
	}
}

// mayAskAboutKeys says whether the rows are those of a look-up, and nobody has said which of several with one key counts.
func (l *loader) mayAskAboutKeys(sch *schema.Schema) bool {
	_, isLookup := sch.Table(l.Stmt.Target.Name, false)
	_, isEvent := sch.Event(l.Stmt.Target.Name)
	accepted := l.replace.Accepted
	return isLookup && !isEvent && !accepted.Has(tabular.TopicRepeatedRows) && accepted.Stored(QuestionRepeatedKeys, "") == ""
}

// seekRepeatedKeys asks about them before any row is written. The load itself then has no need to count them.
func (l *loader) seekRepeatedKeys(ctx context.Context) error {
	dry := l.newPreflight()
	dry.seeksKeys = true
	l.repeated.isSettled = true
	return dry.seekQuestion(ctx)
}

// checkRepeatedKeys follows the last row.
func (l *loader) checkRepeatedKeys() error {
	r := &l.repeated
	if r.rows == 0 {
		return nil
	}
	problem := fmt.Sprintf("%s had the key of an earlier row and other values, such as %s", counted(r.rows, "row"), phrase.Text(r.example))
	isAnswered := l.replace.Accepted.Settles(QuestionRepeatedKeys, "", tabular.TopicRepeatedRows)
	if isAnswered {
		l.report.note(problem + "; the last row of each key counts")
		return nil
	}
	return diag.New(diag.Invalid, diag.Span{}, "%s; nothing was changed", problem).
		WithHint("a look-up has one row for each key; to keep all rows, choose a key that tells them apart").
		Asking(&diag.Question{
			Code: QuestionRepeatedKeys, Rows: r.lines, RowCount: r.rows, Columns: []string{l.mapping.rows.Plan().Table.Key},
			Answers: []diag.Answer{tabular.TopicRepeatedRows.Answer("last", "they are versions of one row, and the last one counts")},
		})
}

// keyWidening finds the first key of a file that changes the type of an existing look-up's key.
type keyWidening struct {
	lookup  *schema.Table // nil for any other target
	warning string
}

func (w *keyWidening) add(rows *ingest.LookupRows) {
	for i := 0; rows != nil && w.lookup != nil && w.warning == "" && i < rows.Keys.Len(); i++ {
		w.warning, _ = write.WidensKey(w.lookup, string(rows.Keys.At(i)))
	}
}

func (w *keyWidening) tell(report *Report) {
	if w.warning != "" {
		report.note(w.warning)
	}
}
