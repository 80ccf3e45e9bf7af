package contactsets

import (
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Conditions beyond these sizes stay open. They count comparisons and values, with those of the segments that a condition names.
const (
	maxNodes    = 20_000
	maxAllNodes = 1 << 20
)

// Versions returns the versions of a schema's look-ups and lists, in its order. They are the same on every node that has the same rows.
func Versions(sch *schema.Schema, rows catalog.Tables) []uint64 {
	versions := make([]uint64, len(sch.Tables))
	for i, t := range sch.Tables {
		versions[i] = rows.Table(t.ID).Version()
	}
	return versions
}

// compiled is the conditions of one version of a schema and of its tables. It is immutable.
type compiled struct {
	schema     *schema.Schema
	zone       *calendar.Zone
	versions   []uint64
	sets       []Set
	conditions []*condition       // by set; nil of a static segment
	rules      *incremental.Rules // of the conditions of one contact; the id of each is the place of its set

	olderRules olderRules
}

// olderRules are the answers of the tables that change the meaning of a condition at an upgrade; see bind.OlderRules.
type olderRules struct{ exactBesideFloat, roundsAddends bool }

func olderRulesOf(rows catalog.Tables) olderRules {
	return olderRules{rows.ExactBesideFloat(), rows.RoundsAddends()}
}

// condition is that of one set.
type condition struct {
	bind   func(clock int64) (*plan.Query, error) // COUNT with the condition
	tables []int                                  // that it uses, as places in the schema
	nodes  int
	own    *incremental.Segment // nil unless it depends on the contact alone
	ranked *ranked              // nil unless it compares with the population
}

// compile binds the conditions of a schema. It takes those from an older compilation of the same schema whose tables have not changed.
func compile(sch *schema.Schema, rows catalog.Tables, clock int64, older *compiled) (*compiled, error) {
	zone, err := bind.Zone(sch)
	if err != nil {
		return nil, err
	}
	c := &compiled{schema: sch, zone: zone, versions: Versions(sch, rows), sets: Sets(sch), olderRules: olderRulesOf(rows)}
	c.conditions = make([]*condition, len(c.sets))
	var own []*incremental.Segment
	budget := maxAllNodes
	for i, set := range c.sets {
		if set.Segment.Static() {
			continue
		}
		if older != nil && older.conditions[i].fits(older.versions, c.versions) {
			c.conditions[i] = older.conditions[i]
		} else {
			c.conditions[i] = c.newCondition(i, rows, clock, min(budget, maxNodes))
		}
		budget -= c.conditions[i].nodes
		if c.conditions[i].own != nil {
			own = append(own, c.conditions[i].own)
		}
	}
	c.rules = incremental.NewRules(sch, own, nil)
	return c, nil
}

// fits says whether the condition means the same under two lists of versions.
func (c *condition) fits(a, b []uint64) bool {
	return !slices.ContainsFunc(c.tables, func(t int) bool { return a[t] != b[t] })
}

// newCondition compiles the condition of a set. It stays open (neither own nor ranked) if it cannot be bound, needs transitions, or has
// budget nodes or more.
func (c *compiled) newCondition(place int, rows catalog.Tables, clock int64, budget int) *condition {
	set, sch := c.sets[place], c.schema
	stmt := &ast.Count{Where: set.Condition()}
	if set.Part == nil { // a reference would parse the text each time that it is bound
		if tree, err := parse.Condition(set.Segment.Text); err == nil {
			stmt.Where = tree
		}
	}
	cond := &condition{bind: func(clock int64) (*plan.Query, error) {
		return bind.Query(stmt, sch, bind.Options{Clock: clock, Tables: rows, Segment: set.Segment})
	}}
	// A trial binding tells which tables the condition uses, what it depends on, and how large it is.
	used := &usedTables{Tables: rows, schema: sch}
	q, err := bind.Query(stmt, sch, bind.Options{Clock: clock, Tables: used, Segment: set.Segment})
	cond.tables = used.places
	if err != nil || q.Where == nil || slices.ContainsFunc(q.Relatives, isHistory) {
		return cond
	}
	size := plan.Size(q.Where, maxNodes)
	if size >= budget {
		return cond
	}
	cond.nodes = size
	if len(q.Relatives) > 0 {
		cond.ranked = newRanked()
		return cond
	}
	cond.own = c.segment(place, func(clock int64) (plan.Expr, error) {
		q, err := cond.bind(clock)
		if err != nil {
			return nil, err
		}
		return q.Where, nil
	})
	return cond
}

func (c *compiled) segment(place int, bound func(clock int64) (plan.Expr, error)) *incremental.Segment {
	return &incremental.Segment{ID: schema.SegmentID(place), Zone: c.zone, Refresh: incremental.Exact, Bind: bound}
}

func isHistory(r plan.Relative) bool {
	_, ok := r.(*plan.History)
	return ok
}

// usedTables records which tables a binder reads.
type usedTables struct {
	catalog.Tables
	schema *schema.Schema
	places []int
}

func (u *usedTables) note(id schema.TableID) {
	place := slices.IndexFunc(u.schema.Tables, func(t schema.Table) bool { return t.ID == id })
	if place >= 0 && !slices.Contains(u.places, place) {
		u.places = append(u.places, place)
	}
}

func (u *usedTables) Lookup(id schema.TableID) plan.LookupRows {
	u.note(id)
	return u.Tables.Lookup(id)
}

func (u *usedTables) List(id schema.TableID) bind.ListRows {
	u.note(id)
	return u.Tables.List(id)
}

// lookup returns a Lookup over some rules. It leaves open the conditions that the rules lack, and those that use a table of which the
// caller has another version.
func (c *compiled) lookup(rules *incremental.Rules, clock int64, callerVersions []uint64) *Lookup {
	l := &Lookup{schema: c.schema, sets: c.sets, rules: new(rules.Lookup(clock)), before: make([]scalar.Tri, len(c.sets))}
	for i, cond := range c.conditions {
		if cond != nil && (cond.own == nil && !rules.Has(schema.SegmentID(i)) || !cond.fits(c.versions, callerVersions)) {
			l.before[i] = scalar.Unknown
		}
	}
	return l
}
