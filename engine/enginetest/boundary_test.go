package enginetest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/oracle/random"
	"github.com/musterdb/muster/engine/exec/population"
	"github.com/musterdb/muster/engine/incremental/boundary"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/testseed"
)

// pinnedRun returns the base of a random run.
func pinnedRun(t *testing.T, run *random.Run, spread int) *Snapshot {
	b := NewAfresh(spread, 300)
	t.Cleanup(b.Close)
	for _, op := range run.Ops {
		_ = op.Apply(b) // refusals are the differential test's
	}
	s, err := b.Pin()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Release)
	return s
}

func (s *Snapshot) bound(condition string, clock int64) (*plan.Query, error) {
	stmt, err := parse.Statement("COUNT " + condition)
	if err != nil {
		return nil, err
	}
	return bind.Query(stmt, s.schema, bind.Options{Clock: clock, Tables: s.tables})
}

func (s *Snapshot) boundaries(condition string, clock int64) ([]byte, error) {
	q, err := s.bound(condition, clock)
	if err != nil {
		return nil, err
	}
	return boundary.Find(context.Background(), s.base(), q)
}

// against returns the members of a condition under boundaries.
func (s *Snapshot) against(encoded []byte, condition string, clock int64) ([]string, error) {
	set, err := boundary.Decode(encoded)
	if err != nil {
		return nil, err
	}
	q, err := s.bound(condition, clock)
	if err != nil {
		return nil, err
	}
	if q.Where, err = set.Substitute(q); err != nil {
		return nil, err
	}
	q.Relatives = nil
	r, err := s.reading(q)
	if err != nil {
		return nil, err
	}
	return r.matching(s.schema, q)
}

// relativeForms are what random conditions seldom or never have: X is a value, C a condition.
var relativeForms = []string{
	"$C", "$C", "$C", "$C",
	"IN TOP 3 BY $X", "IN BOTTOM 40 PERCENT BY $X AMONG ($C)", "IN TOP 30 PERCENT BY ($X) / 7", "IN TOP 4 BY now() - created_at",
	"IN BOTTOM 5 BY ($X) * 9000000000000000000 * 1.5", "IN TOP 2 BY COUNT OF SAME account ($C)",
	"ntile(5, $X) IN (1, 2.5, 3, 4)", "2 < ntile(4, $X DESC AMONG ($C))", "ntile(3, $X) >= 1", "ntile(3, $X) IN (2, NULL)",
	"ntile(4, $X AMONG ($C)) + ntile(3, id) > 4", "ntile(100, $X) BETWEEN 2 AND 7", "ntile(3, $X AMONG ($C)) IS NULL",
	"$X >= POPULATION(avg, $X)", "POPULATION(median, $X) < $X", "($X) / 3 = POPULATION(median, ($X) / 3)", "$X < POPULATION(avg, $X) * 1.5",
	"COUNT OF SAME account ($C) IN (0, 2)", "COUNT OF SAME account ($C) * 2 > 3", "COUNT OF SAME account ($C) != 1",
	"ANY OF SAME account (IN TOP 2 BY $X)", "ALL OF SAME account ($C)", "NONE OF SAME account ($C)",
}

func TestBoundariesKeepTheMembers(t *testing.T) {
	testseed.SkipIfQuick(t)
	compared := make([]int, len(relativeForms))
	for _, seed := range testseed.Several(t, 3) {
		run := random.Whole(seed, []int{2, 24, 70}[seed%3])
		s, other := pinnedRun(t, run, 4), pinnedRun(t, run, 1)
		clock := max(run.Clock(), s.newest)
		for i := range 8 * len(relativeForms) {
			form := i % len(relativeForms)
			condition := strings.NewReplacer("$X", run.Ranked(), "$C", run.Condition(2)).Replace(relativeForms[form])
			for _, condition := range []string{condition, "NOT (" + condition + ")"} {
				want, err := s.Eval("COUNT "+condition, clock)
				if err != nil {
					break
				}
				encoded, err := s.boundaries(condition, clock)
				if err != nil {
					t.Fatalf("seed %d: %s: %v", seed, condition, err)
				}
				if got, err := s.against(encoded, condition, clock); err != nil || !slices.Equal(got, want.IDs) {
					t.Fatalf("seed %d: %s:\n got %q, %v\nwant %q", seed, condition, got, err, want.IDs)
				}
				if again, _ := other.boundaries(condition, clock); !bytes.Equal(again, encoded) {
					t.Fatalf("seed %d: %s: one shard has the boundaries %x, four have %x", seed, condition, again, encoded)
				}
				compared[form]++
			}
		}
	}
	for form, n := range compared {
		if n < 8 {
			t.Errorf("%s was compared %d times", relativeForms[form], n)
		}
	}
}

func TestNobodyAgesAcrossABoundary(t *testing.T) {
	const day = 86_400_000
	run := random.Whole(1, 70)
	s, clock := pinnedRun(t, run, 4), run.Clock()+2*day // no event is ahead of it
	conditions := []string{"IN TOP 5 BY now() - created_at"}
	for _, event := range s.schema.Events {
		if !event.Object && event.Keep == 0 {
			for _, form := range []string{"IN BOTTOM 3 BY %s", "ntile(3, %s) = 2", "%s > POPULATION(median, %[1]s)"} {
				conditions = append(conditions, fmt.Sprintf(form, `recency("`+event.Name+`")`))
			}
		}
	}
	for _, condition := range conditions {
		encoded, err := s.boundaries(condition, clock)
		if err != nil {
			t.Fatal(err)
		}
		want, _ := s.Eval("COUNT "+condition, clock)
		if got, err := s.against(encoded, condition, clock+900*day); err != nil || !slices.Equal(got, want.IDs) {
			t.Errorf("%s:\n got %q, %v\nwant %q", condition, got, err, want.IDs)
		}
	}
}

func TestBoundariesRefuse(t *testing.T) {
	run := random.Whole(1, 70)
	s, clock := pinnedRun(t, run, 1), run.Clock()
	if _, err := s.boundaries("ntile(1001, id) = 1", clock); CodeOf(err) != diag.Limit {
		t.Errorf("too many parts: %v", err)
	}
	q, _ := s.bound("ANY OF SAME created_at (TRUE)", clock)
	everybody := s.base()
	everybody.History = func(context.Context, *plan.History) ([][]uint64, error) { return [][]uint64{{^uint64(0)}}, nil }
	for _, r := range []plan.Relative{q.Relatives[0], &plan.History{}} {
		q.Relatives[0] = r
		if _, err := population.Summarise(t.Context(), everybody, q, 1); !errors.Is(err, population.ErrTooManyValues) {
			t.Errorf("too many values of %T: %v", r, err)
		}
	}
	encoded, _ := s.boundaries("ntile(70, id) = 1", clock)
	for _, other := range []string{"TRUE", "IN TOP 1 BY id", "ntile(70, created_at) = 1"} {
		if _, err := s.against(encoded, other, clock); !errors.Is(err, boundary.ErrMismatch) {
			t.Errorf("%s: %v", other, err)
		}
	}
	if _, err := s.against(encoded, strings.Repeat("ntile(70, id) + 1 = 2 OR ", 1000)+"FALSE", clock); CodeOf(err) != diag.Limit {
		t.Errorf("too many nodes: %v", err)
	}
	const condition = "IN TOP 3 BY length(id) / 7 AND COUNT OF SAME created_at (TRUE) > POPULATION(avg, length(id))"
	encoded, err := s.boundaries(condition, clock)
	if err != nil {
		t.Fatal(err)
	}
	for i := range encoded {
		if _, err := boundary.Decode(encoded[:i]); err == nil {
			t.Errorf("the first %d bytes were read as a set", i)
		}
		damaged := slices.Clone(encoded)
		damaged[i] ^= 0x81
		s.against(damaged, condition, clock) // must not panic
	}
}

func TestBoundariesFitEveryClock(t *testing.T) {
	run := random.Whole(1, 2)
	s := pinnedRun(t, run, 1)
	const condition = "ANY OF SAME created_at (created_at WITHIN 1mo) OR ANY OF SAME created_at (created_at WITHIN 31d)"
	encoded, _ := s.boundaries(condition, run.Clock())
	for day := range int64(365) {
		if _, err := s.against(encoded, condition, run.Clock()+day*86_400_000); err != nil {
			t.Fatalf("after %d days: %v", day, err)
		}
	}
}
