package main

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strconv"
	"time"

	"github.com/musterdb/muster/bench"
)

//go:embed peers.py
var script string

// python is a peer in a Python process, which peers.py describes.
type python struct {
	title string
	says  *dialect // nil: it has words of its own
	cmd   *exec.Cmd
	in    io.WriteCloser
	out   *json.Decoder
}

// asked is a line for the script, told is its answer.
type (
	asked struct {
		Load      []string         `json:"load,omitempty"`
		SQL       string           `json:"sql"`
		Question  string           `json:"question"`
		Constants *bench.Constants `json:"constants"`
		Export    string           `json:"export"`
	}
	told struct {
		Version string  `json:"version"`
		Absent  string  `json:"absent"`
		Error   string  `json:"error"`
		Unknown bool    `json:"unknown"`
		Rows    [][]any `json:"rows"`
		Seconds float64 `json:"seconds"`
	}
)

// errAbsent says that a peer's package is not installed.
var errAbsent = errors.New("it is not installed")

// openPython starts a peer and has it load the files. The process ends with its input.
func openPython(interpreter, which string, b *base, files string, threads int, says io.Writer) (*python, error) {
	p := &python{cmd: exec.Command(interpreter, "-c", script, which, files, strconv.Itoa(threads))}
	var load []string
	switch which {
	case "clickhouse":
		p.says, load = b.houseSays, b.houseLoad(files)
	case "duckdb-python":
		p.says, load = duckSays, b.duckLoad(files)
	}
	p.cmd.Stderr = says
	var err error
	if p.in, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := p.cmd.Start(); err != nil {
		return nil, fmt.Errorf("%w: %w", errAbsent, err)
	}
	p.out = json.NewDecoder(out)
	var hello told
	if err := p.out.Decode(&hello); err != nil {
		return nil, errors.Join(err, p.close())
	}
	if hello.Absent != "" {
		return nil, errors.Join(fmt.Errorf("%w: %s", errAbsent, hello.Absent), p.close())
	}
	p.title = hello.Version
	if len(load) > 0 {
		if _, err := p.tell(asked{Load: load}); err != nil {
			return nil, errors.Join(err, p.close())
		}
	}
	return p, nil
}

func (p *python) name() string { return p.title }

func (p *python) close() error {
	return errors.Join(p.in.Close(), p.cmd.Wait())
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

func (p *python) ask(_ context.Context, q *question, c *bench.Constants) (answer, time.Duration, bool, error) {
	line := asked{Question: q.Name, Constants: c, Export: q.Format}
	if p.says != nil {
		if line.SQL = q.in(p.says, c); line.SQL == "" {
			return nil, 0, false, nil
		}
	}
	t, err := p.tell(line)
	if err != nil || t.Unknown {
		return nil, 0, false, err
	}
	return textRows(t.Rows), time.Duration(t.Seconds * float64(time.Second)), true, nil
}
