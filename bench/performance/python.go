package main

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/bench"
)

//go:embed peers.py
var script string

// python is a peer in a Python process, which peers.py describes.
type python struct {
	title string
	says  *dialect
	cmd   *exec.Cmd
	in    io.WriteCloser
	out   *json.Decoder
}

// asked is a line for the script, told is its answer.
type (
	asked struct {
		Load   []string `json:"load,omitempty"`
		SQL    string   `json:"sql"`
		Export string   `json:"export"` // the format, if the rows are exported
		File   string   `json:"file"`   // keeps the export, which is otherwise discarded
		Arrow  string   `json:"arrow"`  // a file that DuckDB's SQL reads as arrow_file
	}
	told struct {
		Version string  `json:"version"`
		Error   string  `json:"error"`
		Rows    [][]any `json:"rows"`
		Seconds float64 `json:"seconds"`
	}
)

// openPeers loads a base into DuckDB and ClickHouse.
func (s *session) openPeers(b *base, files string) (duck, house *python, err error) {
	duck, err = s.openPython("duckdb", files, duckSays, b.duckLoad(files))
	if err != nil {
		return nil, nil, err
	}
	house, err = s.openPython("clickhouse", files, b.houseSays, b.houseLoad(files))
	if err != nil {
		duck.close()
		return nil, nil, err
	}
	return duck, house, nil
}

// openPython starts a peer and has it load the files. The process ends with its input.
func (s *session) openPython(which, files string, says *dialect, load []string) (*python, error) {
	progress("loading " + which)
	p := &python{says: says, cmd: exec.Command(s.python, "-c", script, which, files, strconv.Itoa(s.threads))}
	p.cmd.Stderr = os.Stderr
	var err error
	if p.in, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := p.cmd.Start(); err != nil {
		return nil, err
	}
	p.out = json.NewDecoder(out)
	loaded, err := p.tell(asked{Load: load})
	if err != nil {
		p.close()
		return nil, fmt.Errorf("loading %s in %s, which needs the packages of bench/performance/requirements.txt: %w", which, s.python, err)
	}
	p.title = loaded.Version
	return p, nil
}

func (p *python) name() string { return p.title }

func (p *python) close() {
	p.in.Close()
	_ = p.cmd.Wait() // a failure has shown in an answer
}

func (p *python) tell(line asked) (t told, err error) {
	if err := json.NewEncoder(p.in).Encode(line); err != nil {
		return t, err
	}
	if err := p.out.Decode(&t); err != nil {
		return t, err
	}
	if t.Error != "" {
		return t, errors.New(t.Error)
	}
	return t, nil
}

func (t told) took() time.Duration { return time.Duration(t.Seconds * float64(time.Second)) }

// run runs statements with the holes of dialect.choose, except those that are empty then, and returns their processor time.
func (p *python) run(statements ...string) (all time.Duration, _ error) {
	for _, statement := range statements {
		sql := p.says.choose(statement)
		if sql == "" {
			continue
		}
		t, err := p.tell(asked{SQL: sql})
		if err != nil {
			return 0, fmt.Errorf("%.200s: %w", sql, err)
		}
		all += t.took()
	}
	return all, nil
}

func (p *python) ask(_ context.Context, q *question, c *bench.Constants) (answer, time.Duration, bool, error) {
	sql := q.in(p.says, c)
	if sql == "" {
		return nil, 0, false, nil
	}
	t, err := p.tell(asked{SQL: sql, Export: q.Format})
	return textRows(t.Rows), t.took(), true, err
}

func (p *python) export(_ context.Context, q *question, c *bench.Constants, file string) error {
	_, err := p.tell(asked{SQL: q.in(p.says, c), Export: q.Format, File: file})
	return err
}

func textRows(all [][]any) (out answer) {
	for _, row := range all {
		values := make([]string, len(row))
		for i, v := range row {
			values[i] = text(v)
		}
		out = append(out, strings.Join(values, between))
	}
	return out
}
