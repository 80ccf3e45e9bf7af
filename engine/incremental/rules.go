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

// Segment is the definition of one live segment. It must not be changed once Rules have it. Later Rules may have it too, and
// need not bind it again then.
type Segment struct {
	ID      schema.SegmentID
	Zone    *calendar.Zone
	Refresh int64 // ms: the steps in which the clock moves where a term has no edges, or Exact
	// Bind returns the condition under a clock, without relatives, in nodes of its own. It depends on nothing but the clock, and
	// is called by several goroutines.
	Bind func(clock int64) (plan.Expr, error)

	// Derivation is the version of how transitions are derived, the same for all segments of Rules. 0 counts as the first.
	Derivation int
	// Relative says that the condition has boundaries, so that its transitions wait for a round that confirms them.
	Relative bool

	newest atomic.Pointer[template]
}

// DerivationOfCauses is the first derivation in which transitions have causes and are held back, and the history of segments lies
// in the shard. Replaying an older log must give the transitions that it gave.
const DerivationOfCauses = 2

// Exact is the Refresh of a segment whose clock does not move in steps. It has no edges, so it serves a Lookup and no Tracker.
const Exact = 0

// maxNodes bounds a condition, which is bound dozens of times for each template, and nobody can cancel that.
const maxNodes = 20_000

// Check says why the condition cannot be evaluated, or nil.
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

// template returns the template of a clock. One that is about to end is renewed with the others, so that a thousand segments
// do not each make a program of their own.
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
	ids      []schema.SegmentID // theirs, among which each transition is looked up

	derivation int
	relative   []schema.SegmentID // ascending

	compiling sync.Mutex
	inherited *network                   // of the rules before, until a program is compiled
	programs  atomic.Pointer[[]*program] // the newest first: shards are at different clocks
}

// keptPrograms is how many programs Rules remember.
const keptPrograms = 4

// program is the rules for a span of clocks.
type program struct {
	*network
	histories
	rules    *Rules
	keys     []string  // of each segment's template
	open     []formula // of the segments whose templates say nothing
	from, to int64     // ms, both included
}

// NewRules returns the rules of segments that are bound to a schema. If they only add segments to older rules, which may be nil,
// what those have compiled is used again.
func NewRules(sch *schema.Schema, segments []*Segment, older *Rules) *Rules {
	r := &Rules{schema: sch, segments: slices.Clone(segments)}
	slices.SortFunc(r.segments, func(a, b *Segment) int { return int(a.ID) - int(b.ID) })
	for _, s := range r.segments {
		r.ids = append(r.ids, s.ID)
		if r.derivation = s.Derivation; s.Relative {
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

// Has says whether a segment is among the rules.
func (r *Rules) Has(id schema.SegmentID) bool {
	_, ok := r.place(id)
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
		if kept := other != nil && (i < len(other.segments) && other.segments[i] == s || other.Has(s.ID)); !kept {
			ids = append(ids, s.ID)
		}
	}
	return ids
}

func (r *Rules) place(id schema.SegmentID) (int, bool) {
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

// at returns the program of a clock.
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
	conds, templates := make([]plan.Expr, len(r.segments)), make([]*template, len(r.segments))
	for i, s := range r.segments {
		t := s.template(clock)
		conds[i], templates[i], p.keys = t.cond, t, append(p.keys, t.key)
		if isUnbound(t.cond) {
			p.open = append(p.open, formula{id: s.ID})
		}
		p.from, p.to = max(p.from, t.from), min(p.to, t.to)
	}
	p.histories = historiesOf(r.segments, templates)
	older := *r.programs.Load()
	if i := slices.IndexFunc(older, func(o *program) bool { return slices.Equal(o.keys, p.keys) }); i >= 0 {
		p.network = older[i].network
	} else {
		p.network, r.inherited = link(r, conds, clock), nil
	}
	r.programs.Store(new(append([]*program{p}, older[:min(len(older), keptPrograms-1)]...)))
	return p
}

// differing returns the segments that two programs have with different templates.
func differing(a, b *program) (ids []schema.SegmentID) {
	old, k := a.formulas, 0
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
