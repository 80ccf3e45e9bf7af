package load

import (
	"context"
	"errors"
	"io"
	"net/url"
	"slices"
	"sync"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// mapping turns the blocks of a file into changes under the base's schema.
type mapping struct {
	stmt    *ast.CopyFrom // a copy, to which folders are added
	options options
	file    *input
	reader  rowReader
	rows    *ingest.Import
	sizes   [maxSenders]int // the previous block's part sizes, as allocation hints
	memory  change.Memory   // of a group's rows, until they are encoded
	runs    change.Memory   // of a block's contacts, likewise

	unplaced       []string                    // partition columns that * omits
	repeats        *repeatFinder               // nil unless the survey is to look for repeated rows
	surveyed       bool                        // the inference pass has run or was unnecessary
	awaitCommitted func(context.Context) error // waits until all earlier blocks are committed
	useKept        func(*keptFile, int64)      // nil if the survey is to keep no batches
	find, peek     ingest.Find
	findIDs        ingest.FindIDs // nil with ids = 'exact'
	fit            func(context.Context, []write.Field) (*schema.Schema, error)
}

func newMapping(sch *schema.Schema, stmt *ast.CopyFrom, opt options, file *input, r rowReader, with func() bind.Options) *mapping {
	stmt = new(*stmt)
	m := &mapping{stmt: stmt, options: opt, file: file, reader: r}
	m.rows = ingest.NewImport(ingest.Config{
		Stmt: stmt, Dialect: opt.Dialect, Delimiter: r.Delimiter(), Skips: stmt.SkipBad, Snapshot: opt.isSnapshot,
		Accepted: opt.acceptance, Identifiers: opt.identifiers,
		OnlyNamed: func(column string) bool { return slices.Contains(m.unplaced, column) },
		Options:   func(*schema.Schema) bind.Options { return with() },
		Fit: func(ctx context.Context, fields []write.Field) (*schema.Schema, error) {
			if err := m.awaitCommitted(ctx); err != nil { // blocks in flight are encoded with the old types
				return nil, err
			}
			return m.fit(ctx, fields)
		},
		FindIDs: func(ctx context.Context, ids change.Strings) ([]bool, error) {
			if m.findIDs == nil {
				return nil, nil
			}
			return m.findIDs(ctx, ids)
		},
		Find: func(ctx context.Context, values []string, more bool) ([]ingest.Match, error) {
			return m.find(ctx, values, more)
		},
		Peek: func(ctx context.Context, values []string, more bool) ([]ingest.Match, error) {
			return m.peek(ctx, values, more)
		},
	}, sch)
	return m
}

// assign adds a column to the mapping. It must precede the first batch.
func (m *mapping) assign(field, column string) {
	m.stmt.Map = append(slices.Clip(m.stmt.Map), ast.Assign{Name: exactName(field), X: new(exactName(column))})
}

// survey infers column types from the whole file before the first block is mapped. A pipe is inferred incrementally instead.
func (m *mapping) survey(ctx context.Context, first *tabular.Batch) error {
	if m.surveyed || m.file.isStream() {
		return nil
	}
	m.surveyed = true
	needed, err := m.rows.NeedsSurvey(first)
	if err != nil {
		return err
	}
	m.repeats.begin(m.rows, first, m.file)
	// A later file may raise a question of its own.
	hasTextFiles := m.file.parts != nil && slices.ContainsFunc(first.Columns, func(c tabular.Column) bool { return c.Untyped })
	if !needed && !hasTextFiles && !m.repeats.isLooking() {
		return nil
	}
	opt := m.options.Options
	_, size := m.reader.Progress()
	keeps := m.useKept != nil && (first.Full || m.file.parts != nil) && size <= maxKeptBytes
	opt.Unhashed = !keeps
	again, err := m.file.openAll(opt)
	if err != nil {
		return err
	}
	kept := &keptFile{reader: again}
	defer func() {
		if m.reader != again {
			_ = again.Close()
		}
	}()
	err = m.rows.Survey(ctx, func() (*tabular.Batch, error) {
		b, err := again.Next()
		if err != nil && !errors.Is(err, io.EOF) {
			known := m.file.unreadable(err)
			known.Msg += "; nothing was written"
			return nil, known
		}
		if err == nil {
			m.repeats.add(b, fileOf(again))
		}
		if err == nil && keeps && !kept.add(b) {
			keeps, kept = false, nil
		}
		return b, err
	})
	if err != nil {
		return err
	}
	m.repeats.end()
	if keeps {
		m.reader = again
		m.useKept(kept, first.First)
	}
	return m.checkGuesses(again)
}

// checkGuesses asks about the first doubtful reading that a reader has met so far.
func (m *mapping) checkGuesses(r rowReader) error {
	accepted := m.options.acceptance
	if accepted == nil {
		return nil
	}
	for _, n := range r.Notices() {
		g := n.Guess
		isClear := g == nil || accepted.Settles(g.Question.Code, g.Subject, g.Topic)
		if !isClear {
			return diag.New(diag.Invalid, m.stmt.File.At, "%s", g.Problem).WithHint("%s", n.Advice).Asking(&g.Question)
		}
	}
	return nil
}

// prepare surveys the file before its first batch, and checks what the reader had to guess for any batch.
func (m *mapping) prepare(ctx context.Context, b *tabular.Batch) error {
	if err := m.survey(ctx, b); err != nil {
		return m.withHeaderHint(err, b)
	}
	return m.checkGuesses(m.reader)
}

// targetOf returns where the blocks of a mapping go.
func targetOf(p *write.MappingPlan) string {
	switch {
	case p.Table != nil:
		return "lookups/" + url.PathEscape(p.Table.Name)
	case p.Event != nil && p.Event.Object:
		return "objects/" + url.PathEscape(p.Event.Name)
	case p.Event != nil:
		return "events/" + url.PathEscape(p.Event.Name)
	}
	return "contacts"
}

// batch maps the next batch of the file.
func (m *mapping) batch(ctx context.Context, b *tabular.Batch) (ingest.Result, error) {
	if err := m.prepare(ctx, b); err != nil {
		return ingest.Result{}, err
	}
	res, err := m.rows.Map(ctx, b)
	if b.First == 1 {
		err = m.withHeaderHint(err, b)
	}
	return res, err
}

// partition partitions a change by Raft group and encodes one part per sender.
func (m *mapping) partition(ch *change.Change) [][]byte {
	spread := max(1, m.rows.Schema().Options.Spread)
	groupOf := func(id []byte) int { return change.GroupOf(id, spread) }
	out := make([][]byte, min(maxSenders, spread))
	for _, part := range ch.Parts {
		if events, isEvents := part.(*change.Track); isEvents {
			m.runs.Reset()
			part = events.WithRunsOfContacts(&m.runs)
		}
		change.EachShard(&m.memory, part, spread, groupOf, func(group int, rows change.Part) {
			sender := group % len(out)
			if out[sender] == nil {
				out[sender] = newPart(m.sizes[sender])
			}
			out[sender] = change.AddPart(out[sender], rows)
		})
	}
	for sender, part := range out {
		if len(part) > 0 {
			m.sizes[sender] = len(part)
		}
	}
	return out
}

// newPart returns an empty buffer for about size bytes. It avoids much larger pooled buffers, because the memory limit counts
// length rather than capacity.
func newPart(size int) []byte {
	if spare, ok := spareParts.Get().(*[]byte); ok && size <= cap(*spare) && cap(*spare) <= size+size/2 {
		return (*spare)[:0]
	}
	return make([]byte, 0, size+size/8)
}

// spareParts recycles the buffers of committed blocks.
var spareParts sync.Pool
