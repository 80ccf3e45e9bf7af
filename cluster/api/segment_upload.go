package api

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// SegmentRequest is an upload of a static segment's members. The rows have a column called id, or one named after the attribute by which
// the contacts are found.
type SegmentRequest struct {
	Base    string
	Segment string
	By      string // an attribute; empty: id
	Replace bool
	// AllowEmpty lets a body without rows replace a segment that has members.
	AllowEmpty bool
	Effects    write.Effects
	Body       io.Reader
	Options    tabular.Options
	// Interrupt, if not nil, is called when the request is killed. It must end a blocked read of Body.
	Interrupt func()
}

// FillSegment creates a static segment from rows, atomically: after an error there is no new segment. A row that cannot be read is an
// error. Rows without an id are counted and left out.
func (s *Session) FillSegment(ctx context.Context, req SegmentRequest) (SegmentResult, error) {
	rule := policy.OfDefinition(ruleOf(req.statement()), req.Effects).Into(req.Segment)
	upload := columnUpload{req.Base, "CREATE STATIC SEGMENT " + req.Segment, cmp.Or(req.By, "id"), req.Body, req.Options, req.Interrupt}
	return guarded(ctx, s, rule, req.Base, func(ctx context.Context) (SegmentResult, error) { return runUpload(ctx, s, upload, req, s.fillSegment) })
}

func (req *SegmentRequest) statement() *ast.CreateSegment {
	return &ast.CreateSegment{Name: ast.Ident{Name: req.Segment}, Replace: req.Replace, Kind: ast.SegmentStatic, IDs: []ast.Expr{}}
}

func (s *Session) fillSegment(ctx context.Context, req SegmentRequest, r *tabular.Reader, q *runningStatement) (SegmentResult, error) {
	stmt := req.statement()
	// This request does not pass admit, so the mask is checked here: it must not replace a hidden segment.
	sch, err := s.node.Schema(req.Base)
	if err == nil {
		err = s.policy(sch).Mask.CheckStatement(stmt)
	}
	if err != nil {
		return SegmentResult{}, err
	}
	by, err := findBy(sch, req.By)
	if err != nil {
		return SegmentResult{}, err
	}
	op, err := s.beginFilling(req.Base, req.Segment, req.Effects)
	if err != nil {
		return SegmentResult{}, err
	}
	b, err := op.beginStatic(ctx, stmt, nil)
	if err != nil {
		return SegmentResult{}, withReplaceHint(err, req.Segment)
	}
	rows := &memberRows{segmentBuilder: b, status: q, column: cmp.Or(req.By, "id"), by: by, exact: req.Options.Dialect.ExactIDs, allowEmpty: req.AllowEmpty}
	b.fill = func() (node.Written, error) { return rows.fill(ctx, r) }
	res, err := b.finish(ctx)
	res.Rejected = rows.rejected
	res.FirstUnknown = rows.examples
	return res, err
}

// memberRows turns rows into members.
type memberRows struct {
	*segmentBuilder
	status   *runningStatement
	column   string       // the column that identifies a row's contact
	by       *byAttribute // nil if that column is the id
	read     int64        // the number of rows so far
	rejected int64        // those among them without a value in the column
	examples []string     // values that matched no contact

	exact      bool // ids are taken as they are written
	allowEmpty bool
	capitals   map[string]string // see addressesWithCapitals; nil until a row has an address
}

// fill adds the contacts that the rows name.
func (m *memberRows) fill(ctx context.Context, r *tabular.Reader) (node.Written, error) {
	total, err := m.readAll(ctx, r)
	// Rows that name contacts by an attribute have only been collected so far. The join follows now.
	if err == nil && m.by != nil {
		total, err = m.by.fill(ctx, m.segmentBuilder)
		if err == nil {
			total.Missing, m.examples = m.by.missing()
		}
	}
	// No row has matched a contact, which is more likely a wrong file than an empty audience.
	if err == nil && total.Missing == uint64(m.read-m.rejected) && (m.read > 0 || !m.allowEmpty) {
		err = m.refuseEmptyReplacement(ctx)
	}
	return total, err
}

// refuseEmptyReplacement refuses an upload that matched no contact if it would replace a segment that has members.
func (m *memberRows) refuseEmptyReplacement(ctx context.Context) error {
	old, ok := m.sch.Segment(m.seg.Name)
	if !ok || !old.Static() {
		return nil
	}
	members, err := m.node.CountMembers(ctx, old.Attr, m.sch)
	if err != nil || members == 0 {
		return err
	}
	if m.read == 0 {
		return noRowsError("segment", m.seg.Name, m.membersText(m.sch, members))
	}
	return diag.New(diag.Invalid, diag.Span{}, "no contact has one of the %d values of %s; the segment %s keeps its %s",
		m.read-m.rejected, phrase.Name(m.column), phrase.Name(m.seg.Name), m.membersText(m.sch, members)).
		WithHint("say by which attribute they are found, FROM 'file' (email = email) or ?by=email in a request; to leave nobody in it, DROP SEGMENT first")
}

// readAll reads all rows, a batch at a time.
func (m *memberRows) readAll(ctx context.Context, r *tabular.Reader) (total node.Written, err error) {
	for {
		b, err := r.Next()
		if errors.Is(err, io.EOF) {
			if cols := r.Columns(); len(cols) > 0 && !slices.Contains(cols, m.column) {
				// A file with only a header has had no batch in which to notice the missing column.
				return total, m.noColumn()
			}
			return total, checkSomeAccepted(m.read, m.rejected, "a value in "+phrase.Name(m.column))
		}
		if err != nil {
			return total, readError(ctx, err)
		}
		unknown, err := m.batch(ctx, b)
		total.Missing += unknown
		if err != nil {
			return total, err
		}
	}
}

// batch adds the contacts of a batch of rows, or collects their values for the join. It returns how many ids no contact has.
func (m *memberRows) batch(ctx context.Context, b *tabular.Batch) (unknown uint64, err error) {
	col, ok := b.Column(m.column)
	if !ok && b.Rows > 0 {
		return 0, m.noColumn()
	}
	cells, err := textsOf(b, col)
	if err != nil {
		return 0, err
	}
	m.read += int64(b.Rows)
	m.status.rowsChanged.Add(int64(b.Rows))
	var ids change.Strings
	var loose []ambiguousID
	for i := range b.Rows {
		has := cells.Op(i) == change.OpSet && len(cells.Text(i)) > 0
		switch {
		case has && m.by != nil:
			has, err = m.by.add(string(cells.Text(i)))
			if err != nil {
				return 0, err
			}
		case has && len(cells.Text(i)) > schema.MaxIDBytes: // no contact has such a long id
			unknown++
		case has:
			l, ok, err := m.alternativesOf(ctx, cells.Text(i))
			if err != nil {
				return 0, err
			}
			l.bad.Row = b.Row[i]
			l.bad.Line = b.Line[i]
			if ok {
				loose = append(loose, l)
			} else {
				ids.Append(cells.Text(i))
			}
		}
		if !has {
			m.rejected++
		}
	}
	missing, err := m.add(ctx, &ids)
	if err != nil {
		return 0, err
	}
	more, err := m.addAmbiguous(ctx, loose)
	return unknown + missing + more, err
}

func (m *memberRows) noColumn() error {
	return diag.New(diag.Invalid, diag.Span{}, "the rows of a segment have no column %s", phrase.Name(m.column)).
		WithHint("send the %ss of its members in a column called %[1]s", phrase.Name(m.column))
}

// withReplaceHint adds to the error about an existing segment how to replace it, by a statement and by a request.
func withReplaceHint(err error, name string) error {
	var known *diag.Error
	if !errors.As(err, &known) || known.Code != diag.Exists {
		return err
	}
	copied := *known
	return copied.WithHint("write CREATE OR REPLACE STATIC SEGMENT %s, or ?replace=true in a request, to put this one in its place", phrase.Name(name)).
		Plainly(known.Msg + "; choose another name")
}
