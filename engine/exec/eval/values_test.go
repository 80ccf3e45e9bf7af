package eval

import (
	"context"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

func bound(text string) (*plan.Query, error) {
	stmt, err := parse.Statement(text)
	if err != nil {
		return nil, err
	}
	return bind.Query(stmt, evaltest.Schema(), bind.Options{Clock: evaltest.Clock})
}

// TestValues holds the vectors of random expressions against engine/scalar: over the model for contacts, and over the
// stored rows for events. The sizes have one batch, several, and texts without a dictionary.
func TestValues(t *testing.T) {
	sizes := []struct{ rows, expressions int }{{1, 100}, {130, 1200}, {2100, 100}, {9000, 20}}
	rounds := 1
	if os.Getenv("MUSTER_LONG") != "" {
		rounds = 30
	}
	for _, size := range testseed.Sample(t, sizes) {
		t.Run(strconv.Itoa(size.rows), func(t *testing.T) {
			rng := evaltest.Rand(t)
			m, s := evaltest.NewModel(t, rng, size.rows)
			asked, answered := 0, 0
			for range size.expressions * rounds {
				w := evaltest.Writer{Rand: rng, OfEvents: rng.IntN(4) == 0}
				text := "SELECT " + w.Expression(evaltest.Forms[rng.IntN(len(evaltest.Forms))], 1+rng.IntN(3))
				if most := []int{0, 0, 5, 8}[rng.IntN(4)]; w.OfEvents { // all rows, some, or few
					text += fmt.Sprintf(" FROM buy WHERE coalesce(qty, 0) >= %d", most)
				} else {
					text += fmt.Sprintf(" FROM contacts WHERE coalesce(a%d, 0) >= %d", evaltest.AttrSmall, 10*most)
				}
				q, err := bound(text)
				if err != nil {
					continue // such as NULL where a type is needed
				}
				if asked++; !compareValues(t, m, &s.View, q, text) {
					continue
				}
				answered++
			}
			// The others have numbers beyond 64 bits or infinities, which the model has on purpose.
			if t.Logf("%d of %d had vectors", answered, asked); size.expressions >= 1000 && (asked < size.expressions*3/4 || answered < asked*3/4) {
				t.Error("too few expressions were compared")
			}
		})
	}
}

// TestDomains has addresses whose endings are codes beside texts that are stored whole, in some batches only.
func TestDomains(t *testing.T) {
	m, s := evaltest.NewModel(t, evaltest.Rand(t), 9000)
	up, texts := &change.Upsert{Stamp: evaltest.Clock}, []schema.Value{}
	for i, text := range []string{"a@b@Example1.com", "@example1.com", "nobody", "x@", "x@EXAMPLE1.com", "x@" + strings.Repeat("long", 10)} {
		c := m.Contacts[i*600]
		c.Attrs[evaltest.AttrUnique] = evaltest.TextValue(text)
		up.IDs.AppendString(c.ID)
		texts = append(texts, c.Attrs[evaltest.AttrUnique])
	}
	up.Cols = []change.Column{evaltest.NewColumn(uint32(evaltest.AttrUnique), evaltest.Type(schema.KindText), texts)}
	evaltest.Apply(t, s, up)
	if codes, _ := s.Column(evaltest.AttrUnique, 0).EndingCodes(); codes == nil {
		t.Fatal("the addresses have no endings")
	}
	for _, from := range []string{"domain(a%d) FROM contacts", "upper(domain(a%d)) FROM contacts", "domain(contact.a%d) FROM buy"} {
		text := "SELECT " + fmt.Sprintf(from, evaltest.AttrUnique)
		if q, err := bound(text); err != nil || !compareValues(t, m, &s.View, q, text) {
			t.Errorf("%s has no vectors (%v)", text, err)
		}
	}
}

// compareValues compares the first item of a statement, and says whether every source had a vector.
func compareValues(t *testing.T, m *evaltest.Model, v *storage.View, q *plan.Query, text string) (vectors bool) {
	t.Helper()
	b, err := NewBuilder(q, v.Schema(), v, nil, nil)
	if err != nil {
		t.Fatal(text, err)
	}
	values, err := b.Values(q.Items[0].X)
	byRow, err2 := b.Expr(q.Items[0].X)
	if err != nil || err2 != nil {
		t.Fatal(text, err, err2)
	}
	if values == nil {
		return false
	}
	w := b.Finish().Worker()
	defer w.Close()
	vectors = true
	err = w.EachSource(context.Background(), func(s *Source, rows []uint64) (bool, error) {
		given := slices.Clone(rows)
		got, err := values.Read(w, s, rows)
		if !slices.Equal(given, rows) {
			t.Fatalf("%s: the rows were changed", text)
		}
		if got == nil || err != nil {
			vectors = false
			return false, err
		}
		if byRow.Type.Kind == schema.KindBool {
			passed, want := w.Words(s.n), len(text)%2 == 0
			done, err := values.test(w, s, rows, want, passed)
			for i := 0; i < s.n && done; i++ {
				if is := rows[i>>6]>>(i&63)&1 != 0 && got.Value(i).Tri() == scalar.Truth(want); is != (passed[i>>6]>>(i&63)&1 != 0) {
					t.Fatalf("%s\nrow %d: as a condition it is not what it is as a value (%v)", text, i, err)
				}
			}
		}
		stored := w.Row(nil)
		for i := range scan.RowsOf(rows) {
			var row scalar.Row = &stored
			if stored.MoveTo(s, i); !s.isBlock {
				row = evaltest.ModelRow{Model: m, Contact: m.ByID[string(stored.ID())]}
			}
			want, err := byRow.Scalar.Value(row)
			if problem := differs(got, i, want, byRow.Type); err != nil || problem != "" {
				t.Fatalf("%s\nrow %d of %s: %s (%v)", text, i, stored.ID(), problem, err)
			}
		}
		return false, nil
	})
	if err != nil {
		t.Fatal(text, err)
	}
	return vectors
}

// differs says how a row of a vector is not a value of a type, or breaks what a vector promises.
func differs(v *vector.Vector, i int, want scalar.Value, t plan.Type) string {
	got := v.Value(i)
	switch {
	case got.Null() != want.Null() || !got.Null() && scalar.Compare(got, want) != 0:
		return fmt.Sprintf("got %q, want %q", got.Append(nil), want.Append(nil))
	case got.Null() || t.Kind == schema.KindFloat:
		return ""
	case v.Kind != t.Kind || (v.Den != nil) != t.Quotient || v.Den == nil && v.Scale != t.Scale:
		return fmt.Sprintf("the vector has %v(%d), the type is %+v", v.Kind, v.Scale, t)
	case v.Int(i) < v.Lo || v.Int(i) > v.Hi:
		return fmt.Sprintf("%d is not in [%d, %d]", v.Int(i), v.Lo, v.Hi)
	case v.Den != nil && v.Den.Int(i) == 0 && v.Lo == math.MinInt64 && v.Hi == math.MaxInt64:
		return "" // a quotient that does not fit 64 bits, whose value was compared above
	case v.Den != nil && (v.Den.Int(i) < max(v.Den.Lo, 1) || v.Den.Int(i) > v.Den.Hi):
		return fmt.Sprintf("the denominator %d is not in [%d, %d]", v.Den.Int(i), v.Den.Lo, v.Den.Hi)
	}
	return ""
}

// TestDistanceOfQuotients has a latitude whose numerator is the same for all rows, and that is on the globe for some only.
func TestDistanceOfQuotients(t *testing.T) {
	m, s := evaltest.NewModel(t, evaltest.Rand(t), 130)
	text := "SELECT distance_km(45000 / bucket('a'), 0, 0, 0) FROM contacts"
	if q, err := bound(text); err != nil || !compareValues(t, m, &s.View, q, text) {
		t.Errorf("%s has no vectors (%v)", text, err)
	}
}

// TestWindowsWithinWindows holds that a further level of windows does not double the work of compiling.
func TestWindowsWithinWindows(t *testing.T) {
	_, s := evaltest.NewModel(t, evaltest.Rand(t), 130)
	allocations := func(depth int) float64 {
		q, err := bound("COUNT DID view SINCE " + strings.Repeat("first(buy SINCE ", depth) + "first(buy).time" + strings.Repeat(").time", depth))
		if err != nil {
			t.Fatal(err)
		}
		return testing.AllocsPerRun(1, func() {
			if _, err := Compile(q, s.Schema(), &s.View); err != nil {
				t.Fatal(err)
			}
		})
	}
	if shallow, deep := allocations(8), allocations(16); deep > 8*shallow {
		t.Errorf("compiling 8 levels allocates %v times, and 16 levels %v times", shallow, deep)
	}
}

func TestQuotientAsTextHasItsDecimals(t *testing.T) {
	q, err := bound("SELECT concat(4 / 1, ' ', 4 / 2, ' ', 4 / 3) FROM contacts")
	if err != nil {
		t.Fatal(err)
	}
	_, s := evaltest.NewModel(t, evaltest.Rand(t), 1)
	b, err := NewBuilder(q, s.Schema(), &s.View, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	byRow, err := b.Expr(q.Items[0].X)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := byRow.Scalar.Value(scalar.NoRow{}); err != nil || got.S != "4.000000 2.000000 1.333333" {
		t.Errorf("the text is %q, %v", got.S, err)
	}
}
