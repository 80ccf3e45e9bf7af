package parse

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/testseed"
)

// Each value of a long list must be what it is alone, and know where it stands.
func TestLongListsHaveTheValuesOfShortOnes(t *testing.T) {
	seed := testseed.Draw(t)
	plain := []string{"7", "007", "'a'", "''", "'it''s, (so)'", "'é'", "99999999999999999999"}
	others := []string{"-1", "1.5", "1 + 2", "'a' || 'b'", "$1", "3 days", "3d", "1e3", "NULL"}
	commas := []string{",", ", ", ",\n  "}
	oddCommas := []string{" /* ', */ ,\n", ", -- 1, 2\n", " ,", ",\t"}
	for length := 1; length < 200; length++ {
		random := rand.New(rand.NewPCG(seed, uint64(length)))
		text := "x NOT in ("
		var want []ast.Expr
		for i := range length {
			value := plain[random.IntN(len(plain))]
			if random.IntN(150) == 0 {
				value = others[random.IntN(len(others))]
			}
			switch {
			case i > 0 && random.IntN(100) == 0:
				text += oddCommas[random.IntN(len(oddCommas))]
			case i > 0:
				text += commas[random.IntN(len(commas))]
			}
			alone, err := Condition(strings.Repeat(" ", len(text)) + value)
			if err != nil {
				t.Fatal(err)
			}
			want = append(want, alone)
			text += value
		}
		text += ")"
		x, err := Condition(text + " AND " + text)
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		first, second := x.(*ast.Binary).X.(*ast.In), x.(*ast.Binary).Y.(*ast.In)
		if !reflect.DeepEqual(first.Values, want) || len(second.Values) != length {
			t.Fatalf("%s is read wrongly", text)
		}
	}
}

func TestMistakesAroundALongListAreThoseAroundAShortOne(t *testing.T) {
	for _, form := range []string{"COUNT x IN (%s", "COUNT x IN (%s,)", "COUNT x IN (%s 2)", "COUNT IN (%s)", "COUNT DID buy IN (%s)",
		"SHOW SEGMENTS IN (%s)", "SELECT position('a' IN (%s))", "SELECT 1 FROM contacts WHERE (a, b) IN (%s)"} {
		for _, dialect := range []ast.Dialect{ast.Muster, ast.PostgreSQL} {
			var messages [2]string
			for i, commas := range []int{40, 300} {
				_, _, err := StatementIn(fmt.Sprintf(form, "\n"+strings.Repeat("1,", commas)+"\n1"), dialect)
				if err == nil {
					t.Fatalf("%s is taken", form)
				}
				messages[i] = err.Error()
			}
			if messages[0] != messages[1] {
				t.Errorf("%s: a short list gives %q, and a long one %q", form, messages[0], messages[1])
			}
		}
	}
}
