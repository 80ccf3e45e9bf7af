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
	// ExactIDs says that ids and keys are matched only as they are written.
	ExactIDs bool
	// SkipsBadRows says that a rejected row does not stop the load.
	SkipsBadRows bool
	// AfterCutOff says that this run supersedes an interrupted one, which the catalog no longer shows.
	AfterCutOff bool
	// InsideRun marks a dry run within a real load, whose unfinished catalog record must not be mistaken for an interruption.
	InsideRun bool
	// Partitions are the properties that are filled from the paths of the files.
	Partitions []Partition
	// LeftOutFolders are the folders that the statement names, and for which the type has no place.
	LeftOutFolders []string
	// StartsLoosely says that the source has computed the start of the range to replace by its own clock and zone.
	StartsLoosely bool
	// SharesBounds says that the source was given the exact bounds of that range.
	SharesBounds bool
	// Extent, if set, is the extent seen by the run that this one resumes. All rows of that run lay outside it.
	Extent *match.Span
	Memory reserve.Account // may be nil
	Parts  *Parts          // nil unless the COPY is one of several that are one load

	// CanRestart says that the caller can reread the rows, and handles ErrAllNew.
	CanRestart bool
	// Flush waits until the changes of Finish so far are applied. It may be nil in a dry run.
	Flush func(context.Context) (Overtaken, error)
	// Lost, unless nil, is called after the last row. It names the properties whose keys of JSON no row has had, and which a
	// correction therefore must not clear.
	Lost func() []string
	// FileOf names the file that has a row. It is nil if there is only one.
	FileOf func(row int64) string
}

// ErrAllNew stops a load before its first write. All rows are new, but after a crash no comparison could tell which were stored.
// The caller must store them with a positional load. The tally is valid.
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

// Begin starts a comparison. For events it reads the extent, so it must precede the first write.
func Begin(ctx context.Context, cfg Config, sch *schema.Schema) (*Load, error) {
	memory := newBudget(cfg.Memory)
	if !HasEvents(sch, cfg.Stmt.Target.Name) {
		return &Load{records: &records{Config: cfg, memory: memory, attrs: sch.Attrs}}, nil
	}
	e := &events{Config: cfg, memory: memory, rejected: newRejectedRows()}
	return &Load{events: e}, e.begin(ctx, sch)
}

// Add takes a mapped batch and returns the rows to write now, or nil. Look-up rows are only counted, and the caller must write
// them all.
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

// Extent returns the time range of the stored events when the load began. The rows must be events.
func (l *Load) Extent() match.Span { return l.events.stored }

// KeyCheck returns what the rows need that are stored after ErrAllNew. It is nil without a key.
func (l *Load) KeyCheck() *change.EventCheck { return l.events.keyCheck() }

// MayRefuse says whether Finish could refuse the load, given whether the rows have an event_id. l may be nil.
func (l *Load) MayRefuse(hasEventIDs bool) bool {
	if l == nil || l.events == nil {
		return false
	}
	e := l.events
	hasIDs := (e.hasID || e.checksIDs && hasEventIDs) && !e.hasDistinctIDs
	return !e.stored.Empty() || (hasIDs || e.Options.HasKey()) && !e.Options.choosesAmongRepeats()
}

// IsFirst says whether the rows are events that only add to an empty type, and have no key. Their ids and their files can then conflict
// only with each other. l may be nil.
func (l *Load) IsFirst() bool {
	if l == nil || l.events == nil {
		return false
	}
	e := l.events
	return e.stored.Empty() && e.Parts == nil && !e.Options.Replaces() && !e.Options.HasKey() && e.Stmt.By == nil
}

// AssumeDistinctIDs tells a first load that no two of its rows have one id, so that it need not hold them.
func (l *Load) AssumeDistinctIDs() { l.events.hasDistinctIDs = true }

// FollowsCutOff says whether an earlier load into the type was cut off. The rows must be events.
func (l *Load) FollowsCutOff() bool { return l.events.afterCutOff }

// comparesEvents says whether the rows are events that meet the stored ones. l may be nil.
func (l *Load) comparesEvents() bool {
	return l != nil && l.events != nil && !l.events.Options.AllNew()
}

// Held returns how many rows wait for Finish. l may be nil.
func (l *Load) Held() int64 {
	if l == nil || l.events == nil {
		return 0
	}
	return l.events.heldRows
}

// Write stores a change. rows is how many rows of the file it has. The change is valid until Write returns.
type Write func(ch *change.Change, rows int) error

// LeftOut receives rows that are dropped without being equal to a stored event. Their Row field only identifies the file.
type LeftOut func([]tabular.RowError) error

// Finish compares the held rows and passes the resulting changes to write. It may be called after a partial read, unless the load
// replaces events. If it fails before the first write, no held row may be stored. leftOut may be nil.
func (l *Load) Finish(ctx context.Context, write Write, leftOut LeftOut) (Tally, error) {
	if l.failed != nil {
		return Tally{}, l.failed
	}
	if l.events != nil {
		err := l.events.finish(ctx, write, leftOut)
		l.events.tally.Answered = l.events.Options.Accepted.Given()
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
