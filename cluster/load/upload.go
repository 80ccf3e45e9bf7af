package load

import (
	"context"
	"errors"
	"io"
	"os"
	"slices"

	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// listedRejections is how many rejected rows a report names.
const listedRejections = 1000

// Upload is a file that a client has sent to the server.
type Upload struct {
	file *os.File
	size int64
}

// Traces returns the traces of the last loads of the base whose keys have a prefix.
type Traces func(ctx context.Context, prefix string) ([][]byte, error)

// CheckUpload refuses a COPY that a server must not run, because it would write a file there.
func CheckUpload(stmt *ast.CopyFrom, text string) error {
	if stmt.RejectsTo == nil {
		return nil
	}
	return diag.New(diag.Invalid, stmt.RejectsTo.At, "the server writes no file of rejected rows").
		WithHint("leave REJECTS TO out: the answer lists the first %d", listedRejections).In(text)
}

// Receive keeps a body in a temporary file without a name, until Close.
func Receive(body io.Reader) (*Upload, error) {
	file, size, err := spool(body)
	return &Upload{file, size}, err
}

// Close removes the file.
func (u *Upload) Close() { _ = u.file.Close() }

// Copy is COPY with the upload as its file, of which the statement gives only the name. The file is read within the limits, which
// are MaxBytes, MaxRatio, MaxMemory and Account. A dry run goes through all rows.
func (u *Upload) Copy(ctx context.Context, cfg Config, limits tabular.Options, traces Traces) (protocol.Copied, error) {
	if err := CheckUpload(cfg.Stmt, cfg.Text); err != nil {
		return protocol.Copied{}, err
	}
	r := newReport()
	err := copyInput(ctx, cfg, &input{name: cfg.Stmt.File, copy: u.file, size: u.size, uploaded: true, limits: limits, traces: traces}, r)
	if r.before > 0 {
		r.note(counted(r.before, "row") + " of the file had been read by an earlier load")
	}
	out := protocol.Copied{
		FileColumns: r.fileColumns, Columns: r.columns, Stored: r.good, Created: r.written.Created, Rejected: r.read - r.good,
		Notes: slices.Concat(r.unchanged(), r.lines(), r.foreseen),
	}
	for _, bad := range r.rejections {
		out.Rejections = append(out.Rejections, protocol.Rejection{Line: bad.Line, Column: bad.Column, Reason: bad.Reason})
	}
	return out, err
}

// draftRest counts the rows of a dry run that fit and that do not, from those of its first batch on.
func (l *loader) draftRest(ctx context.Context, b *tabular.Batch, res ingest.Result) error {
	for ctx.Err() == nil {
		l.report.count(block{tried: int64(b.Source), good: int64(res.Rows), rejected: res.Rejected})
		done, total := l.reader.Progress()
		l.Progress.Update(l.report.read, done, total)
		var err error
		if b, err = l.reader.Next(); errors.Is(err, io.EOF) {
			l.report.notes = append(l.report.notes, l.mapping.rows.Report().Notes...)
			l.notice()
			return nil
		} else if err != nil {
			return unreadable(l.Stmt.File, err)
		}
		if res, err = l.mapping.rows.Draft(ctx, b); err != nil {
			return err
		}
	}
	return ctx.Err()
}
