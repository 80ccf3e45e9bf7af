package main

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
)

// These are the open faults that a script cannot show, because they are in what a command prints or in the bytes of a file.

func TestKnownIssueExportedDurationHasNoUnit(t *testing.T) {
	s := newShop(t)
	s.run(exitOK, "TRACK buy FOR 'a' AT '2026-01-01'")
	const recency = "DATE '2026-01-31' - max(time)::date"
	said := s.run(exitOK, fmt.Sprintf("COPY (SELECT %s AS recency FROM buy) TO '%s'", recency, filepath.Join(s.dir, "r.parquet")))
	namesUnit := strings.Contains(said, "milliseconds")
	fixture.KnownIssue(t, namesUnit, true, false)
	s.is("SELECT round(("+recency+") / 1d) FROM buy", "30")
}

func TestKnownIssueParquetNamesNoVersion(t *testing.T) {
	s := newShop(t)
	s.run(exitOK, fmt.Sprintf("COPY (SELECT 1 AS n) TO '%s'", filepath.Join(s.dir, "n.parquet")))
	// The writer's name is the last such text of the footer.
	names := regexp.MustCompile(`muster( version)?`).FindAllString(s.read("n.parquet"), -1)
	fixture.KnownIssue(t, names[len(names)-1], "muster version", "muster")
}

func TestKnownIssueFastparquetReadsNulls(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: starts Python")
	}
	python := cmp.Or(os.Getenv("MUSTER_PYARROW"), "python3")
	if exec.Command(python, "-c", "import fastparquet, pyarrow").Run() != nil {
		t.Skip("SKIPPED: set MUSTER_PYARROW to a Python that has fastparquet and pyarrow")
	}
	s := newShop(t)
	path := filepath.Join(s.dir, "addresses.parquet")
	// A few addresses repeat, so the column begins with a dictionary and then gives it up.
	rows := []byte("id,email,tags")
	for i := range 10_000 {
		drawn := xxh3.HashString(strconv.Itoa(i)) % 30_000
		rows = fmt.Appendf(rows, "\nc%d,customer.number.%d@mail.example.com,\"{x%d,y%d}\"", i, drawn, i, i)
	}
	s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s'", s.file("contacts.csv", string(rows))))
	s.run(exitOK, fmt.Sprintf("COPY (SELECT email, tags FROM contacts) TO '%s'", path))
	hasNulls := func(engine string) string {
		const program = "import sys, pandas; print(*pandas.read_parquet(sys.argv[1], engine=sys.argv[2]).isna().any())"
		out, err := exec.Command(python, "-W", "ignore", "-c", program, path, engine).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v: %s", engine, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	fixture.KnownIssue(t, hasNulls("fastparquet"), "False False", "True True")
	mustSay(t, hasNulls("pyarrow"), "False False")
}

func TestKnownIssueDeletionFreesNoQuota(t *testing.T) {
	s := newShop(t)
	s.run(exitOK, "CREATE ATTRIBUTE note TEXT; INSERT INTO contacts (id, note) SELECT 'c' || i, md5('c' || i) FROM generate_series(1000, 5999) g(i)")
	usage := func() int {
		said := s.run(exitOK, "SHOW USAGE", "--format", "ndjson")
		match := regexp.MustCompile(`"bytes":(\d+)`).FindStringSubmatch(said)
		if match == nil {
			t.Fatal(said)
		}
		size, _ := strconv.Atoi(match[1])
		return size
	}
	before := usage()
	s.run(exitOK, "DELETE FROM contacts WHERE id < 'c3000'")
	s.is("COUNT", "3000")
	hasFallen := usage() < before
	fixture.KnownIssue(t, hasFallen, true, false)
}

func TestKnownIssueSourcesLostMethods(t *testing.T) {
	writer := reflect.TypeOf((*api.Service).Sources).Out(0)
	// The names are constants, or the linker would have to keep every method of the program.
	_, fences := writer.MethodByName("FenceContact")
	_, attempts := writer.MethodByName("Attempt")
	_, adopts := writer.MethodByName("AdoptRefusals")
	fixture.KnownIssue(t, [3]bool{fences, attempts, adopts}, [3]bool{true, true, true}, [3]bool{})
}
