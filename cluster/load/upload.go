package load

import (
	"context"
	"io"
	"maps"
	"os"
	"slices"

	"github.com/musterdb/muster/cluster/protocol"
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
// are MaxBytes, MaxRatio, MaxMemory and Account.
func (u *Upload) Copy(ctx context.Context, cfg Config, limits tabular.Options) (protocol.Copied, error) {
	if err := CheckUpload(cfg.Stmt, cfg.Text); err != nil {
		return protocol.Copied{}, err
	}
	r := newReport()
	err := copyInput(ctx, cfg, &input{name: cfg.Stmt.File, copy: u.file, size: u.size, uploaded: true, limits: limits}, r)
	if r.before > 0 {
		r.note(counted(r.before, "row") + " of the file had been read by an earlier load")
	}
	out := protocol.Copied{
		FileColumns: r.fileColumns, Columns: r.columns, Stored: r.stored, Created: r.written.Created, Rejected: r.read - r.good,
		Notes: slices.Concat(r.outcomes(), r.lines(), r.foreseen),
	}
	if r.tally != nil && r.tally.Counted {
		out.Compared = &r.tally.Compared
	}
	for _, reason := range slices.Sorted(maps.Keys(r.refusals)) {
		out.Notes = append(out.Notes, reason+": "+counted(r.refusals[reason], "row"))
	}
	for _, bad := range r.rejections {
		out.Rejections = append(out.Rejections, protocol.Rejection{Line: bad.Line, Column: bad.Column, Reason: bad.Reason})
	}
	return out, err
}
