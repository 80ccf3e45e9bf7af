package load

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/intake/rowhash"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/schema"
)

// tracer is what a run of a load with a trace has more than another. The hash of its blocks is that of the rows which are sent,
// and 0 if there is none.
type tracer struct {
	finishes      bool  // the run sends only what one that was cut off had announced
	refusal       error // what to say if the run stores nothing; may be nil
	sameStatement bool  // as that of the run before
	listedUpTo    int64 // the source row up to which the file of REJECTS TO has the rejected rows from before

	// These belong to the goroutine that reads.
	read   trace // as it will be once all blocks that were read are in
	whole  uint64
	hashes []uint64

	// These belong to the goroutine that announces.
	seen      *client.Load   // the run that this one is to replace; nil once it has
	replaces  bool           // the run's trace takes the place of the catalog's; a file of which no row is sent leaves that as it is
	announced int64          // the last source row of the announced blocks
	event     schema.EventID // their type
}

// follow makes the run one that begins with a trace.
func (l *loader) follow(t trace) {
	t.Statement, t.Spelling, t.Whole = l.statement(), spellingOf(l.Stmt.Options), 0
	l.tracer = &tracer{read: t, replaces: len(l.session.Trace) == 0}
}

// startTraced sets the counters of the run, and returns how many rejected rows of earlier runs stay listed.
func (l *loader) startTraced() (listed uint64) {
	t := l.tracer
	if t.finishes {
		t.replaces = true
	} else if !l.isBlank() {
		t.seen, l.session = l.session, &client.Load{Key: l.session.Key}
	}
	l.in.trace = t.read
	if !l.second {
		l.report.before = t.read.Count
	}
	if !t.finishes && t.read.Unlisted == 0 {
		return 0 // all of them are tried again
	}
	t.listedUpTo = t.read.Rows
	return uint64(t.read.rejected())
}

// prepareTraced maps the rows of a batch that are not in.
func (l *loader) prepareTraced(ctx context.Context, b *tabular.Batch, next *block) {
	t := l.tracer
	t.hashes = rowhash.Rows(t.hashes, b)
	for i, hash := range t.hashes {
		t.whole += rowhash.Pair(uint64(b.First)+uint64(i), hash)
	}
	if t.finishes { // the file may have grown since
		next.source = max(0, min(next.source, t.announced+1-b.First))
	}
	rows, end := b, b.First+next.source
	if b.First <= t.read.Rows || next.source < int64(b.Source) {
		rows = pick(b, func(row int64) bool { return row < end && t.read.lacks(row) })
	}
	if next.tried = int64(rows.Source); next.tried > 0 {
		l.mapBlock(ctx, rows, next)
	}
	if next.err != nil {
		return
	}
	rejected := make(map[int64]bool, len(next.rejected))
	for _, bad := range next.rejected {
		rejected[bad.Row] = true
	}
	next.hash = t.read.addBatch(l.Stmt, b, t.hashes[:next.source], rejected)
	if next.hash != 0 {
		t.read.Event = eventID(l.mapping.rows.Schema(), l.Stmt.Target.Name)
	}
	next.trace = t.read
	if t.finishes && next.hash != l.session.Hashes[next.number] {
		next.err = l.changed(b.First, "has other rows from row")
	}
}

// addBatch is add for the first source rows of a batch.
func (t *trace) addBatch(stmt *ast.CopyFrom, b *tabular.Batch, hashes []uint64, rejected map[int64]bool) uint64 {
	m := momentsOf(stmt, b)
	t.Columns = columnsOf(b)
	return t.add(b.First, hashes, rejected, func(row int64) uint64 {
		if i, ok := slices.BinarySearch(b.Row, row); ok {
			return m.at(i)
		}
		return 0
	})
}

// announce notes a block that is about to be announced.
func (t *tracer) announce(b *block) {
	t.announced, t.event, t.replaces = b.first+b.source-1, b.trace.Event, t.replaces || b.hash != 0
}

// traceOf returns what the catalog is to keep when so much is in, and begins the run if it has not begun.
func (l *loader) traceOf(ctx context.Context, in trace, done bool) ([]byte, error) {
	t := l.tracer
	var encoded []byte
	if in.Announced, in.Event = t.announced, cmp.Or(t.event, in.Event); done {
		in.Whole = t.whole
	}
	if t.replaces {
		encoded = in.encode()
	}
	if t.seen == nil {
		return encoded, nil
	}
	if len(t.seen.Trace) == 0 { // else nothing would say for a moment what is in
		t.seen.Trace = encoded
	}
	run, err := l.Client.NextRun(ctx, l.Base, t.seen)
	if err != nil {
		return nil, err
	}
	l.session.Producer, t.seen = run.Producer, nil
	return encoded, nil
}

// unlisted returns those of a block's rejected rows that the file of REJECTS TO does not have from before.
func (t *tracer) unlisted(rows []tabular.RowError) []tabular.RowError {
	for t != nil && len(rows) > 0 && rows[0].Row <= t.listedUpTo {
		rows = rows[1:]
	}
	return rows
}
