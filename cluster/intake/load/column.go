package load

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/intake/valuelist"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// source holds a statement's file clause.
type source struct {
	file    *ast.Literal
	take    []ast.Assign
	options []ast.Option
	skipBad bool
	rejects *ast.Literal
}

// columnReader turns a file into CSV with one column.
type columnReader struct {
	source
	client   *client.Client
	column   string // the wanted name; choose picks a fallback if the file lacks it
	progress Progress
	// isValue says whether the name of the first column is itself a value: many lists of ids have no header. It is nil
	// for a list.
	isValue func(string) (bool, error)

	in      input
	opt     options
	rows    *tabular.Reader
	header  string // the first line's value, if taking it for a header may surprise
	picked  string // the column that was taken where another may have been meant
	sch     *schema.Schema
	mapper  *ingest.Mapper
	bound   int // the rows' shape when mapper was bound
	bad     *rejectFile
	to      *bufio.Writer
	taken   string // the column that is read
	read    int64
	skipped int64 // rows without a value
	unread  int64 // rows that could not be read
	failed  error // an error in the file, as opposed to one in sending it
	cell    []byte
}

// send streams the column to fill, which creates the segment or list. thing names that kind of object in errors.
func (f *columnReader) send(ctx context.Context, base, thing string, name ast.Ident, fill func(client.Filling, io.Reader) error) (err error) {
	if base == "" {
		return diag.New(diag.Name, name.At, "%s needs a base and none was named", thing).WithHint("name it with --base or USE")
	}
	f.sch, err = f.client.Schema(ctx, base)
	if err != nil {
		return err
	}
	defer f.close()
	first, err := f.open()
	if err != nil {
		return err
	}
	if f.opt.DryRun {
		f.rejects = nil
	}
	f.bad, err = openRejects(f.rejects, f.in.paths(), nil, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.bad.close()) }()
	out, in := io.Pipe()
	f.to = bufio.NewWriterSize(in, 1<<16)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		in.CloseWithError(f.writeAll(first))
	}()
	err = fill(client.Filling{AllowEmpty: f.opt.allowEmpty, ExactIDs: f.opt.Dialect.ExactIDs, Silent: f.opt.Silent, DryRun: f.opt.DryRun}, out)
	_ = out.Close() // unblocks the writer if the server answered early
	<-ended
	if f.failed != nil {
		return f.failed // the root cause of any error from the server
	}
	return err
}

// open opens the file and returns its first batch, or nil if it is empty. If the header turns out to be data, it reopens the file
// without one.
func (f *columnReader) open() (b *tabular.Batch, err error) {
	f.opt, err = readOptions(f.options)
	if err != nil {
		return nil, err
	}
	if o := f.opt.ofEvents; o != nil {
		return nil, diag.New(diag.Invalid, o.At, "%s is an option for events, and these are rows of a segment or a list", o.Key.Name).WithHint("leave it out; CREATE OR REPLACE replaces those")
	}
	if o := f.opt.ofCopy; o != nil {
		return nil, diag.New(diag.Invalid, o.At, "%s is an option of COPY", o.Key.Name).WithHint("leave it out")
	}
	if o := f.opt.lookupKey; o != nil {
		return nil, diag.New(diag.Invalid, o.At, "lookup_key is an option for a look-up, and these are rows of a segment or a list").WithHint("leave it out")
	}
	if f.opt.ofContacts != nil {
		return nil, write.OnlyForContacts(*f.opt.ofContacts, "a segment or a list")
	}
	f.opt.Only = columnsIn(f.take)
	f.opt.Needs = f.opt.Only
	if len(f.take) == 0 {
		f.opt.Only = []string{f.column}
		f.opt.OnlyAndFirst = true
		f.opt.AnyCapitals = true
	}
	f.in.name = f.file
	if err := f.in.makeRereadable(); err != nil {
		return nil, err
	}
	if err := f.in.checkStart(); err != nil {
		return nil, err
	}
	b, err = f.rewind()
	if err != nil {
		return nil, err
	}
	headerIsData, err := f.headerIsValue()
	if err != nil {
		return nil, err
	}
	if headerIsData {
		f.opt.Dialect.Header = tabular.HeaderNone
		return f.rewind()
	}
	if columns := f.rows.Columns(); len(f.take) == 0 && f.isValue != nil && len(columns) > 1 {
		return f.amongSeveral(columns, b)
	}
	return b, f.checkName(b)
}

// Names of columns that hold the ids of contacts: as Muster calls them, and as other systems do.
var (
	contactColumn = regexp.MustCompile(`(?i)^contact([ _.-]?id)?$`)
	personColumn  = regexp.MustCompile(`(?i)^(contact|customer|client|user|member|subscriber|person)[ _.-]?(id|no|nr|number)?$`)
	// recordColumn matches the numbers of other things, which equal ids of contacts by chance.
	recordColumn = regexp.MustCompile(`(?i)^(order|invoice|ticket|transaction|event|product|row|line|index|#|)[ _.-]?(id|no|nr|number|#)?\.?$`)
)

// amongSeveral settles which of several columns has the ids of a segment, and returns the first rows as open does.
func (f *columnReader) amongSeveral(columns []string, b *tabular.Batch) (*tabular.Batch, error) {
	taken := f.choose(columns)
	if taken != columns[0] && !strings.EqualFold(taken, f.column) {
		f.opt.Only = []string{taken} // so far the reader has passed over damage in this column
		f.picked = taken
		return f.rewind()
	}
	rival := slices.IndexFunc(columns, func(c string) bool { return c != taken && personColumn.MatchString(c) })
	named := strings.EqualFold(taken, f.column) || contactColumn.MatchString(taken)
	switch {
	case named && rival < 0:
	case !named && rival >= 0 && recordColumn.MatchString(taken):
		return nil, diag.New(diag.Invalid, f.file.At, "%s has no column id or contact, and %s or %s may hold the ids; nothing was made or replaced", f.file.Text, phrase.Name(taken), phrase.Name(columns[rival])).
			WithHint("say which column has them: FROM 'file' (id = %s)", phrase.Name(columns[rival]))
	default:
		f.picked = taken
	}
	return b, f.checkName(b)
}

// rewind reopens the file and returns its first batch, or nil if it is empty.
func (f *columnReader) rewind() (_ *tabular.Batch, err error) {
	f.closeReader()
	f.rows, err = f.in.open(f.opt.Options)
	if err != nil {
		return nil, err
	}
	b, err := f.rows.Next()
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, unreadable(f.file, err)
	}
	return b, nil
}

// checkName guards against a wrong file or a missing header when no column has the wanted name.
func (f *columnReader) checkName(b *tabular.Batch) error {
	columns := f.rows.Columns()
	if len(f.take) > 0 || len(columns) == 0 || strings.EqualFold(f.choose(columns), f.column) {
		return nil
	}
	if valuelist.FromHeader(f.rows, b, f.opt.Options) && !f.opt.Dialect.SaysHeader() {
		f.header = columns[0]
	}
	if f.header != "" && f.isValue == nil { // a segment has looked for a contact with that id
		if err := valuelist.CheckHeader(f.header, b, f.opt.Options); err != nil {
			return unreadable(f.file, err)
		}
	}
	if b != nil {
		if err := valuelist.CheckRows(b); err != nil {
			return unreadable(f.file, err)
		}
	}
	return nil
}

// headerHint warns if the first line was taken for a header without the statement saying so.
func (f *columnReader) headerHint() string {
	if f.header == "" {
		return ""
	}
	return phrase.Name(f.header) + " in the first line was taken for the name of the column; if it is a value write WITH (header = false)"
}

func (f *columnReader) closeReader() {
	if f.rows != nil {
		_ = f.rows.Close()
	}
}

func (f *columnReader) close() {
	f.closeReader()
	f.in.close()
}

// headerIsValue says whether the file's first line is no header but a value like the others.
func (f *columnReader) headerIsValue() (bool, error) {
	columns := f.rows.Columns()
	if f.opt.Dialect.SaysHeader() || len(columns) == 0 || len(f.take) > 0 || f.isValue == nil {
		return false, nil
	}
	if !strings.EqualFold(f.choose(columns), f.column) {
		return f.isValue(columns[0])
	}
	return false, nil
}

// choose picks the column when the statement names none. It prefers the wanted name, exactly and then ignoring case. For a segment
// it next tries contact, unless the first column also identifies people. The fallback is the first column.
func (f *columnReader) choose(columns []string) string {
	for _, same := range []func(string, string) bool{func(a, b string) bool { return a == b }, strings.EqualFold} {
		for _, c := range columns {
			if same(c, f.column) {
				return c
			}
		}
	}
	if i := slices.IndexFunc(columns, contactColumn.MatchString); i >= 0 && f.isValue != nil && !personColumn.MatchString(columns[0]) {
		return columns[i]
	}
	return columns[0]
}

func (f *columnReader) writeAll(b *tabular.Batch) error {
	_, err := f.to.WriteString(`"` + strings.ReplaceAll(f.column, `"`, `""`) + "\"\n")
	for b != nil && err == nil {
		err = f.batch(b)
		if err != nil {
			break
		}
		next, failed := f.rows.Next()
		if failed != nil && !errors.Is(failed, io.EOF) {
			f.failed = unreadable(f.file, failed)
			return f.failed
		}
		b = next
		if failed != nil {
			b = nil
		}
	}
	if err != nil {
		return err
	}
	if f.read > 0 && f.skipped+f.unread == f.read {
		f.failed = f.noValuesError()
		return f.failed
	}
	return f.to.Flush()
}

// bind compiles the mapper for the chosen column or the statement's expression.
func (f *columnReader) bind(b *tabular.Batch) error {
	cols := make([]names.Column, len(b.Columns))
	names := make([]string, len(b.Columns))
	for i := range b.Columns {
		cols[i] = ingest.FileColumn(&b.Columns[i])
		names[i] = b.Columns[i].Name
	}
	id := ast.Name{Parts: []ast.Ident{{Name: "id"}}}
	take := ast.Assign{Name: id}
	if len(f.take) > 0 {
		take.X = f.take[0].X
		f.taken = phrase.Expr(take.X)
	} else {
		f.taken = f.choose(names)
		take.X = &ast.Name{Parts: []ast.Ident{{Name: f.taken, Quoted: true, At: f.file.At}}}
	}
	clock := time.Now().UnixMilli()
	p, err := write.Mapping(&ast.CopyFrom{Target: ast.Ident{Name: bind.ContactsTable}, File: f.file, Map: []ast.Assign{take}}, cols, f.sch, bind.Options{Clock: clock})
	if err != nil {
		return err
	}
	zone, err := bind.Zone(f.sch)
	if err != nil {
		return err
	}
	f.bound = b.Shape()
	f.mapper, err = ingest.New(p, clock, zone)
	return err
}

func (f *columnReader) batch(b *tabular.Batch) error {
	if b.Rows > 0 && (f.mapper == nil || f.bound != b.Shape()) {
		f.failed = f.bind(b)
		if f.failed != nil {
			return f.failed
		}
	}
	var cells change.Column
	bad := b.RowErrors
	if b.Rows > 0 {
		cells, bad = f.mapper.IDs(b)
		bad, f.failed = f.withoutRounded(b, &cells, bad)
		if f.failed != nil {
			return f.failed
		}
	}
	if len(bad) > 0 && !f.skipBad {
		f.failed = f.badRowError(bad[0])
		return f.failed
	}
	if err := f.bad.write(bad); err != nil {
		return err
	}
	f.unread += int64(len(bad))
	f.read += int64(b.Source)
	f.skipped -= int64(len(bad) - len(b.RowErrors)) // the loop below counts these rejected rows as empty
	for i := range b.Rows {
		if cells.Op(i) != change.OpSet || len(cells.Text(i)) == 0 {
			f.skipped++
			continue
		}
		f.cell = appendLine(f.cell[:0], cells.Text(i))
		if _, err := f.to.Write(f.cell); err != nil {
			return err
		}
	}
	done, total := f.rows.Progress()
	f.progress.Update(f.read, done, total)
	return nil
}

// withoutRounded adds the ids that a spreadsheet has rounded to the rows that cannot be read, and empties their cells. The server
// would refuse them too, but it knows neither their lines nor ON ERROR SKIP.
func (f *columnReader) withoutRounded(b *tabular.Batch, cells *change.Column, bad []tabular.RowError) ([]tabular.RowError, error) {
	if f.isValue == nil || f.column != "id" || f.opt.Dialect.ExactIDs {
		return bad, nil
	}
	bad = slices.Clone(bad)
	for i := range b.Rows {
		if cells.Op(i) != change.OpSet || !tabular.MayMend(cells.Text(i)) {
			continue
		}
		_, _, rounded := tabular.PlainID(cells.Text(i))
		if rounded == nil {
			continue
		}
		exists, err := f.isValue(string(cells.Text(i)))
		if err != nil {
			return nil, err
		}
		if exists {
			continue
		}
		if cells.Ops == nil {
			cells.Ops = slices.Repeat([]change.Op{change.OpSet}, b.Rows)
		}
		cells.Ops[i] = change.OpNull
		bad = append(bad, tabular.RowError{Row: b.Row[i], Line: b.Line[i], Reason: rounded.Error()})
	}
	slices.SortStableFunc(bad, func(x, y tabular.RowError) int { return cmp.Compare(x.Row, y.Row) })
	return bad, nil
}

// badRowError returns the error for an unreadable row. Skipping it would silently lose a member or value.
func (f *columnReader) badRowError(bad tabular.RowError) error {
	e := diag.New(diag.Invalid, f.file.At, "%s of %s cannot be read: %s; nothing was made or replaced", bad.Where(), f.file.Text, reason(bad))
	if how, ok := optionHint(bad.Reason); ok {
		return e.WithHint("%s", how)
	}
	return e.WithHint("fix the row and run the statement again, or write ON ERROR SKIP to leave such rows out")
}

// noValuesError returns the error for a file in which no row has a value. It is probably the wrong file or column.
func (f *columnReader) noValuesError() error {
	return diag.New(diag.Invalid, f.file.At, "none of the %d rows of %s has a value in the column %s; nothing was made or replaced", f.read, f.file.Text, f.taken).
		WithHint("say which column has them: FROM 'file' (%s = column)", f.column)
}

// appendLine appends a CSV record with one quoted field. text must not be empty.
func appendLine(buf, text []byte) []byte {
	if text[0] == '\'' || text[0] == '=' { // the server strips one spreadsheet escape, so add one to protect the data
		text = slices.Concat([]byte(`="`), bytes.ReplaceAll(text, []byte(`"`), []byte(`""`)), []byte(`"`))
	}
	buf = append(buf, '"')
	for _, c := range text {
		if c == '"' {
			buf = append(buf, '"')
		}
		buf = append(buf, c)
	}
	return append(buf, '"', '\n')
}
