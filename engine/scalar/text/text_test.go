package text

import (
	"math/rand/v2"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// random returns a source whose seed is logged; MUSTER_SEED gives it back.
func random(t *testing.T) *rand.Rand {
	t.Helper()
	seed := testseed.Draw(t)
	return rand.New(rand.NewPCG(seed, 0))
}

// The letters include the neighbours of A to Z, and the characters whose other case is ASCII or has another length.
var (
	asciiLetters = strings.Split("aaabbAkKsSiIzZ@@[`{._ 17\n", "")
	allLetters   = slices.Concat(asciiLetters, strings.Split("\u212a\u017f\u0130\u0131éÉß\u023a\u00a0世\ufffd", ""), []string{"\xff", "\xc3"})
)

func randomText(r *rand.Rand, longest int) string {
	letters := asciiLetters
	if r.IntN(3) == 0 {
		letters = allLetters
	}
	var b strings.Builder
	for range r.IntN(longest + 1) {
		b.WriteString(letters[r.IntN(len(letters))])
	}
	return b.String()
}

func TestFunctionsAgreeWithPackageStrings(t *testing.T) {
	r := random(t)
	for range testseed.Rounds(20000) {
		s, short, other := randomText(r, 30), randomText(r, 2), randomText(r, 3)
		b := []byte(s)
		same := func(name string, got []byte, ok bool, want string, wantOK bool) {
			t.Helper()
			if ok != wantOK || ok && string(got) != want {
				t.Fatalf("%s of %q, %q, %q = %q, %v; want %q, %v", name, s, short, other, got, ok, want, wantOK)
			}
		}
		same("lower", AppendLower([]byte("X"), b), true, "X"+strings.ToLower(s), true)
		same("upper", AppendUpper([]byte("x"), b), true, "x"+strings.ToUpper(s), true)
		same("length", []byte(strconv.Itoa(Length(b))), true, strconv.Itoa(utf8.RuneCountInString(s)), true)
		same("trim", Trim(b), true, strings.TrimSpace(s), true)
		same("trim any", TrimAny(b, []byte(other)), true, strings.Trim(s, other), true)

		parts := strings.Split(s, "@")
		got, ok := AppendDomain(nil, b)
		same("domain", got, ok, strings.ToLower(parts[len(parts)-1]), len(parts) > 1 && parts[len(parts)-1] != "")

		want := s
		if short != "" {
			want = strings.ReplaceAll(s, short, other)
		}
		got, ok = AppendReplace(nil, b, []byte(short), []byte(other), 25)
		same("replace", got, ok, want, short == "" || len(other) <= len(short) || len(want) <= 25)

		n := r.IntN(9) - 4
		got, ok = Part(b, []byte(short), int64(n))
		want, wantOK := slowPart(s, short, n)
		same("part "+strconv.Itoa(n), got, ok, want, wantOK)

		start, length := r.IntN(41)-20, r.IntN(20)-1
		got, ok = Substring(b, int64(start), int64(length))
		same("substring "+strconv.Itoa(start)+" "+strconv.Itoa(length), got, ok, slowSubstring(s, start, length), length >= 0)
		got, ok = Substring(b, int64(start), ToEnd)
		same("substring "+strconv.Itoa(start), got, ok, slowSubstring(s, start, 100), true)
	}
}

func slowPart(s, separator string, n int) (string, bool) {
	parts := strings.Split(s, separator)
	if n < 0 {
		n += len(parts) + 1
	}
	if separator == "" || n < 1 || n > len(parts) {
		return "", false
	}
	return strings.TrimSpace(parts[n-1]), true
}

func slowSubstring(s string, start, length int) (out string) {
	characters := strings.Split(s, "")
	if start < 0 {
		start += len(characters) + 1
	}
	for i, c := range characters {
		if i+1 >= start && i+1 < start+length {
			out += c
		}
	}
	return out
}

func TestSetAgreesWithAMap(t *testing.T) {
	r := random(t)
	for _, n := range []int{0, 1, 2, 7, 8, 63, 64, 5000} {
		values, want := make([]schema.Value, n), map[string]bool{}
		for i := range values {
			values[i].S = randomText(r, 4)
			want[values[i].S] = true
		}
		set := SetOf(values)
		if len(set.Texts()) != len(want) {
			t.Fatalf("%d texts of %d", len(set.Texts()), len(want))
		}
		for range 5000 {
			if s := randomText(r, 4); set.Has([]byte(s)) != want[s] {
				t.Fatalf("a set of %d has %q: %v", n, s, !want[s])
			}
		}
	}
}

func TestALongListIsPreparedOnceAndForgottenWithIt(t *testing.T) {
	var p PerList[int]
	values, built := make([]schema.Value, 2*longList), 0
	build := func(list []schema.Value) func() int { return func() int { built++; return len(list) } }
	for range 3 {
		if whole, half := p.Of(values, build(values)), p.Of(values[:longList], build(values[:longList])); whole != 2*longList || half != longList {
			t.Fatalf("lists of %d and %d", whole, half)
		}
	}
	if built != 2 {
		t.Fatalf("two lists were prepared %d times", built)
	}
	for tries, kept := 0, true; kept; tries++ {
		if tries == 10000 {
			t.Fatal("what was made of a list outlives it")
		}
		runtime.GC()
		kept = false
		p.made.Range(func(any, any) bool { kept = true; return false })
	}
}
