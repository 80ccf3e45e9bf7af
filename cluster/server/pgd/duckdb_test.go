package pgd

import (
	"cmp"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// duckDB is a process of testdata/duckdb_answers.py.
type duckDB struct {
	t       *testing.T
	asks    *json.Encoder
	answers *json.Decoder
}

// duckAnswer is a line of its output. A nil cell is a NULL.
type duckAnswer struct {
	Error string
	Types []string
	Rows  [][]*string
}

// loadedDuckDB starts DuckDB with the tables of loadedPostgres. It needs a python3 with the module duckdb, or one that MUSTER_PYTHON names.
func loadedDuckDB(t *testing.T, zone string, seed uint64) *duckDB {
	cmd := exec.Command(cmp.Or(os.Getenv("MUSTER_PYTHON"), "python3"), "-B", "testdata/duckdb_answers.py")
	cmd.Stderr = os.Stderr
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		in.Close()
		cmd.Wait()
	})
	d := &duckDB{t, json.NewEncoder(in), json.NewDecoder(out)}
	setup := append([]string{"SET timezone = '" + zone + "'"}, tablesOfPeers()...)
	contacts, events, visits := randomRows(rand.New(rand.NewPCG(seed, 0)))
	for _, table := range [][2]string{{"contacts", contacts}, {"buy", events}, {"visit", visits}} {
		path := filepath.Join(t.TempDir(), "rows.csv")
		if err := os.WriteFile(path, []byte(table[1]), 0o600); err != nil {
			t.Fatal(err)
		}
		setup = append(setup, "COPY "+table[0]+" FROM '"+path+`' (FORMAT csv, HEADER, AUTO_DETECT false)`)
	}
	for _, text := range setup {
		if got := d.ask(text, true); got.Error != "" {
			t.Fatal(text, got.Error)
		}
	}
	return d
}

func (d *duckDB) ask(text string, isSetup bool) (got duckAnswer) {
	err := d.asks.Encode(map[string]any{"sql": text, "setup": isSetup})
	if err == nil {
		err = d.answers.Decode(&got)
	}
	if err != nil {
		d.t.Fatalf("DuckDB has ended (pip install duckdb, and set MUSTER_PYTHON): %v\n%s", err, text)
	}
	return got
}

// values is valuesOf for DuckDB.
func (d *duckDB) values(text string) (string, error) {
	got := d.ask(text, false)
	if got.Error != "" {
		return failed, errors.New(got.Error)
	}
	cells := []string{rowsMark}
	for _, row := range got.Rows {
		cells = append(cells, "|")
		for i, cell := range row {
			cells = append(cells, duckCell(got.Types[i], cell))
		}
	}
	return strings.Join(cells, " "), nil
}

var duckArray = strings.NewReplacer("[", "{", "]", "}", ", ", ",", "'", `"`)

func duckCell(typeName string, cell *string) string {
	switch {
	case cell == nil:
		return cellOf(nil)
	case strings.HasSuffix(typeName, "[]"):
		return cellOf(duckArray.Replace(*cell))
	case typeName == "VARCHAR":
		return cellOf(*cell)
	case typeName == "BOOLEAN":
		return (*cell)[:1]
	case typeName == "INTERVAL":
		return "~" + *cell + "ms"
	case typeName == "DATE", strings.HasPrefix(typeName, "TIMESTAMP"):
		return timeCell(*cell)
	}
	return "~" + *cell
}
