package tabular

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// batchesOf returns all that a reader gives of a CSV. slowPathOnly turns the reading of plain rows off.
func batchesOf(file []byte, opt Options, slowPathOnly bool) (out []string) {
	r, err := NewReader(bytes.NewReader(file), opt)
	if err != nil {
		return []string{err.Error()}
	}
	c := r.src.(*csvReader)
	c.slowPathOnly = c.slowPathOnly || slowPathOnly
	for {
		b, err := r.Next()
		if err != nil {
			return append(append(out, err.Error()), r.Notes()...)
		}
		rejected, _ := json.Marshal(b.RowErrors)
		out = append(out, fmt.Sprint(b.Hash, b.Row, b.Line, string(rejected)))
	}
}

// TestPlainRowsAreAsCarefulOnes compares the two ways to read a row. The hash has all cells.
func TestPlainRowsAreAsCarefulOnes(t *testing.T) {
	seed := testseed.Draw(t)
	r := rand.New(rand.NewPCG(seed, 0))
	plain := []string{"", "7", "Oslo", "Łódź", "¬\u008a¢", "n/a", "sixteen bytes ..", "seventeen bytes ..", strings.Repeat("long ", 30), `"a,b;c"`}
	odd := []string{
		`""`, `"x"`, `"a""b"`, "\"a\nb\"", `"`, `5"`, ` "x"`, `"x" `, `"x"y`, "'7", `"'7"`, `="7"`, "\r", "\n", "\n\n", "\xff", "\ufeff", "#", " ", ",", ";",
		"Total", `"Total"`, "c0", `"a\"b"`, "'x'", "some more words",
	}
	for round := range 600 {
		width, rows, rare := 1+r.IntN(4), r.IntN(60), 2+r.IntN(60)
		if round%200 == 0 {
			rows, rare = BatchRows+r.IntN(100), 5000
		}
		comma, end := ",;\t"[r.IntN(3)], []string{"\n", "\r\n"}[r.IntN(2)]
		var file []byte
		for row := range rows + 1 {
			for i := range width {
				cell := plain[r.IntN(len(plain))]
				if row == 0 {
					cell = []string{fmt.Sprint("c", i), fmt.Sprint("c", i), fmt.Sprintf(`"c%d"`, i), ""}[r.IntN(4)]
				} else if r.IntN(rare) == 0 {
					cell = odd[r.IntN(len(odd))]
				}
				file = append(append(file, cell...), comma)
			}
			file = append(file[:len(file)-1], end...)
		}
		opt := Options{Format: CSV, Size: int64(len(file) * r.IntN(2)), Dialect: Dialect{Delimiter: comma, Empty: Empty(r.IntN(3)), Nulls: [][]string{nil, {"n/a"}}[r.IntN(2)]}}
		if got, want := fmt.Sprint(batchesOf(file, opt, false)), fmt.Sprint(batchesOf(file, opt, true)); got != want {
			t.Fatalf("round %d: %.3000q\n%.1000s\nwant\n%.1000s", round, file, got, want)
		}
	}
}

// ordersCSV returns rows as a shop exports them; quote stands round every field.
func ordersCSV(rows int, quote string) []byte {
	line := func(cells ...string) string { return quote + strings.Join(cells, quote+","+quote) + quote + "\n" }
	file := []byte(line("contact", "time", "email", "amount", "quantity", "country", "coupon", "item"))
	r := rand.New(rand.NewPCG(1, 0))
	for range rows {
		n := r.IntN(1e6)
		file = append(file, line(fmt.Sprint("c", n), fmt.Sprintf("2026-01-%02dT10:%02d:00Z", 1+n%28, n%60), fmt.Sprintf("user%d@example.com", n), fmt.Sprintf("%d.%02d", n%500, n%100),
			fmt.Sprint(n%12), []string{"DE", "PL", "US"}[n%3], []string{"", "", "SPRING"}[r.IntN(3)], []string{"Socks", "Boots for the winter", "Mütze"}[r.IntN(3)])...)
	}
	return file
}

// TestHashStays holds the hash that earlier releases gave a batch: a load that one of them began goes on by it.
func TestHashStays(t *testing.T) {
	const want = "6000585781575715092"
	if got, _, _ := strings.Cut(batchesOf(append(ordersCSV(100, ""), "short\n"...), Options{}, false)[0], " "); got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func BenchmarkCSV(b *testing.B) {
	for _, quote := range []string{"", `"`} {
		file := ordersCSV(100_000, quote)
		for _, way := range []string{"careful", "plain", "unhashed"} {
			b.Run(fmt.Sprintf("%s/quotes=%d", way, len(quote)), func(b *testing.B) {
				b.SetBytes(int64(len(file)))
				for b.Loop() {
					r, err := NewReader(bytes.NewReader(file), Options{Unhashed: way == "unhashed"})
					if err != nil {
						b.Fatal(err)
					}
					for r.src.(*csvReader).slowPathOnly = way == "careful"; err == nil; {
						_, err = r.Next()
					}
				}
			})
		}
	}
}
