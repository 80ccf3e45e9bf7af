package incremental

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Segment defines one live segment. It must not be changed once it is in Rules. Later Rules can share it, and so reuse its
// template.
type Segment struct {
	ID      schema.SegmentID
	Zone    *calendar.Zone
	Refresh int64 // the interval in ms at which terms without edges see the clock move, or Exact
	// Bind returns a new plan of the condition at a clock, without relatives. It must depend only on the clock, and be safe
	// for concurrent use.
	Bind func(clock int64) (plan.Expr, error)

	// Derivation is the version of how transitions are derived, the same for all segments of Rules. 0 counts as the first.
	Derivation int
	// Relative says that the condition has boundaries, so that its transitions wait for a round that confirms them.
	Relative bool

	newest atomic.Pointer[template]
}

// DerivationOfCauses is the first derivation in which transitions have causes and are held back, and the history of segments is
// stored in the shard. Replaying an older log must reproduce its original transitions.
const DerivationOfCauses = 2

// Exact is the Refresh of a segment whose clock does not move in steps. It has no edges, so it serves a Lookup and no Tracker.
const Exact = 0

// maxNodes limits the size of a condition, because each template binds it dozens of times and cannot be cancelled.
const maxNodes = 20_000

// Check returns an error if the condition cannot be evaluated.
func (s *Segment) Check(clock int64) error {
	cond, err := s.Bind(clock)
	if err != nil {
		return err
	}
	if plan.Size(cond, maxNodes) >= maxNodes {
		return diag.New(diag.Limit, diag.Span{}, "with the segments that it names, its condition has more than %d comparisons and values", maxNodes)
	}
	_, err = scalar.Compile(cond, scalar.Env{Clock: clock, Zone: s.Zone})
	return err
}

// template returns the template for a clock. It renews one that is past half its lifetime, so that segments expire together
// instead of each forcing a new program.
func (s *Segment) template(clock int64) *template {
	t := s.newest.Load()
	if t == nil || clock < t.from || clock > t.to || clock > t.from+lookAhead/2 {
		t = s.templateAt(clock)
		s.newest.Store(t)
	}
	return t
}

// Rules are the live segments of a base. They are immutable, and shared by the base's shards on a node.
type Rules struct {
	schema   *schema.Schema
	segments []*Segment         // ascending by id
	ids      []schema.SegmentID // the segments' ids, for fast lookup

	derivation int
	relative   []schema.SegmentID // ascending

	compiling sync.Mutex
	inherited *network                   // the previous rules' network, until a program is compiled
	programs  atomic.Pointer[[]*program] // the newest first: shards are at different clocks
}

// keptPrograms is how many programs Rules remember.
const keptPrograms = 4

// program is the compiled form of the rules for a range of clocks.
type program struct {
	*network
	histories
	rules    *Rules
	keys     []string  // of each segment's template
	unbound  []formula // the segments whose condition is always unknown
	from, to int64     // ms, both included
}

// NewRules returns the rules for segments that are bound to sch. If they only add segments to older, which may be nil, its
// compiled terms are reused.
func NewRules(sch *schema.Schema, segments []*Segment, older *Rules) *Rules {
	r := &Rules{schema: sch, segments: slices.Clone(segments)}
	slices.SortFunc(r.segments, func(a, b *Segment) int { return int(a.ID) - int(b.ID) })
	for _, s := range r.segments {
		r.ids = append(r.ids, s.ID)
		r.derivation = s.Derivation
		if s.Relative {
			r.relative = append(r.relative, s.ID)
		}
	}
	r.programs.Store(new([]*program))
	if older != nil {
		if programs := *older.programs.Load(); len(programs) > 0 {
			r.inherited = programs[0].network
		}
	}
	return r
}

// Has reports whether a segment is among the rules.
func (r *Rules) Has(id schema.SegmentID) bool {
	_, ok := r.indexOf(id)
	return ok
}

func (r *Rules) isRelative(id schema.SegmentID) bool {
	_, found := slices.BinarySearch(r.relative, id)
	return found
}

// MissingIn returns the segments that other rules lack. nil has none.
func (r *Rules) MissingIn(other *Rules) (ids []schema.SegmentID) {
	for i := 0; r != nil && i < len(r.segments); i++ {
		s := r.segments[i]
		kept := other != nil && (i < len(other.segments) && other.segments[i] == s || other.Has(s.ID))
		if !kept {
			ids = append(ids, s.ID)
		}
	}
	return ids
}

func (r *Rules) indexOf(id schema.SegmentID) (int, bool) {
	return slices.BinarySearch(r.ids, id)
}

// Prepare compiles what trackers will need at a clock and in the second after it, so that no write waits for that.
func (r *Rules) Prepare(clock int64) {
	if p := r.at(clock); p.to < clock+1000 {
		r.at(p.to + 1)
	}
}

func (r *Rules) compiled(clock int64) *program {
	for _, p := range *r.programs.Load() {
		if p.from <= clock && clock <= p.to {
			return p
		}
	}
	return nil
}

// at returns the program for a clock, and compiles it if necessary.
func (r *Rules) at(clock int64) *program {
	if p := r.compiled(clock); p != nil {
		return p
	}
	r.compiling.Lock()
	defer r.compiling.Unlock()
	if p := r.compiled(clock); p != nil {
		return p
	}
	p := &program{rules: r, keys: make([]string, 0, len(r.segments)), from: math.MinInt64, to: math.MaxInt64 - 1}
	conds := make([]plan.Expr, len(r.segments))
	templates := make([]*template, len(r.segments))
	for i, s := range r.segments {
		t := s.template(clock)
		conds[i] = t.cond
		templates[i] = t
		p.keys = append(p.keys, t.key)
		if isUnbound(t.cond) {
			p.unbound = append(p.unbound, formula{id: s.ID})
		}
		p.from, p.to = max(p.from, t.from), min(p.to, t.to)
	}
	p.histories = historiesOf(r.segments, templates)

	// Renewed templates usually have the same keys, so the network need not be linked again.
	older := *r.programs.Load()
	if i := slices.IndexFunc(older, func(o *program) bool { return slices.Equal(o.keys, p.keys) }); i >= 0 {
		p.network = older[i].network
	} else {
		p.network = link(r, conds, clock)
		r.inherited = nil
	}
	r.programs.Store(new(append([]*program{p}, older[:min(len(older), keptPrograms-1)]...)))
	return p
}

// differing returns the segments that two programs have with different templates.
func differing(a, b *program) (ids []schema.SegmentID) {
	old := a.formulas
	k := 0
	for i, f := range b.formulas {
		for k < len(old) && old[k].id < f.id {
			k++
		}
		if k < len(old) && old[k].id == f.id && a.keys[k] != b.keys[i] {
			ids = append(ids, f.id)
		}
	}
	return ids
}
