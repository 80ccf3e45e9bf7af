package httpd

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/testseed"
)

// randomText returns a text that formats find hard.
func randomText(r *rand.Rand) string {
	pieces := []string{"a", ",", ";", "\"", "\n", "\t", "\\", " ", "'", "[", "{", "ż", "😀", "=1+2", "null", "007", "1.5", "2026-01-01", "|", "\r\n"}
	var b strings.Builder
	for range r.IntN(8) {
		b.WriteString(pieces[r.IntN(len(pieces))])
	}
	return b.String()
}

// randomContact returns a contact with values of all types, some of them null.
func randomContact(r *rand.Rand, id string) map[string]any {
	c := map[string]any{"id": id}
	at := time.UnixMilli(r.Int64N(4e12)).UTC()
	for name, v := range testseed.InOrder(map[string]any{
		"b": r.IntN(2) == 0, "i": json.Number(fmt.Sprint(r.Int64() - r.Int64())), "f": r.NormFloat64() * 1e10,
		"d": json.Number(fmt.Sprintf("%d.%03d", r.IntN(1e9), r.IntN(1000))), "t": randomText(r), "day": at.Format("2006-01-02"),
		"at": at.Format("2006-01-02T15:04:05.000Z"), "s": []string{"x" + randomText(r), "y" + randomText(r)}[:r.IntN(3)],
	}) {
		if r.IntN(5) > 0 {
			c[name] = v
		}
	}
	return c
}

// TestFormatsComeBack sends the answers of all formats that hold rows back: every base is as the first.
func TestFormatsComeBack(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	seed := testseed.Draw(t)
	r := rand.New(rand.NewPCG(seed, 0))
	declare := func(base string) {
		for _, a := range []string{"b BOOL", "i INT", "f FLOAT", "d DECIMAL(3)", "t TEXT", "day DATE", "at TIMESTAMP", "s SET"} {
			d.must(base, "CREATE ATTRIBUTE "+a)
		}
	}
	declare("shop")
	var rows []any
	for i := range 400 {
		rows = append(rows, randomContact(r, fmt.Sprintf("c%03d", i)))
	}
	body, _ := json.Marshal(rows)
	if res := d.post(contactsPath, jsonType, body).result(t); res.Created != 400 {
		t.Fatalf("%+v", res)
	}
	const query = "SELECT id, b, i, f, d, t, day, at, s FROM contacts ORDER BY id"
	want := d.must("shop", query)
	for format, contentType := range map[string]string{"csv": csvType, "ndjson": ndjsonType, "arrow": arrowType, "parquet": parquetType} {
		text := d.ask("shop", query, format).body
		if format == "ndjson" {
			text = text[:strings.LastIndex(text, `{"@end"`)]
		}
		d.must("", "CREATE BASE back_"+format)
		declare("back_" + format)
		if res := d.post("/v1/bases/back_"+format+"/contacts", contentType, []byte(text)).result(t); res.Created != 400 || res.Rejected != 0 {
			t.Errorf("%s: %+v", format, res)
		}
		got := strings.Split(d.must("back_"+format, query), "\n")
		for i, line := range strings.Split(want, "\n") {
			if i >= len(got) || got[i] != line {
				t.Errorf("%s, line %d: got %q, want %q", format, i, got[min(i, len(got)-1)], line)
				break
			}
		}
	}
}
