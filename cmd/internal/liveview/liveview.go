// Package liveview owns how the endless answer of WATCH is shown by the shell and by muster query: as lines for people, with
// a line of totals on a terminal, or as CSV or NDJSON. Reading and resuming are cluster/client's.
package liveview

import (
	"bytes"
	"context"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cmd/internal/render"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/print"
)

// Config says how a watch is shown.
type Config struct {
	Format string    // table, csv, json or ndjson; the last two are the same
	Out    io.Writer // gets whole lines as soon as they have come
	Notes  io.Writer // is told of breaks, and at the end how to go on
	Zone   *calendar.Zone
	Style  render.Style
	// Width is set where Out is a terminal, and returns its columns. A table then has totals, and leaves out what comes faster
	// than anybody reads.
	Width func() int
}

// flushBytes is how much is gathered at most while more lines are ready.
const flushBytes = 32 << 10

// view is a watch being shown.
type view struct {
	Config
	stmt   *ast.Watch
	fields []string
	buffer bytes.Buffer
	add    func(*client.WatchLine) // to buffer
	table  *table                  // nil in other formats

	stalled []string // the segments that the last mark named
}

// Show shows the lines of a watch until it fails or its context is cancelled, which is no error.
func Show(w *client.Watch, stmt *ast.Watch, cfg Config) error {
	v, err := newView(stmt, cfg)
	if err != nil {
		return err
	}
	var writeErr error
	w.Interrupted = func(why error) {
		var said *client.ServerError
		if errors.As(why, &said) {
			why = errors.New(said.Message)
		}
		writeErr = v.flush(false)
		v.note(fmt.Sprintf("%v; trying to go on from the last position", why))
	}
	for writeErr == nil {
		line, err := w.Next()
		if writeErr != nil {
			break
		}
		if err != nil {
			return v.end(w.Position(), err)
		}
		if line.Progress && !slices.Equal(line.Stalled, v.stalled) {
			writeErr = v.noteStalls(line.Stalled)
		}
		if v.add(line); writeErr == nil && (!w.Ready() || v.buffer.Len() >= flushBytes) {
			writeErr = v.flush(true)
		}
	}
	return writeErr
}

func (v *view) noteStalls(segments []string) error {
	err := v.flush(false)
	if v.stalled = segments; len(segments) == 0 {
		v.note("the segments go on")
	} else {
		v.note(fmt.Sprintf("transitions of %s are missing while it is stalled; SHOW SEGMENTS says why", strings.Join(segments, ", ")))
	}
	return err
}

func newView(stmt *ast.Watch, cfg Config) (*view, error) {
	v := &view{Config: cfg, stmt: stmt, fields: bind.FieldNames(stmt.Columns())}
	switch ofChanges := len(stmt.Tables) > 0; {
	case cfg.Format == "table" && ofChanges:
		v.add = v.addChange
	case cfg.Format == "table":
		v.table = newTable(v)
		v.add = v.table.add
	case cfg.Format == "json", cfg.Format == "ndjson":
		v.add = func(line *client.WatchLine) { v.buffer.Write(line.JSON) }
	case cfg.Format == "csv" && ofChanges:
		v.add = v.beginCSVOfChanges()
	case cfg.Format == "csv":
		v.add = v.beginCSV()
	default:
		return nil, diag.New(diag.Invalid, diag.Span{}, "the answer of WATCH has no end, so it cannot be written as %s", cfg.Format).
			WithHint("choose table, csv or ndjson")
	}
	return v, nil
}

// csvWriter returns what adds a line of CSV.
func (v *view) csvWriter() func(cells []string) {
	out := csv.NewWriter(&v.buffer)
	return func(cells []string) {
		_ = out.Write(cells) // a buffer takes everything
		out.Flush()
	}
}

// beginCSV writes the line of names and returns what adds a transition.
func (v *view) beginCSV() func(*client.WatchLine) {
	write := v.csvWriter()
	write(v.columns())
	return func(line *client.WatchLine) {
		if line.Progress {
			return
		}
		cells := []string{line.Segment, line.Contact, line.Transition, strconv.FormatBool(line.Initial), calendar.FormatTimestamp(line.At.UnixMilli()), line.Position}
		for _, name := range v.fields {
			cells = append(cells, plain(line.Fields[name], ""))
			if why := line.FieldError(name); why != "" {
				v.note(fmt.Sprintf("%s of %s could not be computed: %s", name, line.Contact, why))
			}
		}
		due := ""
		if !line.Due.IsZero() {
			due = calendar.FormatTimestamp(line.Due.UnixMilli())
		}
		write(append(cells, line.Cause, due, strconv.FormatBool(line.Silent)))
	}
}

// columns returns the names of CSV. Those of the cause come last and give way to a field's, so that programs find the others by place and by name.
func (v *view) columns() []string {
	names := append([]string{"segment", "contact", "transition", "initial", "at", "position"}, v.fields...)
	for _, name := range []string{"cause", "due", "silent"} {
		for slices.Contains(names, name) {
			name = "@" + name
		}
		names = append(names, name)
	}
	return names
}

// plain returns a JSON value as text: a string without its quotes.
func plain(value json.RawMessage, null string) string {
	text := null
	if json.Unmarshal(value, &text) != nil {
		return string(value)
	}
	return text
}

// flush writes what was gathered. On a terminal it takes the place of the totals, which are drawn again below it if asked for.
func (v *view) flush(totals bool) error {
	defer v.buffer.Reset()
	text := v.buffer.Bytes()
	if v.table != nil && v.Width != nil {
		if text = append([]byte(clearLine), text...); totals {
			text = append(text, v.Style.Paint(render.Dim, v.table.fit(v.table.totals()+"; Ctrl-C ends it"))...)
		}
	}
	_, err := v.Out.Write(text)
	return err
}

func (v *view) note(text string) {
	fmt.Fprintln(v.Notes, v.Style.Paint(render.Dim, v.Style.Harmless(text, 0)))
}

// end says how to go on, if the watch was only interrupted or killed.
func (v *view) end(position string, why error) error {
	if err := v.flush(false); err != nil {
		return err
	}
	if v.table != nil {
		v.note(v.table.totals())
	}
	var said *client.ServerError
	if position != "" && (!errors.As(why, &said) || said.Code == string(diag.Canceled)) {
		again := *v.stmt
		again.Start, again.From = false, &ast.Literal{Kind: ast.LitText, Text: position}
		v.note("to go on: " + print.Stmt(&again))
	}
	if errors.Is(why, context.Canceled) {
		return nil
	}
	return why
}
