package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"

	"github.com/musterdb/muster/cluster/internal/plain"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// listedRejections is how many rejected rows a report names.
const listedRejections = 1000

// listedExamples is how many it names for each reason.
const listedExamples = 3

// Limits of a sample.
const (
	sampleRows      = 1000
	sampleCellRunes = 100
	sampleBytes     = 1 << 20
)

// Upload is a file that a client has sent to the server.
type Upload struct {
	file *os.File
	size int64

	// OnRejected, if not nil, gets all rows that Copy rejects, a block's at a time.
	OnRejected func([]protocol.Rejection)
	Summed     Summed
}

// CheckUpload refuses a COPY that a server must not run, because it would read or write a file there.
func CheckUpload(stmt *ast.CopyFrom, text string) error {
	if len(stmt.MoreFiles) > 0 {
		return diag.New(diag.Invalid, stmt.MoreFiles[0].At, "an upload is one file").
			WithHint("send each part WITH (rows = 'new'), or run the COPY in muster shell").In(text)
	}
	if o := cmp.Or(optionOf(stmt, ast.OptionQuery), optionOf(stmt, ast.OptionDeleteMissing)); o != nil {
		return diag.New(diag.Invalid, o.At, "an upload does not take the option %s", o.Key.Name).WithHint("run the COPY in muster query").In(text)
	}
	if stmt.RejectsTo == nil {
		return nil
	}
	return diag.New(diag.Invalid, stmt.RejectsTo.At, "the server writes no file of rejected rows").
		WithHint("leave REJECTS TO out: the answer lists the first %d", listedRejections).In(text)
}

// Receive keeps a body in a temporary file without a name, until Close.
func Receive(body io.Reader) (*Upload, error) {
	file, size, err := spool(body)
	return &Upload{file: file, size: size}, err
}

// Close removes the file.
func (u *Upload) Close() { _ = u.file.Close() }

// Copy is COPY with the upload as its file, of which the statement gives only the name. The file is read within the limits, which
// are MaxBytes, MaxRatio, MaxMemory and Account.
func (u *Upload) Copy(ctx context.Context, cfg Config, limits tabular.Options) (protocol.Copied, error) {
	if err := CheckUpload(cfg.Stmt, cfg.Text); err != nil {
		return protocol.Copied{}, err
	}
	r := newReport()
	if u.OnRejected != nil {
		r.onRejected = func(rows []tabular.RowError) { u.OnRejected(listed(rows)) }
	}
	if u.Summed.Property != "" {
		r.sum = &sum{Summed: u.Summed, counted: map[uint64]struct{}{}}
	}
	in := u.input(cfg.Stmt, limits)
	err := copyInput(ctx, cfg, in, r)
	if r.before > 0 {
		r.note(counted(r.before, "row") + " of the file had been read by an earlier load")
	}
	out := protocol.Copied{
		FileColumns: r.fileColumns, Columns: r.columns, Stored: r.stored, Created: r.written.Created, Rejected: r.rejected(), Filtered: r.filtered,
		Notes: slices.Concat(r.outcomes(), r.lines(), r.foreseen), Rejections: listed(r.rejections), Triggers: cmp.Or(r.triggers, r.wouldGet),
		Lifted: r.written.Lifted + r.wouldLift, Remarks: r.remarks(), Choices: slices.Concat(in.choicesOfFailure(err), r.choices()),
		Sum: r.sum.text(),
	}
	for _, n := range r.notices() {
		out.HeaderLine = cmp.Or(out.HeaderLine, n.HeaderLine)
	}
	if r.tally != nil && r.tally.Counted {
		out.Compared = &r.tally.Compared
	} else if repeated := int64(r.written.Duplicates); repeated > 0 {
		out.Compared = &protocol.Compared{New: r.stored, AlreadyIn: repeated}
	}
	for _, reason := range slices.Sorted(maps.Keys(r.refusals)) {
		out.Notes = append(out.Notes, reason+": "+counted(r.refusals[reason], "row"))
	}
	for _, reason := range r.sortedReasons() {
		var question *diag.Question
		if examples := r.examples[reason]; len(examples) > 0 {
			question = examples[0].Question
		}
		out.Reasons = append(out.Reasons, protocol.RejectedRows{
			Reason: reason, Rows: r.reasons[reason], Examples: listed(r.examples[reason]), NoContact: ingest.FoundNoContact(reason),
			SeveralContacts: ingest.FoundSeveralContacts(reason), Question: plain.Question(question),
		})
	}
	return out, err
}

func (u *Upload) input(stmt *ast.CopyFrom, limits tabular.Options) *input {
	return &input{name: stmt.File, copy: u.file, size: u.size, uploaded: true, limits: limits}
}

func listed(rows []tabular.RowError) (out []protocol.Rejection) {
	for _, bad := range rows {
		row := protocol.Rejection{Line: bad.Line, Column: bad.Column, Reason: bad.Reason}
		if c := bad.Cause; c != nil {
			row.Code, row.Value, row.Problem = string(c.Code), c.Value, plain.Message(c.Problem)
			if c.Type.Storable() {
				row.Type = c.Type.String()
			}
		}
		if words := plain.Message(bad.Reason); row.Problem == "" && words != bad.Reason {
			row.Problem = words
		}
		out = append(out, row)
	}
	return out
}

// Sample returns the columns and the first rows of the file, read with the statement's options. It maps and writes nothing, so a
// client can look at a file before it knows what to make of it.
func (u *Upload) Sample(cfg Config, limits tabular.Options) (protocol.Copied, error) {
	l := newLoader(cfg, u.input(cfg.Stmt, limits), newReport(), nil)
	opt, err := l.optionsOf(cfg.Stmt.Options)
	if err != nil {
		return protocol.Copied{}, l.withStatementText(err)
	}
	opt.Needs = l.neededColumns(&schema.Schema{})
	reader, err := l.file.open(opt.Options)
	if err != nil {
		return protocol.Copied{Choices: l.file.choicesOfFailure(err)}, l.withStatementText(err)
	}
	defer func() { _ = reader.Close() }()
	b, err := reader.Next()
	if errors.Is(err, io.EOF) {
		return protocol.Copied{FileColumns: reader.Columns()}, nil
	}
	if err != nil {
		failure := l.file.unreadable(err)
		return protocol.Copied{Choices: l.file.choicesOfFailure(failure)}, l.withStatementText(failure)
	}
	l.report.noteColumns(b)
	return protocol.Copied{FileColumns: l.report.fileColumns, Sample: firstRows(b)}, nil
}

// firstRows returns the beginning of a batch as texts. A null is the empty text.
func firstRows(b *tabular.Batch) (rows [][]string) {
	const bytesOfEmptyCell = len(`"",`)
	size := 0
	for i := 0; i < min(b.Rows, sampleRows) && size < sampleBytes; i++ {
		row := make([]string, len(b.Columns))
		for c := range b.Columns {
			if v := b.Columns[c].Value(i, calendar.UTC); !v.Null() {
				row[c] = fmt.Sprintf("%.*s", sampleCellRunes, scalar.AppendText(nil, v))
			}
			size += len(row[c]) + bytesOfEmptyCell
		}
		rows = append(rows, row)
	}
	return rows
}
