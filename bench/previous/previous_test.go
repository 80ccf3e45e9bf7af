package main

import (
	"fmt"
	"io"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestJudge(t *testing.T) {
	s := scenario{name: "s", steps: make([]step, 5)}
	released := []outcome{
		{data: []string{"a"}},
		{data: []string{"a", "a", "b"}},
		{data: []string{"a", "a", "b"}, answer: "1\n2\n"},
		{data: []string{"a", "a", "a", "b"}, status: succeeded},
		{message: "done"},
	}
	candidate := []outcome{
		{data: []string{"a"}},
		{data: []string{"a", "b", "c"}},
		{data: []string{"a", "b", "c"}, answer: "2\n1\n"},
		{data: []string{"a", "b", "c"}, status: "exit status 1"},
		{},
	}
	var got []string
	for _, d := range s.judge(released, candidate).differences {
		got = append(got, fmt.Sprint(d.step, " ", d.aspect, " ", len(d.released), len(d.candidate)))
	}
	want := []string{"s/2 lost 1 0", "s/2 gained 0 1", "s/3 answer 2 2", "s/4 status 1 1", "s/4 lost 1 0", "s/5 message 1 0"}
	if !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
	if same := s.judge(released, released).differences; same != nil {
		t.Errorf("equal outcomes differ: %v", same)
	}
}

func TestDifferencesOfExamplesMustRecur(t *testing.T) {
	lasting := difference{step: "a", aspect: aspectLost}
	first := []difference{lasting, {step: "b", aspect: aspectAnswer}}
	second := []difference{{step: "a", aspect: aspectAnswer}, lasting}
	if got := recurring(first, second); !reflect.DeepEqual(got, []difference{lasting}) {
		t.Errorf("%v, want only %v", got, lasting)
	}
}

func TestOnlyWhatIsListedIsIntended(t *testing.T) {
	intents, err := parseIntents("Corrects: rows of parts were dropped.\n  load/dealt/.*/3|load/paged/2 gained message\n")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		step, aspect string
		unintended   int
	}{
		{"load/dealt/shell/3", aspectGained, 0},
		{"load/paged/2", aspectMessage, 0},
		{"load/dealt/shell/3", aspectLost, 1},
		{"load/dealt/shell/30", aspectGained, 1},
	} {
		results := []result{{differences: []difference{{step: c.step, aspect: c.aspect}}}}
		if got := report(io.Discard, results, intents, false); got != c.unintended {
			t.Errorf("%v: %d", c, got)
		}
	}
	for _, text := range []string{"  a lost", "Open: x\n\n  a lost", "Open: x\n  a", "Open: x\n  a rows", "Open: x\n  ( lost", "Why.\n  a lost", "Adds: x\n  a lost"} {
		if _, err := parseIntents(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestIntendedDifferencesAreWellFormed(t *testing.T) {
	text, err := os.ReadFile("intended.txt")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := parseIntents(string(text)); err != nil {
		t.Error(err)
	}
}

func TestProgramThatDoesNotStartIsAnError(t *testing.T) {
	missing := t.TempDir() + "/muster"
	if r := (scenario{}).compare([2]string{missing, missing}); r.err == nil {
		t.Error("two programs that do not run count as equal")
	}
}

// TestExamplesStayOnTheirServer only reads a page. None of its steps is run.
func TestExamplesStayOnTheirServer(t *testing.T) {
	const text = `~~~sql run
COUNT
~~~
~~~sql run
CREATE TRIGGER t ON EVENT e POST 'https://mail.example/send'
~~~
~~~sh run
./muster query --base shop -c "COUNT
  age > 1"
curl -s 'http://127.0.0.1:7070/v1/query' \
  --data 'COUNT age = $1'
muster query -f docs/a/plain.muster
muster query -f docs/a/source.muster
muster query -f unknown.sql
muster query --url db.example -c COUNT
muster query -c "$(cat x)"
muster query -c COUNT | tee x
curl -s http://127.0.0.1:7070.example/v1/query
curl -s http://127.0.0.1:7070/v1/backups --data '{"to": "s3://bucket"}'
ssh db1 reboot
~~~
~~~sql
DROP BASE shop
~~~`
	all, err := exampleScenarios(fstest.MapFS{
		"docs/a/page.md":       {Data: []byte(strings.ReplaceAll(text, "~~~", "```"))},
		"docs/a/plain.muster":  {Data: []byte("COUNT")},
		"docs/a/source.muster": {Data: []byte("CREATE SOURCE s FROM 'kafka://broker.example/t' INTO e")},
	})
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, st := range all[0].steps {
		lines = append(lines, st.label)
	}
	if !slices.Equal(lines, []string{"2", "8", "10", "12"}) || len(all[0].skipped) != 9 {
		t.Errorf("it runs the lines %v and skips %q", lines, all[0].skipped)
	}
	if _, err := exampleScenarios(fstest.MapFS{}); err == nil {
		t.Error("a folder without pages is accepted")
	}
}

func TestMaskKeepsValues(t *testing.T) {
	const text = "120 rows from /d/a.csv (1.5ms, 80,000 rows/s) at 09:00:07.8 and 10:00:00"
	for clocked, want := range map[bool]string{
		false: "120 rows from …/a.csv … at 09:00:07.8 and 10:00:00",
		true:  "120 rows from …/a.csv … at … and 10:00:00",
	} {
		in := instance{dir: "/d", scenario: scenario{clocked: clocked}}
		if got := in.mask(text); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestDurationsOfTheDemoMayDifferByASecond(t *testing.T) {
	for other, want := range map[string]bool{"7,86399s": true, "7,1d": true, "7,1440m": true, "7,86401s": false, "7,2d": false, "8,86399s": false, "7,": false} {
		if got := differByASecond("7,86399s", other); got != want {
			t.Errorf("%s: %v, want %v", other, got, want)
		}
	}
}

func TestMaskKeepsTheMessageOfAnError(t *testing.T) {
	in := instance{dir: "/d"}
	if got := in.mask(`{"message":"a","plain":{"message":"\"b\"}","hint":"c"},"hint":"d"}`); got != `{"message":"a","hint":"d"}` {
		t.Error(got)
	}
}

func TestUploadThatFailsWithStatus200(t *testing.T) {
	got, err := uploadOutcome(`{"progress":{"rows":1}}` + "\n" + `{"result":{"stored":1},"error":{"code":"INVALID","message":"no"}}` + "\n")
	if want := (outcome{status: "error INVALID", answer: "\"stored\":1\n", message: "no"}); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%v (%v), want %v", got, err, want)
	}
}

func TestFilesFollowTheSeed(t *testing.T) {
	for _, kinds := range []map[string]func(history, table) []load{histories, incidents} {
		for name, loads := range kinds {
			of := func(seed uint64) []load {
				h := history{exports[0], randomFor(seed, name)}
				return loads(h, h.orders("A"))
			}
			if first := of(1); !slices.Equal(first, of(1)) || slices.Equal(first, of(2)) {
				t.Errorf("the files of %s do not follow the seed", name)
			}
		}
	}
}
