// Package session owns a run of statements against one server: the base they are about, and what a client
// does on its own side because it is about files or the session (USE, COPY). It does not draw answers and
// knows nothing of where the statements come from.
package session

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/intake/load"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/cmd/internal/render"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// Session is a run of statements. It is for one goroutine.
type Session struct {
	Client  *client.Client
	Base    string      // that the statements are about; USE changes it
	Dialect ast.Dialect // of the statements; see Setting
	Format  string      // asked of the server: json, ndjson, csv, arrow
	// Timezone is the zone in which answers and exports have their timestamps. Empty means UTC, and the base's zone in tables.
	Timezone string
	// Params are values of parameters, as client.Statement has them; a statement gets those that it names.
	Params map[string]any
	Notes  io.Writer // gets what is said beside the answers: messages, reports of loads
	// Terminal says that Notes is a terminal, on which progress may be drawn.
	Terminal bool
	// Rows takes the answer of a statement that has rows. The session closes it.
	Rows func(context.Context, *client.Answer) error
	// Watch takes the answer of WATCH. The session closes it.
	Watch func(context.Context, *ast.Watch, *client.Watch) error

	zone   *calendar.Zone // of the base zoneOf, once somebody asked
	zoneOf string

	hasChosenDialect bool            // with SET, which turns the warnings of differences from PostgreSQL off
	toldDifferences  map[string]bool // those that have been shown
}

// Script carries out the statements of a text in order and stops at the first that fails. Consecutive loads are one change for live
// segments.
func (s *Session) Script(ctx context.Context, text string) error {
	if err := s.checkParameters(text); err != nil {
		return err
	}
	var loads []load.Config
	for part := range parse.Script(text) {
		if stmt, isLoad := part.Stmt.(*ast.CopyFrom); isLoad && part.Err == nil {
			named, err := s.withFiles(part.Text, stmt)
			if err != nil {
				return err
			}
			loads = append(loads, load.Config{Text: part.Text, Stmt: named.(*ast.CopyFrom)})
			continue
		}
		if err := s.copyFrom(ctx, loads...); err != nil {
			return err
		}
		loads = nil
		if err := s.runPart(ctx, part); err != nil {
			return err
		}
	}
	return s.copyFrom(ctx, loads...)
}

// runPart carries out a statement of a script, which has been parsed in Muster's dialect.
func (s *Session) runPart(ctx context.Context, part parse.Part) error {
	if part.Err == nil && s.Dialect == ast.Muster {
		return s.Statement(ctx, part.Text, part.Stmt)
	}
	if isSetting, err := s.Setting(ctx, part.Text); isSetting {
		return err
	}
	stmt, err := s.Parse(part.Text)
	if err != nil {
		return err
	}
	return s.Statement(ctx, part.Text, stmt)
}

// checkParameters refuses a script whose definitions lack values, before it has made a part of them.
func (s *Session) checkParameters(text string) error {
	// Most scripts have no parameters, and need not be parsed twice.
	if !strings.Contains(text, "$") {
		return nil
	}
	var missing []string
	statements := 0
	for part := range parse.Script(text) {
		statements++
		if part.Err != nil || ast.TraitsOf(part.Stmt).Kind != ast.StmtDefine {
			continue
		}
		for _, name := range bind.Parameters(part.Stmt) {
			if _, given := s.Params[name]; !given {
				missing = append(missing, "$"+name)
			}
		}
	}
	// Of a single statement the server says it, with the place.
	if len(missing) == 0 || statements == 1 {
		return nil
	}
	slices.Sort(missing)
	return diag.New(diag.Invalid, diag.Span{}, "the script has no value for %s; nothing was run", strings.Join(slices.Compact(missing), ", ")).
		WithHint("give each with --param NAME=VALUE")
}

// Statement carries out one statement, here if it is about a file or the session. Stmt is the parsed text.
func (s *Session) Statement(ctx context.Context, text string, stmt ast.Stmt) error {
	stmt, err := s.withFiles(text, stmt)
	if err != nil {
		return err
	}
	switch stmt := stmt.(type) {
	case *ast.CreateBase, *ast.Drop, *ast.Rename: // a base may come back by the same name in another zone
		s.zone = nil
	case *ast.Use:
		return s.Use(ctx, stmt.Base.Name)
	case *ast.Watch:
		return s.watch(ctx, text, stmt)
	case *ast.CopyFrom:
		return s.copyFrom(ctx, load.Config{Text: text, Stmt: stmt})
	case *ast.CopyTo:
		return s.copyTo(ctx, text, stmt)
	case *ast.CreateSegment:
		if stmt.File != nil && stmt.Kind == ast.SegmentStatic {
			return s.fillSegment(ctx, text, stmt)
		}
	case *ast.Subscription:
		if stmt.File != nil {
			return s.sendAddresses(ctx, text, stmt)
		}
	case *ast.CreateList:
		if stmt.File != nil {
			return s.fillList(ctx, text, stmt)
		}
	}
	return s.ask(ctx, text, stmt)
}

func (s *Session) watch(ctx context.Context, text string, stmt *ast.Watch) error {
	w, err := s.Client.Watch(ctx, s.Base, text)
	if err != nil {
		return err
	}
	defer w.Close()
	return s.Watch(ctx, stmt, w)
}

// fillSegment makes a static segment of a file of ids.
func (s *Session) fillSegment(ctx context.Context, text string, stmt *ast.CreateSegment) error {
	seg, hint, err := load.Segment(ctx, load.SegmentConfig{
		Client: s.Client, Base: s.Base, Stmt: stmt, Progress: render.NewProgress(s.Notes, s.Terminal),
	})
	if stmt.IfNotExists && nameTaken(err) {
		return s.ask(ctx, text, stmt)
	}
	if err != nil {
		return placed(err, text)
	}
	what, none := "id", "an id"
	if len(stmt.Map) > 0 && ast.Dotted(stmt.Map[0].Name.Parts) != what {
		what, none = "row", "a value"
	}
	fmt.Fprintf(s.Notes, "segment %s %s", seg.Name, protocol.Defined(seg.Replaced, seg.DryRun))
	if !seg.Withheld {
		fmt.Fprintf(s.Notes, " with %s", render.Counted(seg.Members, "member"))
	}
	if seg.Unknown > 0 {
		fmt.Fprintf(s.Notes, "; of %s there is no contact", render.Counted(seg.Unknown, what))
		s.examples(seg)
	}
	if seg.Rejected > 0 {
		fmt.Fprintf(s.Notes, "; %s without %s", render.Counted(seg.Rejected, "row"), none)
	}
	s.unread(seg.Unread)
	fmt.Fprint(s.Notes, seg.Triggers.Text(seg.DryRun))
	s.hint(hint)
	return nil
}

// nameTaken tells the refusal after which the server can answer IF NOT EXISTS without the file.
func nameTaken(err error) bool {
	known, ok := errors.AsType[*client.ServerError](err)
	return ok && known.Code == string(diag.Exists)
}

// fillList makes a list of a file of values.
func (s *Session) fillList(ctx context.Context, text string, stmt *ast.CreateList) error {
	list, hint, err := load.List(ctx, load.ListConfig{
		Client: s.Client, Base: s.Base, Stmt: stmt, Progress: render.NewProgress(s.Notes, s.Terminal),
	})
	if stmt.IfNotExists && nameTaken(err) {
		return s.ask(ctx, text, stmt)
	}
	if err != nil {
		return placed(err, text)
	}
	fmt.Fprintf(s.Notes, "list %s %s with %s", list.Name, protocol.Defined(list.Replaced, list.DryRun), render.Counted(list.Values, "value"))
	if list.Rejected > 0 {
		fmt.Fprintf(s.Notes, "; %s without a value", render.Counted(list.Rejected, "row"))
	}
	s.unread(list.Unread)
	fmt.Fprint(s.Notes, list.Triggers.Text(list.DryRun))
	s.hint(hint)
	return nil
}

// sendAddresses unsubscribes or subscribes the addresses of a file.
func (s *Session) sendAddresses(ctx context.Context, text string, stmt *ast.Subscription) error {
	params, err := s.typedParams(&ast.CopyFrom{Map: stmt.Map})
	if err != nil {
		return err
	}
	cfg := load.Config{Client: s.Client, Base: s.Base, Text: text, Params: params, Progress: render.NewProgress(s.Notes, s.Terminal)}
	report, err := load.Choices(ctx, cfg, stmt, func(part *ast.Subscription) (string, []string, error) {
		answer, err := s.Client.Ask(ctx, client.Statement{Base: s.Base, Text: print.Stmt(part), Params: s.params(part)}, s.Format)
		if err != nil {
			return "", nil, err
		}
		return answer.Message, answer.Warnings(), answer.Body.Close()
	})
	if err != nil {
		return err
	}
	fmt.Fprintln(s.Notes, render.Style{}.Lines(report.Message))
	s.Warn(report.Notes)
	return nil
}

// examples names a few of what named nobody.
func (s *Session) examples(seg *client.Segment) {
	if len(seg.FirstUnknown) == 0 {
		return
	}
	texts := make([]string, len(seg.FirstUnknown))
	for i, text := range seg.FirstUnknown {
		texts[i] = render.Style{}.Harmless(text, 60)
	}
	more := ""
	if int64(len(texts)) < seg.Unknown {
		more = ", …"
	}
	fmt.Fprintf(s.Notes, " (%s%s)", strings.Join(texts, ", "), more)
}

// hint ends the answer with what may have gone wrong, if anything may.
func (s *Session) hint(text string) {
	if text != "" {
		text = "\n  hint: " + text
	}
	fmt.Fprintln(s.Notes, text)
}

// unread says how many rows of a file were left out.
func (s *Session) unread(rows int64) {
	if rows > 0 {
		fmt.Fprintf(s.Notes, "; %s could not be read", render.Counted(rows, "row"))
	}
}

// params returns the values of the parameters that a statement names.
func (s *Session) params(stmt ast.Stmt) map[string]any {
	out := map[string]any{}
	for _, name := range bind.Parameters(stmt) {
		if v, ok := s.Params[name]; ok {
			out[name] = v
		}
	}
	return out
}

// typedParams is params for a statement that is bound here.
func (s *Session) typedParams(stmt ast.Stmt) (map[string]schema.Value, error) {
	params := map[string]schema.Value{}
	for name, value := range s.params(stmt) {
		encoded, err := json.Marshal(value)
		if err != nil {
			return nil, err
		}
		params[name], err = protocol.ParamValue(name, encoded)
		if err != nil {
			return nil, err
		}
	}
	return params, nil
}

// Use makes a base the one that statements are about from here on. It must exist.
func (s *Session) Use(ctx context.Context, base string) error {
	sch, err := s.Client.Schema(ctx, base)
	if err != nil {
		return err
	}
	s.Base = base
	s.keepZone(sch)
	return nil
}

// Zone returns the zone in which people read the base's instants. It asks the server once for each base;
// without a base, or should the server not say, it is UTC.
func (s *Session) Zone(ctx context.Context) *calendar.Zone {
	if chosen := calendar.Find(s.Timezone); chosen != nil {
		return chosen
	}
	if s.zone != nil && s.zoneOf == s.Base {
		return s.zone
	}
	if s.Base == "" {
		return calendar.UTC
	}
	sch, err := s.Client.Schema(ctx, s.Base)
	if err != nil {
		return calendar.UTC
	}
	return s.keepZone(sch)
}

// keepZone remembers the zone of the base. A name that this program's tables lack, as those of a server
// that is newer may, is not remembered.
func (s *Session) keepZone(sch *schema.Schema) *calendar.Zone {
	zone, err := calendar.OfBase(sch.Options.TimeZone)
	if err != nil {
		return calendar.UTC
	}
	s.zone, s.zoneOf = zone, s.Base
	return zone
}

// copyFrom carries out loads of which only the statements are filled in.
func (s *Session) copyFrom(ctx context.Context, loads ...load.Config) error {
	for i, cfg := range loads {
		params, err := s.typedParams(cfg.Stmt)
		if err != nil {
			return err
		}
		loads[i] = load.Config{
			Client: s.Client, Base: s.Base, Text: cfg.Text, Stmt: cfg.Stmt, Params: params, Draw: render.Texts,
		}
	}
	newProgress := func() load.Progress { return render.NewProgress(s.Notes, s.Terminal) }
	return load.CopyAll(ctx, loads, newProgress, func(report *load.Report) { fmt.Fprintln(s.Notes, report) })
}

func (s *Session) copyTo(ctx context.Context, text string, stmt *ast.CopyTo) error {
	rows, warnings, err := load.Export(ctx, s.Client, s.request(text, stmt), stmt)
	if err != nil {
		return placed(err, text)
	}
	s.Warn(warnings)
	fmt.Fprintf(s.Notes, "%s written to %s\n", render.Counted(rows, "row"), stmt.File.Text)
	return nil
}

// placed gives an error of this side the statement's text.
func placed(err error, text string) error {
	var known *diag.Error
	if errors.As(err, &known) && known.Text == "" && known.Span != (diag.Span{}) {
		return known.In(text)
	}
	return err
}

func (s *Session) request(text string, stmt ast.Stmt) client.Statement {
	return client.Statement{
		Base: s.Base, Text: text, Params: s.params(stmt), Dialect: s.Dialect, WarnOfDifferences: !s.hasChosenDialect, Timezone: s.Timezone,
	}
}

// Warn prints warnings as notes. A difference from PostgreSQL is told once in a session.
func (s *Session) Warn(warnings []string) {
	for _, w := range warnings {
		if s.repeatsDifference(w) {
			continue
		}
		fmt.Fprintln(s.Notes, render.Style{}.Lines("note: "+w))
	}
}

// ask has the server carry out a statement.
func (s *Session) ask(ctx context.Context, text string, stmt ast.Stmt) error {
	answer, err := s.Client.Ask(ctx, s.request(text, stmt), s.Format)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	s.Warn(answer.Warnings())
	if answer.Message != "" {
		fmt.Fprintln(s.Notes, render.Style{}.Lines(answer.Message))
		return nil
	}
	return s.Rows(ctx, answer)
}

// Rendered returns an error as people read it.
func Rendered(err error) string {
	var known *diag.Error
	if errors.As(err, &known) {
		return known.Render()
	}
	if errors.Is(err, context.Canceled) {
		return "error: interrupted"
	}
	var server *client.ServerError
	if errors.As(err, &server) {
		return server.Error()
	}
	return "error: " + err.Error()
}
