package diff

import (
	"cmp"
	"context"
	"errors"
	"math"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Config is one COPY.
type Config struct {
	Stmt    *ast.CopyFrom
	Options Options
	Ask     Ask
	DryRun  bool // nothing is written, so only the comparison can count
	// AfterCutOff says that this run has taken the place of one that was cut off, which the catalog then no longer shows.
	AfterCutOff bool
	// InsideRun says that this dry run is a part of a load, whose record in the catalog looks like one that was cut off.
	InsideRun bool
	// Partitions are the properties that are filled from the paths of the files.
	Partitions []Partition
	// StartsLoosely says that the source has computed the start of the range to replace by its own clock and zone.
	StartsLoosely bool
	// Extent is that of an earlier run which this one goes on with, and whose rows all lay outside of it. It may be nil.
	Extent *match.Span
	Memory reserve.Account // may be nil
	Parts  *Parts          // nil unless the COPY is one of several that are one load

	// CanRestart says that the caller can read the rows again, and answers ErrAllNew.
	CanRestart bool
	// Reworded returns the text of the statement with some options more.
	Reworded func([]ast.Option) string
	// FileOf names the file that has a row. It is nil if there is only one.
	FileOf func(row int64) string
}

// ErrAllNew ends a load before its first write. All its rows are new, but after a kill no comparison could tell which of them are in.
// The caller is to store them in a load that goes on by position. The tally is valid.
var ErrAllNew = errors.New("all rows are new events")

func newBudget(account reserve.Account) *reserve.Budget {
	return &reserve.Budget{Limit: math.MaxInt64, Lease: reserve.Lease{Account: account}}
}

// Load compares the batches of one COPY, in their order. It is used by one goroutine at a time, and must be closed.
type Load struct {
	events  *events  // nil unless the rows are events
	records *records // nil if they are
	failed  error    // of Add; some held rows may then lack their candidates, and would seem new
}

// Begin asks what must be known before the first row is written.
func Begin(ctx context.Context, cfg Config, sch *schema.Schema) (*Load, error) {
	memory := newBudget(cfg.Memory)
	if !HasEvents(sch, cfg.Stmt.Target.Name) {
		return &Load{records: &records{Config: cfg, memory: memory, attrs: sch.Attrs}}, nil
	}
	e := &events{Config: cfg, memory: memory, rejected: newRejectedRows()}
	return &Load{events: e}, e.begin(ctx, sch)
}

// Add takes what a batch was mapped to. It returns the rows that are to be written now, nil if there are none. Rows of a look-up
// are only counted, and are all to be written.
func (l *Load) Add(ctx context.Context, batch *tabular.Batch, mapped *ingest.Result, plan *write.MappingPlan) (change.Part, error) {
	if l.events != nil && !l.events.Options.replaceRange.Empty() {
		if err := l.events.noteRejected(ctx, mapped); err != nil {
			l.failed = err
			return nil, err
		}
	}
	switch {
	case mapped.Rows == 0:
		return nil, nil
	case l.events != nil:
		part, err := l.events.add(ctx, batch, mapped, plan)
		l.failed = cmp.Or(l.failed, err)
		return part, err
	}
	return l.records.add(ctx, mapped, plan)
}

// Extent returns the time of the stored events when the load began. The rows must be events.
func (l *Load) Extent() match.Span { return l.events.stored }

// MayRefuse says whether Finish may end the load for what the stored events are. l may be nil.
func (l *Load) MayRefuse() bool {
	if l == nil || l.events == nil || l.events.stored.Empty() {
		return false
	}
	return l.events.Options.rows == "" || l.events.Options.Replaces() || len(l.events.Options.scope.columns) > 0
}

// FollowsCutOff says whether an earlier load into the type was cut off. The rows must be events.
func (l *Load) FollowsCutOff() bool { return l.events.afterCutOff }

// Held returns how many rows wait for Finish. l may be nil.
func (l *Load) Held() int64 {
	if l == nil || l.events == nil {
		return 0
	}
	return l.events.heldRows
}

// Write stores a change. rows is how many rows of the file it has. The change is valid until Write returns.
type Write func(ch *change.Change, rows int) error

// LeftOut gets rows that are neither stored nor in already. Their Row only tells the file.
type LeftOut func([]tabular.RowError) error

// Finish compares the rows that were held back, and hands the changes to write. It may follow a part of the file, unless the
// load replaces events. An error before the first call of write means that no held row is to be stored. leftOut may be nil.
func (l *Load) Finish(ctx context.Context, write Write, leftOut LeftOut) (Tally, error) {
	if l.failed != nil {
		return Tally{}, l.failed
	}
	if l.events != nil {
		err := l.events.finish(ctx, write, leftOut)
		return l.events.tally, err
	}
	return l.records.finish(ctx)
}

// Close gives back memory and temporary files. l may be nil.
func (l *Load) Close() {
	switch {
	case l == nil:
	case l.events != nil:
		l.events.close()
	default:
		l.records.close()
	}
}

// namesOf returns the names of a mapping's attributes, properties or columns, by the IDs that they have in its changes.
func namesOf(plan *write.MappingPlan) map[uint32]string {
	names := map[uint32]string{}
	if plan.Event == nil && plan.Table == nil {
		names[uint32(schema.AttrCreatedAt)] = "created_at"
	}
	for _, a := range plan.Attrs {
		names[uint32(a.Attr.ID)] = a.Attr.Name
	}
	for _, p := range plan.Props {
		names[uint32(p.Prop.ID)] = p.Prop.Name
	}
	for _, c := range plan.Columns {
		names[uint32(c.Column)] = plan.Table.Columns[c.Column].Name
	}
	return names
}

func encode(dst []byte, part change.Part) []byte {
	return change.Encode(dst, &change.Change{Parts: []change.Part{part}})
}
