package enginetest_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/enginetest"
	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/engine/enginetest/oracle/random"
	"github.com/musterdb/muster/query/diag"
)

// court is a random base in which laws must hold, whatever the oracle says.
type court struct {
	*testing.T
	run  *random.Run
	base *enginetest.Base
	r    *rand.Rand
	held int
}

// TestLaws holds what every answer must obey: A is A AND B with A AND NOT B where B is never unknown, the parts of a
// waterfall make the whole, TOP n has n members, AS OF now() changes nothing, the ids are as many as COUNT says.
func TestLaws(t *testing.T) {
	held := 0
	for s := range seeds(t, 2) {
		held += newCourt(t, s).sit(40)
	}
	t.Logf("%d laws held", held)
}

func newCourt(t *testing.T, seed uint64) *court {
	t.Helper()
	r := rand.New(rand.NewPCG(seed, 0x6c617773))
	c := &court{T: t, run: random.Whole(seed, 4+r.IntN(60)), base: enginetest.New([]int{1, 4, 16}[r.IntN(3)], 50), r: r}
	for _, op := range c.run.Ops {
		_ = op.Apply(c.base) // refusals are the differential test's
	}
	return c
}

func (c *court) sit(cases int) int {
	defer c.base.Close()
	for range cases {
		c.split()
		c.top()
		c.asOfNow()
	}
	c.parts()
	return c.held
}

// ask returns an answer; ok is false if the statement is refused, as some random ones are.
func (c *court) ask(text string) (oracle.Answer, bool) {
	a, err := c.base.Eval(text, c.run.Clock())
	if enginetest.CodeOf(err) == diag.Internal {
		c.Errorf("seed %d: %s: %v", c.run.Seed, text, err)
	}
	if err == nil && len(a.IDs) != a.Count && !strings.HasPrefix(text, "SELECT") {
		c.Errorf("seed %d: %s: counts %d and shows %d", c.run.Seed, text, a.Count, len(a.IDs))
	}
	return a, err == nil
}

// split is A = (A AND B) and (A AND NOT B), which have nobody in common.
func (c *court) split() {
	a, b := c.run.Condition(1+c.r.IntN(4)), c.run.Certain(1+c.r.IntN(4))
	whole, ok := c.ask("COUNT " + a)
	with, okWith := c.ask("COUNT (" + a + ") AND (" + b + ")")
	but, okBut := c.ask("COUNT (" + a + ") AND NOT (" + b + ")")
	if !ok || !okWith || !okBut {
		return
	}
	c.held++
	both := append(slices.Clone(with.IDs), but.IDs...)
	slices.Sort(both)
	if !slices.Equal(whole.IDs, both) {
		c.Errorf("seed %d: A is %s\n\tB is %s\n\tA %q, A AND B %q, A AND NOT B %q", c.run.Seed, a, b, whole.IDs, with.IDs, but.IDs)
	}
}

// top is: TOP n has n members, or as many as have a value; n PERCENT as many as that is, rounded up.
func (c *court) top() {
	by, n, end := c.run.Ranked(), 1+c.r.IntN(40), []string{"TOP", "BOTTOM"}[c.r.IntN(2)]
	all, ok := c.ask("COUNT (" + by + ") IS NOT NULL")
	some, okSome := c.ask(fmt.Sprintf("COUNT IN %s %d BY %s", end, n, by))
	share, okShare := c.ask(fmt.Sprintf("COUNT IN %s %d PERCENT BY %s", end, n, by))
	if !ok || !okSome || !okShare {
		return
	}
	c.held++
	if some.Count != min(n, all.Count) || share.Count != (all.Count*n+99)/100 {
		c.Errorf("seed %d: %d have %s; %s %d are %d, PERCENT %d", c.run.Seed, all.Count, by, end, n, some.Count, share.Count)
	}
}

func (c *court) asOfNow() {
	text := "COUNT " + c.run.Condition(1+c.r.IntN(5))
	plain, ok := c.ask(text)
	now, okNow := c.ask(text + " AS OF now()")
	if !ok {
		return
	}
	c.held++
	if !okNow || !slices.Equal(plain.IDs, now.IDs) {
		c.Errorf("seed %d: %s: %q, AS OF now() %q (%v)", c.run.Seed, text, plain.IDs, now.IDs, okNow)
	}
}

// parts is: every contact is in one part of a waterfall.
func (c *court) parts() {
	all, _ := c.ask("COUNT")
	for _, seg := range c.run.Schema().Segments {
		var got []string
		answered := seg.Waterfall()
		for _, p := range seg.Parts {
			a, ok := c.ask(fmt.Sprintf("COUNT IN SEGMENT %q.%q", seg.Name, p.Name))
			got, answered = append(got, a.IDs...), answered && ok
		}
		if !answered {
			continue
		}
		c.held++
		if slices.Sort(got); !slices.Equal(got, all.IDs) {
			c.Errorf("seed %d: the parts of %s %v make %q of %q", c.run.Seed, seg.Name, seg.Parts, got, all.IDs)
		}
	}
}
