package main

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/storage/testseed"
)

// try carries out statements and returns what was printed, and whether they succeeded.
func (b *backBase) try(statements string) (string, bool) {
	var out bytes.Buffer
	code := run(b.t.Context(), []string{"query", "--url", b.url, "--base", b.name, "--format", "csv", "-c", statements}, streams{out: &out, err: &out})
	return strings.ReplaceAll(out.String(), "\r\n", "\n"), code == exitOK
}

// send posts rows and returns the status with the answer.
func (b *backBase) send(route, contentType, body string) string {
	b.t.Helper()
	res, err := http.Post(b.url+"/v1/bases/"+b.name+"/"+route, contentType, strings.NewReader(body))
	if err != nil {
		b.t.Fatal(err)
	}
	defer res.Body.Close()
	text, _ := io.ReadAll(res.Body)
	return fmt.Sprintf("%d %s", res.StatusCode, text)
}

// TestValuesAsMeant runs the cases of testdata/values.txt, whose head explains them.
func TestValuesAsMeant(t *testing.T) {
	script, err := os.ReadFile(filepath.Join("testdata", "values.txt"))
	if err != nil {
		t.Fatal(err)
	}
	url := testServer(t)
	for i, c := range testseed.Sample(t, strings.Split(string(script), "\n== ")[1:]) {
		title, steps, _ := strings.Cut(c, "\n")
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			b := &backBase{&shopBase{t, url, t.TempDir()}, fmt.Sprint("b", i)}
			muster(t, exitOK, "query", "--url", url, "-c", "CREATE BASE "+b.name+" WITH (timezone = 'Europe/Berlin', spread = 1)")
			for step := range strings.SplitSeq(strings.ReplaceAll(strings.TrimSpace(steps), "\n  ", "\x00"), "\n") {
				lines := strings.Split(step, "\x00")
				b.step(lines[0], lines[1:])
			}
		})
	}
}

var (
	repeatedLine = regexp.MustCompile(`^(\d+)× (.*)`)
	namedFile    = regexp.MustCompile(`'(\w+\.(?:csv|ndjson|parquet))'`)
)

func (b *backBase) step(head string, lines []string) {
	b.t.Helper()
	var got string
	switch verb, rest, _ := strings.Cut(head, " "); verb {
	case "file":
		b.file(rest, expanded(lines))
		return
	case "post":
		route, body, _ := strings.Cut(rest, " ")
		if csv, err := os.ReadFile(filepath.Join(b.dir, body)); err == nil {
			got = b.send(route, "text/csv", string(csv))
		} else {
			got = b.send(route, "application/json", body)
		}
	default:
		var ok bool
		statement := strings.TrimPrefix(head, "fails ")
		if got, ok = b.try(namedFile.ReplaceAllString(strings.Replace(statement, "BASE BASE", "BASE "+b.name, 1), "'"+b.dir+"/$1'")); ok != (statement == head) {
			b.t.Fatalf("%s\n%s", head, got)
		}
	}
	var rows []string
	for _, line := range lines {
		if part, is := strings.CutPrefix(line, "~ "); !is {
			rows = append(rows, line)
		} else if !strings.Contains(got, part) {
			b.t.Errorf("%s\ndoes not say %s:\n%s", head, part, got)
		}
	}
	// The base is not in UTC, so a note precedes the CSV.
	if note, rest, _ := strings.Cut(got, "\n"); strings.Contains(note, protocol.ExportedInUTC) {
		got = rest
	}
	if _, answer, _ := strings.Cut(strings.TrimSpace(got), "\n"); rows != nil && answer != strings.Join(rows, "\n") {
		b.t.Errorf("%s\n%s\nwant\n%s", head, answer, strings.Join(rows, "\n"))
	}
}

func expanded(lines []string) string {
	var text strings.Builder
	for _, line := range lines {
		n := 1
		if m := repeatedLine.FindStringSubmatch(line); m != nil {
			n, _ = strconv.Atoi(m[1])
			line = m[2]
		}
		for i := range n {
			text.WriteString(strings.NewReplacer("№", strconv.Itoa(i), "␣", " ").Replace(line) + "\n")
		}
	}
	return text.String()
}
