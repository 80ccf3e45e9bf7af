package pgd

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/fastpath"
)

// This file runs one statement in every way that it can run, and compares the answers. every_way_test.go draws the statements.

// budgets are the callers' limits of memory in MB, from the least that a caller can have. A broadcast may take 1/64 of it, and a CTE 1/8.
var budgets = []int{1, 2, 4, 16}

// caches answer a statement that comes again. They are off until its last runs, or they would answer in place of the other ways.
var caches = []fastpath.Path{fastpath.ResultCache, fastpath.PointQuery}

// deployment is a server with one copy of the base shop.
type deployment struct {
	name    string
	spread  int
	service *api.Service
	callers map[int]*api.Session // by budget; 0 has the default limits
}

// way is one way to run a statement.
type way struct {
	*deployment
	budget int
	off    []fastpath.Path
}

func (w way) String() string {
	return fmt.Sprintf("%s, memory %d MB, without %q", w.name, w.budget, w.off)
}

func (w way) without(paths ...fastpath.Path) way {
	w.off = slices.Concat(w.off, paths)
	return w
}

// queryCase is a text, and what is needed to compare its answers.
type queryCase struct {
	text      string
	dialect   ast.Dialect
	unordered bool
	// nestedAs, if not empty, is the statement whose answer this one has when it is not flattened.
	nestedAs string
}

// outcome is what a statement has given in one way. It is an api.Sink.
type outcome struct {
	columns, types, rows []string
	err                  error
	asked                []fastpath.Path
}

func (o *outcome) Begin(s *arrow.Schema) error {
	for _, f := range s.Fields() {
		o.columns = append(o.columns, f.Name)
		o.types = append(o.types, f.Type.String())
	}
	return nil
}

func (o *outcome) Message(text string) error {
	o.rows = append(o.rows, text)
	return nil
}

func (o *outcome) Record(rec arrow.Record) error {
	for row := range int(rec.NumRows()) {
		var cells []string
		for _, c := range rec.Columns() {
			cell := c.ValueStr(row)
			if cell == "-0" { // zero's sign is no part of the language
				cell = "0"
			}
			cells = append(cells, cell)
		}
		o.rows = append(o.rows, "|"+strings.Join(cells, "|"))
	}
	return nil
}

func (o *outcome) String() string {
	if o.err != nil {
		return o.err.Error()
	}
	return fmt.Sprintf("%.40q %v, %d rows %.700s", o.columns, o.types, len(o.rows), fmt.Sprintf("%.100q", o.rows))
}

// code is empty if the statement has succeeded.
func (o *outcome) code() diag.Code {
	if o.err == nil {
		return ""
	}
	if known, ok := errors.AsType[*diag.Error](o.err); ok {
		return known.Code
	}
	return diag.Internal
}

// valueError matches the hints that answer.Failure gives for an undefined result and for a failed cast.
var valueError = regexp.MustCompile(`keep such values out|TRY_CAST makes null of such a value`)

// failsOnValue reports an error that depends on which values were computed. A plan may skip those that the answer does not need (rule 4.8).
func (o *outcome) failsOnValue() bool {
	return o.code() == diag.Overflow || o.err != nil && valueError.MatchString(o.err.Error())
}

func (o *outcome) isRefused() bool { return o.err != nil && !o.failsOnValue() }

// tally counts what a whole test has run.
type tally struct {
	statements, runs         int
	conditions, liveSegments int
	rewritten                map[string]int // statements that were compared with each kind of rewriting
	answered                 map[ast.Dialect]int
	budgeted, limited        map[int]int           // runs by budget, and those that ended with LIMIT
	switched                 map[fastpath.Path]int // answers that were equal with and without a path
	skippedValues            int                   // runs that differed as the language allows
}

func newTally() *tally {
	return &tally{rewritten: map[string]int{}, answered: map[ast.Dialect]int{}, budgeted: map[int]int{}, limited: map[int]int{}, switched: map[fastpath.Path]int{}}
}

// ways has the same base in several deployments.
type ways struct {
	*testing.T
	*tally
	deployments []*deployment
	zone        *calendar.Zone // in which statements are asked; nil: the base's
	random      *rand.Rand     // only chooses ways, so that a seed gives the same statements whatever their plans are
}

// startWays starts servers whose clock stands still. fill creates the base in each.
func startWays(t *testing.T, counts *tally, seed uint64, clockMS int64, fill func(*deployment)) *ways {
	clock := func() int64 { return clockMS }
	w := &ways{T: t, tally: counts, random: rand.New(rand.NewPCG(seed, 2))}
	for _, spread := range []int{1, 16} {
		n := fixture.Node(t, node.Config{Clock: clock})
		w.deployments = append(w.deployments, &deployment{name: fmt.Sprint("spread ", spread), spread: spread, service: api.New(n, api.Config{})})
	}
	if !testing.Short() { // the groups have different leaders, so plans and rows must travel
		cluster := clustertest.Start(t, clustertest.Options{Nodes: 3, Configure: func(_ int, cfg *node.Config) { cfg.Clock = clock }})
		w.deployments = append(w.deployments, &deployment{name: "three nodes", spread: 4, service: cluster.Service(0)})
	}
	for _, d := range w.deployments {
		fill(d)
		d.callers = map[int]*api.Session{0: d.service.Local()}
		for _, budget := range budgets {
			d.callers[budget] = w.logIn(d, budget)
		}
	}
	return w
}

func (w *ways) logIn(d *deployment, budget int) *api.Session {
	created := w.must(d, fmt.Sprintf("CREATE TOKEN small%d ROLES admin ON shop WITH (memory = %[1]dMB)", budget))
	_, token, _ := strings.Cut(created.rows[0], "now: ")
	session, err := d.service.Login(w.Context(), auth.Credentials{Token: token}, "")
	if err != nil {
		w.Fatal(err)
	}
	return session
}

func (w *ways) run(how way, s queryCase) *outcome {
	w.runs++
	o := &outcome{}
	o.asked = fastpath.Without(how.off, func() {
		_, o.err = how.callers[how.budget].Query(w.Context(), api.Request{Base: "shop", Text: s.text, Dialect: s.dialect, Zone: w.zone}, o)
	})
	if o.code() == diag.Internal {
		w.Errorf("%s\nin the dialect %v, %v: %v", s.text, s.dialect, how, o)
	}
	if s.unordered {
		slices.Sort(o.rows)
	}
	return o
}

func (w *ways) must(d *deployment, text string) *outcome {
	w.Helper()
	o := w.run(way{deployment: d}, queryCase{text: text})
	if o.err != nil {
		w.Fatalf("%s\n%s: %v", text, d.name, o)
	}
	return o
}

// usual returns the way with which all others are compared.
func (w *ways) usual() way { return way{deployment: w.deployments[0], off: caches} }

// anywhere returns the usual way in some deployment, mostly in the one where a statement costs least.
func (w *ways) anywhere() way {
	how := w.usual()
	if w.random.IntN(4) == 0 {
		how.deployment = oneOf(w.random, w.deployments)
	}
	return how
}

// check runs a query in every way, and returns the outcome of the usual one.
func (w *ways) check(s queryCase) *outcome {
	w.statements++
	c := &crossCheck{ways: w, queryCase: s, want: w.run(w.usual(), s)}
	if c.want.isRefused() {
		return c.want
	}
	if c.want.err == nil {
		w.answered[s.dialect]++
	}

	// Deployments ask for different paths. Each path is switched off in the first that asks for it, so their order varies.
	asked := map[*deployment][]fastpath.Path{w.deployments[0]: c.want.asked}
	for _, d := range w.deployments[1:] {
		asked[d] = c.compare(way{deployment: d, off: caches}).asked
	}
	first := w.anywhere()
	c.switchEach(first, asked[first.deployment])
	for _, d := range w.deployments {
		c.switchEach(way{deployment: d, off: caches}, asked[d])
	}
	if len(c.tried) > 1 {
		c.compare(way{deployment: w.anywhere().deployment, off: fastpath.All})
	}

	limits := []int{budgets[0]}
	if strings.Count(s.text, "SELECT") > 1 || strings.Contains(s.text, "JOIN") { // it may have a broadcast or a CTE
		limits = append(limits, oneOf(w.random, budgets[1:]))
	}
	for _, budget := range limits {
		how := w.anywhere()
		how.budget = budget
		c.compare(how)
	}
	c.useCaches()
	return c.want
}

// crossCheck is the runs of one statement.
type crossCheck struct {
	*ways
	queryCase
	want     *outcome
	tried    []fastpath.Path // that were switched off
	cachedIn *deployment     // where a cache would have answered, or nil
	reported bool
}

// switchEach repeats a run without each path that it asked for. The general path may ask for further ones, which are then switched off too.
func (c *crossCheck) switchEach(how way, asked []fastpath.Path) {
	untried := slices.DeleteFunc(slices.Clone(asked), func(p fastpath.Path) bool { return slices.Contains(c.tried, p) || slices.Contains(caches, p) })
	c.tried = append(c.tried, untried...)
	for _, p := range untried {
		got := c.compare(how.without(p))
		c.countSwitch(p, got)
		c.switchEach(how.without(p), got.asked)
	}
}

// useCaches runs the statement once to fill the caches, and once to read them.
func (c *crossCheck) useCaches() {
	if c.cachedIn == nil {
		return
	}
	c.compare(way{deployment: c.cachedIn})
	got := c.compare(way{deployment: c.cachedIn})
	for _, p := range caches {
		c.countSwitch(p, got)
	}
}

func (c *crossCheck) countSwitch(p fastpath.Path, got *outcome) {
	if cmp.Or(c.want.err, got.err) == nil && slices.Contains(got.asked, p) {
		c.switched[p]++
	}
}

func (c *crossCheck) compare(how way) *outcome {
	want := c.want
	got := c.run(how, c.queryCase)
	if slices.ContainsFunc(caches, func(p fastpath.Path) bool { return slices.Contains(got.asked, p) }) {
		c.cachedIn = how.deployment
	}
	c.budgeted[how.budget]++
	leftNested := slices.Contains(how.off, fastpath.Unnest) && slices.Contains(got.asked, fastpath.Unnest)
	if leftNested && c.nestedAs != "" {
		want = c.run(c.usual(), queryCase{text: c.nestedAs, dialect: c.dialect})
	}
	if leftNested {
		want, got = atCommonScales(c.queryCase, want, got)
	}
	bothAnswer := got.err == nil && want.err == nil
	// Muster's dialect names a column without an alias by its expression, which unnesting has rewritten.
	sameNames := slices.Equal(got.columns, want.columns) || leftNested && c.dialect == ast.Muster
	switch {
	case bothAnswer && sameNames && slices.Equal(got.types, want.types) && slices.Equal(got.rows, want.rows):
	case got.failsOnValue() && want.failsOnValue():
	case got.code() == diag.Limit && how.budget > 0:
		c.limited[how.budget]++
	case got.failsOnValue() && want.err == nil, got.err == nil && want.failsOnValue():
		c.skippedValues++
	case !c.reported:
		c.reported = true
		c.Errorf("statement %d, in the dialect %v: %s\nusually: %v\n%v: %v", c.statements, c.dialect, c.text, want, how, got)
	}
	return got
}

// sameRows compares two statements that mean the same. want is the outcome of the first.
func (w *ways) sameRows(first, second string, want, got *outcome) {
	switch {
	case got.failsOnValue():
		w.skippedValues++
	case got.err != nil || !slices.Equal(got.rows, want.rows):
		w.Errorf("statement %d: %s\n%v\nbut %s\n%v", w.statements, first, want, second, got)
	}
}
