package eval

import (
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

func oneOf[T any](rng *rand.Rand, values ...T) T { return values[rng.IntN(len(values))] }

// randomAddress draws e-mail addresses and texts that are nearly some. A few have characters whose other case is ASCII.
func randomAddress(rng *rand.Rand) string {
	head := oneOf(rng, "anna", "Anna", "kim", "\u212aim", "\u0130da", "ida", "żan", "ANNA.KIM", " mail", "org") + oneOf(rng, ".", "", "_") + strconv.Itoa(rng.IntN(3000))
	domain := oneOf(rng, "mail.org", "Mail.ORG", "anna.pl ", "\u212aim.org", "", "d"+strconv.Itoa(rng.IntN(400))+".org")
	switch rng.IntN(30) {
	case 0:
		return oneOf(rng, "", head, "@"+domain, head+"@kim@"+domain)
	case 1:
		return head + strings.Repeat(" and", oneOf(rng, 8, 20, 40, 300)) + "kim@" + domain
	}
	return head + "@" + domain
}

// addressShard returns a shard whose AttrUnique is plain and partly overwritten, and whose AttrText has a large dictionary.
func addressShard(t *testing.T, rng *rand.Rand, id func(i int) string) *storage.Shard {
	s := storage.New(slab.New(), evaltest.Schema())
	t.Cleanup(s.Free)
	const contacts = 6000
	some := make([]schema.Value, 500)
	for i := range some {
		some[i] = evaltest.TextValue(randomAddress(rng))
	}
	for _, rows := range [][]int{rng.Perm(contacts), rng.Perm(contacts)[:rng.IntN(600)]} {
		up := &change.Upsert{Stamp: evaltest.Clock}
		plain, coded := make([]schema.Value, len(rows)), make([]schema.Value, len(rows))
		for k, i := range rows {
			up.IDs.AppendString(id(i))
			if rng.IntN(12) > 0 {
				plain[k], coded[k] = evaltest.TextValue(randomAddress(rng)), oneOf(rng, some...)
			}
		}
		kind := evaltest.Type(schema.KindText)
		up.Cols = []change.Column{evaltest.NewColumn(uint32(evaltest.AttrText), kind, coded), evaltest.NewColumn(uint32(evaltest.AttrUnique), kind, plain)}
		evaltest.Apply(t, s, up)
	}
	del := &change.Delete{}
	for _, i := range rng.Perm(contacts)[:50] {
		del.IDs.AppendString(id(i))
	}
	evaltest.Apply(t, s, del)
	if s.Column(evaltest.AttrUnique, 0).Enc() != column.Plain {
		t.Fatal("the addresses are not plain")
	}
	return s
}

func randomChain(rng *rand.Rand, x plan.Expr) plan.Expr {
	word := func(of ...string) plan.Expr { return evaltest.Const(evaltest.TextValue(oneOf(rng, of...))) }
	number := func(lo, hi int64) plan.Expr {
		return evaltest.Const(evaltest.IntValue(schema.KindInt, lo+rng.Int64N(hi-lo+1)))
	}
	for range oneOf(rng, 0, 0, 1, 1, 1, 2, 3) {
		call := oneOf(rng, plan.Call{Fn: plan.FnLower}, plan.Call{Fn: plan.FnLower}, plan.Call{Fn: plan.FnUpper}, plan.Call{Fn: plan.FnDomain},
			plan.Call{Fn: plan.FnTrim}, plan.Call{Fn: plan.FnTrim, Args: []plan.Expr{word("a@", "gro.")}},
			plan.Call{Fn: plan.FnSubstring, Args: []plan.Expr{number(-8, 5), number(-1, 9)}[:1+rng.IntN(2)]},
			plan.Call{Fn: plan.FnSplit, Args: []plan.Expr{word("@", "@", ".", ""), number(-2, 3)}},
			plan.Call{Fn: plan.FnReplace, Args: []plan.Expr{word(".", "@", "nn"), word("", "@")}})
		call.Args, call.T = append([]plan.Expr{x}, call.Args...), plan.Of(schema.KindText)
		x = &call
	}
	return x
}

// randomTextCondition draws a condition over x whose constants are cut from the results that sample gives.
func randomTextCondition(rng *rand.Rand, x plan.Expr, sample func() string) plan.Expr {
	whole := []rune(sample())
	from := rng.IntN(len(whole) + 1)
	start, end, piece := string(whole[:min(from, 40)]), string(whole[max(from, len(whole)-40):]), string(whole[from:min(len(whole), from+1+rng.IntN(9))])
	op := plan.CmpOp(rng.IntN(6))
	switch quoted := regexp.QuoteMeta(piece); rng.IntN(12) {
	case 0:
		return &plan.Match{Op: plan.StartsWith, X: x, Pattern: start}
	case 1:
		return &plan.Match{Op: plan.EndsWith, X: x, Pattern: end}
	case 2, 3:
		return &plan.Match{Op: plan.Contains, X: x, Pattern: piece}
	case 4, 5:
		pattern := oneOf(rng, "%"+piece+"%", start+"%", "%"+end, "%"+piece+"%.org", "_%@%", "%kim%", "ida%", string(whole))
		return &plan.Match{Op: oneOf(rng, plan.Like, plan.ILike), X: x, Pattern: pattern}
	case 6, 7:
		pattern := oneOf(rng, quoted, "(?i)"+quoted, `^(anna|kim)\W?[0-9]+7@`, `^[^@]+@[^@]+\.org$`, `(`+quoted+`|99)+`, `\b`+quoted+`?`, `a.{12}$`, `@(?i:kim|mail)\.`)
		return &plan.Match{Op: plan.Matches, X: x, Pattern: pattern}
	case 8:
		in := &plan.In{X: x, HasNull: rng.IntN(8) == 0}
		for range oneOf(rng, 1, 3, 20, 700) {
			in.Values = append(in.Values, evaltest.TextValue(sample()))
		}
		return in
	case 9:
		length := &plan.Call{Fn: plan.FnLength, Args: []plan.Expr{x}, T: plan.Of(schema.KindInt)}
		return &plan.Cmp{Op: op, X: evaltest.Const(evaltest.IntValue(schema.KindInt, int64(len(whole)))), Y: length}
	case 10:
		return &plan.IsNull{X: x}
	}
	return &plan.Cmp{Op: op, X: x, Y: evaltest.Const(evaltest.TextValue(string(whole)))}
}

// idAndValue is the row of a contact of which only the id and one attribute are asked.
type idAndValue struct{ OneValue }

func (r idAndValue) ID() []byte { return []byte(r.Value.S) }

// TestTextConditions holds conditions over plain texts, dictionaries and ids against package scalar, asked of each text.
func TestTextConditions(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	rng := evaltest.Rand(t)
	for _, id := range []func(int) string{strconv.Itoa, func(i int) string { return "Kim" + strconv.Itoa(i) + "@mail.org" }} {
		s := addressShard(t, rng, id)
		for range 200 {
			attr := oneOf(rng, evaltest.AttrUnique, evaltest.AttrUnique, evaltest.AttrUnique, evaltest.AttrText, schema.AttrIDOf)
			rows := map[string]idAndValue{}
			var all []idAndValue
			for row := range s.ChunkLen(0) {
				id := string(s.ID(uint32(row)))
				r := idAndValue{OneValue{Value: evaltest.TextValue(id)}}
				if attr != schema.AttrIDOf {
					r.Value = s.Column(attr, 0).Value(row)
				}
				if id != "" {
					rows[id], all = r, append(all, r)
				}
			}
			x := randomChain(rng, &plan.Attr{ID: attr, T: plan.Of(schema.KindText)})
			result := compiled(t, x)
			condition := randomTextCondition(rng, x, func() string {
				v, _ := result.Value(oneOf(rng, all...))
				return v.S
			})
			checkTextCondition(t, &s.View, condition, rows)
		}
	}
}

func compiled(t *testing.T, x plan.Expr) *scalar.Expr {
	t.Helper()
	e, err := scalar.Compile(x, scalar.Env{})
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func checkTextCondition(t *testing.T, v *storage.View, x plan.Expr, rows map[string]idAndValue) {
	t.Helper()
	p, err := Compile(evaltest.CountOf(x), v.Schema(), v)
	if err != nil || p.slow {
		t.Fatalf("%s is evaluated row by row, or fails: %v", evaltest.Show(x), err)
	}
	slow, holds, fails := compiled(t, x), matchingIDs(t, v, x), matchingIDs(t, v, &plan.Not{X: x})
	for id, r := range rows {
		want, err := slow.Test(r)
		if err != nil || holds[id] != (want == scalar.True) || fails[id] != (want == scalar.False) {
			t.Fatalf("%s of %q is %v, %v; the scan says true: %v, false: %v", evaltest.Show(x), r.Value.S, want, err, holds[id], fails[id])
		}
	}
	if holds[""] || fails[""] {
		t.Fatalf("%s holds of a deleted contact", evaltest.Show(x))
	}
}
