package liveview

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/parse"
)

const lines = `{"segment":"vip","contact":"anna, jr","transition":"entered","initial":true,"at":"2026-12-01T10:00:00Z","fields":{"note":1.50},"position":"p1"}
{"@progress":{"at":"2026-12-01T10:00:01Z","position":"p2"}}
{"segment":"lapsed","contact":"ben","transition":"entered","at":"2026-12-01T10:00:02Z","fields":{"note":"\u001b[2J"},"cause":"time","due":"2026-12-01T09:00:00Z","position":"p3"}
{"segment":"vip","contact":null,"transition":"left","at":"2026-12-01T10:00:03Z","fields":{"note":null},"cause":"load","due":"2026-12-01T10:00:03Z","silent":true,"position":"p4"}
`

func TestFormats(t *testing.T) {
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/x-ndjson")
		io.WriteString(w, lines+`{"@error":{"code":"CANCELED","message":"killed"}}`+"\n")
	}))
	defer srv.Close()
	c, _ := client.New(srv.URL)
	stmt, _ := parse.Statement("WATCH SEGMENT vip, lapsed FROM START WITH (fields = (note))")
	const goOn = "to go on: WATCH SEGMENT vip, lapsed FROM 'p4' WITH (fields = (note))\n"
	for format, want := range map[string]string{
		"parquet": "",
		"ndjson":  lines + goOn,
		"csv": "segment,contact,transition,initial,at,position,note,cause,due,silent\n" +
			"vip,\"anna, jr\",entered,true,2026-12-01T10:00:00Z,p1,1.50,,,false\n" +
			"lapsed,ben,entered,false,2026-12-01T10:00:02Z,p3,\x1b[2J,time,2026-12-01T09:00:00Z,false\n" +
			"vip,,left,false,2026-12-01T10:00:03Z,p4,,load,2026-12-01T10:00:03Z,true\n" + goOn,
		"table": "2026-12-01 11:00:00    member   vip     anna, jr  note: 1.50\n" +
			"2026-12-01 11:00:02  + entered  lapsed  ben       note: \ufffd[2J  (time, due 2026-12-01 10:00:00)\n" +
			"2026-12-01 11:00:03  - left     vip     (erased)  note: NULL  (load, silent)\n" +
			"1 member, 1 entered, 1 left as of 11:00:03\n" + goOn,
	} {
		w, err := c.Watch(t.Context(), "shop", "")
		if err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		err = Show(w, stmt.(*ast.Watch), Config{Format: format, Out: &out, Notes: &out, Zone: calendar.Find("Europe/Warsaw")})
		if w.Close(); err == nil || out.String() != want {
			t.Errorf("%s ends with %v after\n%s\nwant\n%s", format, err, out.String(), want)
		}
	}
}

func TestFieldsKeepTheirColumns(t *testing.T) {
	stmt, _ := parse.Statement("WATCH SEGMENT vip WITH (fields = (due, sum(buy.n), n + 1 AS m))")
	var notes strings.Builder
	v, _ := newView(stmt.(*ast.Watch), Config{Format: "csv", Notes: &notes})
	v.add(&client.WatchLine{Contact: "c", Fields: map[string]json.RawMessage{"sum(buy.n)": []byte("3"), "@errors": []byte(`{"m":"too much"}`)}})
	if got := v.buffer.String(); !strings.Contains(got, "position,due,sum(buy.n),m,cause,@due,silent\n") || !strings.Contains(got, ",3,") {
		t.Errorf("the file is %s", got)
	}
	if !strings.Contains(notes.String(), "m of c could not be computed: too much") {
		t.Errorf("the notes are %s", &notes)
	}
}

func TestTerminalCountsWhatItLeavesOut(t *testing.T) {
	v, _ := newView(&ast.Watch{Start: true}, Config{Format: "table", Zone: calendar.UTC, Width: func() int { return 80 }})
	for second, initial := range []bool{true, false, false} {
		v.table.now = func() time.Time { return time.Unix(int64(second), 0) }
		for range 1000 {
			v.add(&client.WatchLine{Contact: "c", Transition: "entered", Initial: initial})
		}
	}
	if n, totals := strings.Count(v.buffer.String(), "\n"), v.table.totals(); n != 220 || totals != "3,000 members, 2,000 entered, 0 left so far (2,780 not shown)" {
		t.Errorf("%d lines, then %s", n, totals)
	}
}
