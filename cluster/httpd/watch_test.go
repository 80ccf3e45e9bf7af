package httpd

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/testseed"
)

// watchedShop returns two frontends to a base whose live segment vip has anna: one as usual, and one with limits for watching.
func watchedShop(t *testing.T, limits api.Config, cfg Config) (writing, watching *frontend, svc *api.Service) {
	t.Helper()
	n := fixture.Node(t, node.Config{})
	serve := func(h http.Handler) *frontend {
		srv := httptest.NewServer(h)
		t.Cleanup(srv.Close)
		return &frontend{t, srv.URL}
	}
	svc = api.New(n, limits)
	writing, watching = serve(New(api.New(n, api.Config{}), Config{})), serve(New(svc, cfg))
	writing.must("", "CREATE BASE shop")
	writing.must("shop", `UPSERT CONTACT 'anna' SET ltv = 900, note = 'a "b"'`)
	writing.must("shop", "CREATE LIVE SEGMENT vip AS ltv > 500")
	return writing, watching, svc
}

// watcher reads the lines of a watch.
type watcher struct {
	t        *testing.T
	resp     *http.Response
	lines    *bufio.Reader
	position string
}

// watch sends a statement, or GETs what begins with a question mark.
func (d *frontend) watch(what string, headers ...string) *watcher {
	d.t.Helper()
	req, _ := http.NewRequestWithContext(d.t.Context(), http.MethodPost, d.url+"/v1/query?base=shop", strings.NewReader(what))
	if what[0] == '?' {
		req, _ = http.NewRequestWithContext(d.t.Context(), http.MethodGet, d.url+"/v1/bases/shop/watch"+what, nil)
	}
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	resp, err := (&http.Client{Timeout: time.Minute}).Do(req)
	if err != nil {
		d.t.Fatal(err)
	}
	return &watcher{t: d.t, resp: resp, lines: bufio.NewReader(resp.Body)}
}

var positionMember, atMember = regexp.MustCompile(`"position":"([\w-]+)"`), regexp.MustCompile(`"at":"[\dT:.-]+Z"`)

var dueMember = regexp.MustCompile(`"due":"2[\dT:.-]+Z"`)

// expect compares the beginnings of the next lines, in which AT, DUE and P stand for the instants and the position.
func (w *watcher) expect(lines ...string) {
	w.t.Helper()
	for _, want := range lines {
		got, err := w.lines.ReadString('\n')
		if m := positionMember.FindStringSubmatch(got); m != nil {
			w.position = m[1]
		}
		if got = dueMember.ReplaceAllString(atMember.ReplaceAllString(got, "AT"), "DUE"); w.position != "" {
			got = strings.ReplaceAll(got, w.position, "P")
		}
		if err != nil || !strings.HasPrefix(got, want) {
			w.t.Fatalf("got %s (%v)\nwant %s", got, err, want)
		}
	}
}

const firstMark, caughtUpMark = `{"@progress":{"position":"P"}}`, `{"@progress":{AT,"position":"P"}}`

func TestWatchAsLinesAndEvents(t *testing.T) {
	_, d, _ := watchedShop(t, api.Config{ProgressEvery: time.Hour}, Config{})
	w := d.watch("WATCH SEGMENT vip FROM START WITH (fields = (note, ltv))")
	w.expect(firstMark, `{"segment":"vip","contact":"anna","transition":"entered","initial":true,AT,"fields":{"note":"a \"b\"","ltv":900},"position":"P"}`, caughtUpMark)
	d.must("shop", "UPSERT CONTACT 'ben' SET ltv = 501")
	w.expect(`{"segment":"vip","contact":"ben","transition":"entered",AT,"fields":{"note":null,"ltv":501},"cause":"write",DUE,"position":"P"}`)
	d.must("shop", "DELETE CONTACT 'anna'")

	const left = `{"segment":"vip","contact":"anna","transition":"left",AT,`
	d.watch("WATCH SEGMENT vip FROM '"+w.position+"'").expect(firstMark, left+`"cause":"delete",DUE,"position":"P"}`, caughtUpMark)
	d.watch("?segment=vip&from="+w.position).expect(firstMark, left)
	events := d.watch("?segment=vip&from=start&field=ltv", "Accept", eventStream, "Last-Event-ID", w.position)
	events.expect("event: progress\n", `data: {"position":"P"}`, "id: P\n", "\n", "data: "+left+`"fields":{"ltv":null},"cause":"delete",DUE,"position":"P"}`, "id: P\n", "\n")
	events.expect("event: progress\n", `data: {AT,"position":"P"}`, "id: P\n", "\n")
	d.must("shop", "DELETE CONTACT 'anna' NOW")
	d.watch("?segment=vip&from="+w.position).expect(firstMark, `{"segment":"vip","contact":null,"transition":"left"`)
	d.must("", "DROP BASE shop")
	events.expect("event: error\n", `data: {"code":"UNKNOWN_NAME"`)
	if got := events.resp.Header.Get("Content-Type"); got != eventStream {
		t.Errorf("events come as %s", got)
	}
}

func TestExpressionsInTheURLOfAWatch(t *testing.T) {
	_, d, _ := watchedShop(t, api.Config{ProgressEvery: time.Hour}, Config{})
	d.must("shop", `UPSERT CONTACT 'anna' SET "ltv (EUR)" = 5, "ltv-1" = 6`)
	query := url.Values{"segment": {"vip"}, "from": {"start"}, "field": {"ltv (EUR)", "ltv-1", "ltv-2", "upper(note) AS n"}}
	w := d.watch("?" + query.Encode())
	w.expect(firstMark)
	if line, _ := w.lines.ReadString('\n'); !strings.Contains(line, `"fields":{"ltv (EUR)":5,"ltv-1":6,"ltv - 2":898,"n":"A \"B\""}`) {
		t.Errorf("the member is %s", line)
	}
}

func TestLineOfALateAndSilentTransition(t *testing.T) {
	line := (&watchStream{}).appendTransition(nil, &node.Transition{Contact: "c", At: 2000, Due: 1000, Cause: transition.Time, Silent: true})
	if want := `"at":"1970-01-01T00:00:02Z","cause":"time","due":"1970-01-01T00:00:01Z","silent":true,"position":""}`; !strings.HasSuffix(string(line), want) {
		t.Errorf("the line is %s", line)
	}
}

func TestWatchRefusals(t *testing.T) {
	d, _, _ := watchedShop(t, api.Config{}, Config{})
	old := d.watch("?segment=vip")
	old.expect(firstMark)
	time.Sleep(2 * time.Millisecond)
	d.must("shop", `CREATE LIVE SEGMENT "from" AS ltv > 5`)
	for what, status := range map[string]int{
		"WATCH SEGMENT vip, vip": 400, "WATCH SEGMENT vip FROM 'x'": 400, "WATCH SEGMENT vip FROM ''": 400,
		"WATCH SEGMENT vip WITH (fields = (ltv, ltv))": 400, "WATCH SEGMENT vip WITH (fields = (lvt))": 404,
		"?from=start": 400, "?segment=": 400, "?segment=vip&format=csv": 400, "?segment=vip+FROM+START": 404,
		"?segment=vip&field=upper(note": 400, "?segment=vip&field=lvt": 404, "?segment=from": 200, "?segment=from&from=" + old.position: 410,
	} {
		if got := d.watch(what).resp.StatusCode; got != status {
			t.Errorf("%s: status %d, want %d", what, got, status)
		}
	}
}

func TestWatchOutlastsTimeLimit(t *testing.T) {
	testseed.SkipIfQuick(t)
	_, d, _ := watchedShop(t, api.Config{StatementTime: time.Second, ProgressEvery: 600 * time.Millisecond}, Config{})
	d.watch("WATCH SEGMENT vip").expect(firstMark, caughtUpMark, caughtUpMark, caughtUpMark)
}

func TestWatchEnds(t *testing.T) {
	_, d, svc := watchedShop(t, api.Config{ProgressEvery: time.Hour, MaxWatches: 1}, Config{})
	begin := func() *watcher {
		fixture.Await(t, "that no watch runs", func() bool { return d.running() == "" })
		w := d.watch("WATCH SEGMENT vip")
		w.expect(firstMark, caughtUpMark)
		return w
	}
	begin().resp.Body.Close()
	w := begin()
	if failed := svc.Metrics().Failed.Load(); failed > 0 {
		t.Error("a client that left counts as a failure")
	}
	d.watch("WATCH SEGMENT vip").expect(`{"error":{"code":"UNAVAILABLE","reason":"BUSY"`)
	d.must("", "KILL "+d.running())
	w.expect(`{"@error":{"code":"CANCELED"`)
	w = begin()
	svc.EndWatches()
	w.expect(`{"@error":{"code":"UNAVAILABLE","reason":"STOPPING"`)
}

func TestSlowWatcherIsToldToResume(t *testing.T) {
	const contacts = 3000 // 48 MB of lines, more than sockets hold
	d, slow, svc := watchedShop(t, api.Config{ProgressEvery: time.Hour}, Config{Stall: 500 * time.Millisecond})
	rows := []byte("id,ltv\n")
	for i := range contacts {
		rows = fmt.Appendf(rows, "c%d,1\n", i)
	}
	d.post("/v1/bases/shop/contacts", "text/csv", rows).result(t)
	w := slow.watch("?segment=vip&field=note")
	d.must("shop", "UPDATE contacts SET ltv = 600, note = '"+strings.Repeat("x", 16_000)+"' WHERE ltv = 1")
	fixture.Await(t, "that the watch ends", func() bool { return svc.Metrics().Watches.Load() == 0 })
	text, err := io.ReadAll(w.lines)
	told := regexp.MustCompile(`"UNAVAILABLE".*go on with FROM '([\w-]+)'`).FindSubmatch(text[max(len(text)-1000, 0):])
	if err != nil || told == nil {
		t.Fatalf("the reader is not told how to go on: %v", err)
	}
	w = d.watch("?segment=vip&from=" + string(told[1]))
	w.expect(firstMark)
	for range contacts - strings.Count(string(text), `{"segment"`) {
		w.expect(`{"segment"`)
	}
	w.expect(caughtUpMark)
}
