package describe

import (
	"cmp"
	"context"
	"encoding/json"
	"math"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// FindSource returns the source that a statement names.
func FindSource(c *catalog.Catalog, sch *schema.Schema, n ast.Ident) (*catalog.Source, error) {
	var names []string
	for _, src := range c.Sources(sch.Base) {
		if src.Name == n.Name {
			return src, nil
		}
		names = append(names, src.Name)
	}
	err := phrase.Unknown(n.At, "source", n.Name, names)
	err.Hint = cmp.Or(err.Hint, "SHOW SOURCES lists those there are")
	return nil, err
}

var sourceColumns = []column{
	{"name", textColumn}, {"kind", textColumn}, {"into", textColumn}, {"state", textColumn}, {"per_second", floatColumn},
	{"received", intColumn}, {"stored", intColumn}, {"duplicates", intColumn}, {"parked", intColumn}, {"refused", intColumn}, {"lost", intColumn},
	{"lag", intColumn}, {"lag_seconds", floatColumn}, {"last_at", timeColumn}, {"error", textColumn}, {"error_at", timeColumn},
	{"options", textColumn}, {"topic", textColumn}, {"mapping", textColumn},
	{"where", textColumn}, {"skipped", intColumn}, {"deleted", intColumn}, {"rounded", intColumn},
	{"outdated", intColumn}, {"erased", intColumn}, {"suppressed", intColumn}, {"widened", intColumn}, {"unmatched", intColumn},
	{"waiting", intColumn}, {"expired", intColumn},
}

// showSources runs SHOW SOURCES. The counts are summed over all nodes.
func (x *Statement) showSources(ctx context.Context, sch *schema.Schema) error {
	counts := x.Sources.Counts(ctx, sch.Base, func(node string, err error) { x.Missing(node, "figures", err) })
	// A failure only makes the column null. A group without a leader must not hide the sources' errors.
	parked, uncounted := x.Sources.CountParked(ctx, sch.Base)
	var unmatched map[uint64]int64
	if uncounted == nil {
		unmatched, uncounted = x.Sources.CountWaiting(ctx, sch.Base)
	}
	var rows [][]any
	for _, src := range x.Node.Catalog().Sources(sch.Base) {
		c := counts[src.ID]
		var all, waiting, lag any
		if uncounted == nil {
			all, waiting = parked[src.ID], unmatched[src.ID]
		}
		if src.Kind == catalog.Kafka {
			lag = c.Lag
		}
		rows = append(rows, []any{
			src.Name, string(src.Kind), orNil(src.Target), source.StateOf(src, c, x.Node.Wall()), math.Round(c.PerSecond*100) / 100,
			int64(c.Received), int64(c.Stored), int64(c.Duplicates), all, int64(c.Refused), int64(c.Lost),
			lag, float64(c.Behind.Milliseconds()) / 1000, instantOrNil(c.LastAt), orNil(cmp.Or(src.Reason, c.Error)), instantOrNil(c.ErrorAt),
			orNil(source.ShownOptions(src)), orNil(src.URL), orNil(src.Mapping),
			orNil(src.Where), int64(c.Skipped), int64(c.Deleted), int64(c.Rounded),
			int64(c.Outdated), int64(c.Erased), int64(c.Suppressed), int64(c.Widened), int64(c.Unmatched),
			waiting, int64(c.Expired),
		})
	}
	return x.table(sourceColumns, rows...)
}

// How many parked messages one record has.
const (
	parkedAtOnce      = 256
	parkedBytesAtOnce = 8 << 20
)

// showSourceParked lists the messages that a source could not store, in several records if there are many.
func (x *Statement) showSourceParked(ctx context.Context, stmt *ast.ShowSourceParked) error {
	sch, err := x.Schema()
	if err != nil {
		return err
	}
	src, err := FindSource(x.Node.Catalog(), sch, stmt.Source)
	if err != nil {
		return err
	}
	columns := schemaOf([]column{{"at", timeColumn}, {"contact", textColumn}, {"reason", textColumn}, {"message", textColumn}, {"question", textColumn}})
	if err := x.beginBeforeRead(ctx, sch, columns); err != nil {
		return err
	}
	var rows [][]any
	size := 0
	err = x.Sources.ShowParked(ctx, src, func(p source.Parked) (err error) {
		var question []byte
		if p.Question != nil {
			question, _ = json.Marshal(p.Question) // cannot fail for these types
		}
		rows = append(rows, []any{arrow.Timestamp(p.At), orNil(p.Contact), p.Reason, orNil(p.Message), orNil(string(question))})
		size += len(p.Message)
		if len(rows) == parkedAtOnce || size >= parkedBytesAtOnce {
			err = x.record(columns, rows)
			rows, size = nil, 0
		}
		return err
	})
	if err != nil {
		return err
	}
	return x.record(columns, rows)
}
