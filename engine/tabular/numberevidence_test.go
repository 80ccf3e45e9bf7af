package tabular

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/testseed"
)

// TestPlainNumbers holds the short way for plain numbers to the general one.
func TestPlainNumbers(t *testing.T) {
	taken := 0
	for _, whole := range []string{"", "-", "0", "-0", "00", "01", "+1", "7", "-12", "123", "1234", "1,234", "1 234", "$1", "123456789"} {
		for _, fraction := range []string{"", ".", ".0", ".00", ".000", ".5", ".50", ".05", ".234", ".12345", ".5e3", ".5%", ".5-", ".234.567"} {
			text := whole + fraction
			if text == "" {
				continue
			}
			digits, decimals, plain := plainNumber(text)
			if !plain {
				continue
			}
			taken++
			var short, general numberEvidence
			short.plain(text, digits, decimals, false, 1)
			general.written(text, false, 1)
			form := &Form{Mark: scalar.Point}
			if short.marks != general.marks || short.opened != general.opened || short.typeBy(form) != general.typeBy(form) {
				t.Errorf("%s: %+v, want %+v", text, short, general)
			}
		}
	}
	if taken != 7*9 {
		t.Errorf("%d texts went the short way", taken)
	}
}

// TestEvidenceInAnyOrder shuffles columns of awkward cells: type and form stay.
func TestEvidenceInAnyOrder(t *testing.T) {
	cells := []string{
		"1", "1.200", "1,200", "1.5", "1,5", "1.1", "1.10", "$3", "4%", "0", "007", "+5", "-3", "12E3", "1 200", "555 123 456", "n/a", "NULL", "[]",
		"01/02/2026", "25/01/2026", "1/25/2026", "2026-01-02", "19.07.26", "yes", "no", "true", "{a,b}", `["a"]`, "x", "0.30000000000000004",
	}
	decided := func(column []string) (f Finding) {
		c := Column{Name: "c", Untyped: true}
		for _, cell := range column {
			c.Texts.AppendString(cell)
		}
		var e Evidence
		e.use.New = true
		e.use.As(typeNamed(t, "INT"), "")
		e.use.As(typeNamed(t, "DATE"), "")
		e.add(&c, len(column), nil, nil)
		return e.Finding()
	}
	r := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	for range 3000 {
		column := make([]string, 2+r.IntN(3))
		for i, first := 0, r.IntN(len(cells)); i < len(column); i++ {
			column[i] = cells[(first+r.IntN(8))%len(cells)]
		}
		other := slices.Clone(column)
		r.Shuffle(len(other), func(i, j int) { other[i], other[j] = other[j], other[i] })
		if a, b := decided(column), decided(other); a.Type != b.Type || *a.Form != *b.Form {
			t.Fatalf("%q is %s, %+v; %q is %s, %+v", column, a.Type, a.Form, other, b.Type, b.Form)
		}
	}
}

// TestPlainInstants holds the short way for times to the general one, on right texts and on damaged ones.
func TestPlainInstants(t *testing.T) {
	berlin, _ := calendar.Load("Europe/Berlin")
	r, taken := rand.New(rand.NewPCG(testseed.Draw(t), 2)), 0
	for range 20_000 {
		text := []byte([]string{"2024-02-29T23:59:59Z", "2026-03-29 02:30:00", "2026-10-25T02:30:00", "0001-12-31 10:00:00Z"}[r.IntN(4)])
		for range r.IntN(3) {
			text[r.IntN(len(text))] = "0123456789012369 -:TZ"[r.IntN(21)]
		}
		got, ok := plainInstant(string(text), berlin)
		if want, _, err := berlin.ParseInstant(string(text)); ok && (err != nil || got != want) {
			t.Fatalf("%s is %d, want %d, %v", text, got, want, err)
		} else if ok {
			taken++
		}
	}
	if taken < 5000 {
		t.Errorf("only %d texts went the short way", taken)
	}
}
