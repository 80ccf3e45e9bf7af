package pgd

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/internal/spool"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/write"
)

// A COPY of events may stop to ask after its last row, when it would have created its new columns already. So the rows of a COPY with new
// columns are spooled, and go through a dry run first.

// checkedBody gives the rows of a COPY to a dry run, and then to the load.
type checkedBody struct {
	body   *csvBody
	fields []string // of the table
	spool  spool.Spool
	pieces []spool.Extent // that the dry run has read, and the load has not
	rest   []byte         // of the piece that the load is reading
	failed error          // of the spool, which has then lost rows
}

func newCheckedBody(body *csvBody, table []pgvalue.Column) *checkedBody {
	b := &checkedBody{body: body, fields: []string{"event_id"}}
	for _, column := range table {
		b.fields = append(b.fields, column.Name)
	}
	return b
}

func (b *checkedBody) hasNewColumns() bool {
	return slices.ContainsFunc(b.body.rows.names, func(name string) bool { return write.FieldFor(name, b.fields) == "" })
}

// check returns the question at which a request would stop. It leaves any other error to the load.
func (b *checkedBody) check(ctx context.Context, p *portal, req intake.Request) error {
	if namesComeLater := p.copy.header && p.copy.columns == nil; !namesComeLater && !b.hasNewColumns() {
		return nil
	}
	loading := *req.Copy
	loading.Parts = nil
	req.Copy, req.Body, req.Effects.DryRun = &loading, readerFunc(b.readForDryRun), true
	if _, err := p.session.Ingest(ctx, req); errors.Is(err, diff.ErrUnclear) && b.hasNewColumns() {
		return err
	}
	return b.failed
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// readForDryRun ends after the header if that has no new column.
func (b *checkedBody) readForDryRun(p []byte) (int, error) {
	if len(b.pieces) > 0 && !b.hasNewColumns() && b.body.text.Len() == 0 {
		return 0, io.EOF
	}
	n, err := b.body.Read(p)
	if n == 0 {
		return 0, err
	}
	piece, failed := b.spool.Append(p[:n])
	if failed != nil {
		b.failed = failed
		return 0, failed
	}
	b.pieces = append(b.pieces, piece)
	return n, err
}

// Read gives the load what the dry run has read, and then the rest.
func (b *checkedBody) Read(p []byte) (n int, err error) {
	if len(b.rest) == 0 && len(b.pieces) == 0 {
		return b.body.Read(p)
	}
	if len(b.rest) == 0 {
		b.rest, err = b.spool.Read(nil, b.pieces[0])
		b.pieces = b.pieces[1:]
	}
	n = copy(p, b.rest)
	b.rest = b.rest[n:]
	return n, err
}
