package load

import (
	"cmp"
	"context"
	"io"
	"strings"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// SegmentConfig is one CREATE STATIC SEGMENT … FROM 'file'.
type SegmentConfig struct {
	Client   *client.Client
	Base     string
	Stmt     *ast.CreateSegment
	Progress Progress
}

// Segment creates a static segment from a file. Rows identify contacts by the statement's attribute or else by id, taken from the
// column id, the column contact, or the first column. Unmatched rows are counted; an unreadable row is an error. hint, if not
// empty, warns of a likely mistake. Errors do not include the statement's text.
func Segment(ctx context.Context, cfg SegmentConfig) (seg *client.Segment, hint string, err error) {
	defer cfg.Progress.Done()
	s := cfg.Stmt
	ids := &columnReader{
		client: cfg.Client, column: "id", source: source{s.File, s.Map, s.Options, s.SkipBad, s.RejectsTo}, progress: cfg.Progress,
		isValue: func(text string) (bool, error) { return isContact(ctx, cfg, text) },
	}
	if len(s.Map) > 0 {
		ids.column = ast.Dotted(s.Map[0].Name.Parts)
	}
	err = ids.send(ctx, cfg.Base, "a segment", s.Name, func(how client.Filling, rows io.Reader) (err error) {
		how.By = ids.column
		how.Replace = s.Replace
		seg, err = cfg.Client.FillSegmentWith(ctx, cfg.Base, s.Name.Name, how, rows)
		return err
	})
	if err != nil {
		return nil, "", err
	}
	seg.Rejected += ids.skipped
	seg.Unread = ids.unread
	if seg.Members == 0 && !seg.Withheld && seg.Unknown > 0 && ids.column == "id" {
		hint = ids.otherAttribute(s)
	}
	return seg, ids.withNotes(cmp.Or(hint, ids.headerHint())), nil
}

// withNotes returns a hint and what the reader says of the file, such as the lines that it left out.
func (f *columnReader) withNotes(hint string) string {
	notes := f.rows.Notes()
	if f.picked != "" {
		notes = append(notes, "the ids were taken from the column "+phrase.Name(f.picked)+"; for another write FROM 'file' (id = column)")
	}
	if hint != "" {
		notes = append(notes, hint)
	}
	return strings.Join(notes, "\n  ")
}

// isContact says whether a text names a contact.
func isContact(ctx context.Context, cfg SegmentConfig, text string) (bool, error) {
	where, params := "id = $id", map[string]any{"id": text}
	plain, _, _ := tabular.PlainID([]byte(text))
	if strings.Contains(text, "@") {
		where = "lower(id) = lower($id)"
		params["id"] = string(plain)
	} else if string(plain) != text {
		where = "id = $id OR id = $plain"
		params["plain"] = string(plain)
	}
	a, err := cfg.Client.Ask(ctx, client.Statement{Base: cfg.Base, Text: "SELECT id FROM contacts WHERE " + where + " LIMIT 1", Params: params}, "csv")
	if err != nil {
		return false, err
	}
	defer a.Body.Close()
	rows, err := io.ReadAll(io.LimitReader(a.Body, 2*schema.MaxIDBytes))
	return strings.Count(string(rows), "\n") > 1, err
}

// otherAttribute says by which attribute the contacts may be found, if the file's column is called like one.
func (f *columnReader) otherAttribute(s *ast.CreateSegment) string {
	names := make([]string, len(f.sch.Attrs))
	for i := range names {
		names[i] = f.sch.Attrs[i].Name
		if strings.EqualFold(names[i], f.taken) || strings.EqualFold(strings.ReplaceAll(f.taken, "-", ""), names[i]) {
			return "the column " + phrase.Name(f.taken) + " holds no ids; to find the contacts by their " + phrase.Name(names[i]) + " write FROM " +
				print.Expr(s.File) + " (" + phrase.Name(names[i]) + " = " + phrase.Name(f.taken) + ")"
		}
	}
	return ""
}

// ListConfig is one CREATE LIST … FROM 'file'.
type ListConfig struct {
	Client   *client.Client
	Base     string
	Stmt     *ast.CreateList
	Progress Progress
}

// List creates a list from a file. It reads the statement's column, the column value, or else the first column. Empty rows are
// counted; an unreadable row is an error. Errors do not include the statement's text.
func List(ctx context.Context, cfg ListConfig) (list *client.List, hint string, err error) {
	defer cfg.Progress.Done()
	s := cfg.Stmt
	values := &columnReader{client: cfg.Client, column: "value", source: source{s.File, s.Map, s.Options, s.SkipBad, s.RejectsTo}, progress: cfg.Progress}
	if len(s.Map) > 0 && ast.Dotted(s.Map[0].Name.Parts) != "value" {
		return nil, "", diag.New(diag.Invalid, s.Map[0].Name.Span(), "a list has values and nothing else").WithHint("write (value = %s)", phrase.Expr(s.Map[0].X))
	}
	err = values.send(ctx, cfg.Base, "a list", s.Name, func(how client.Filling, rows io.Reader) (err error) {
		how.Replace = s.Replace
		list, err = cfg.Client.FillListWith(ctx, cfg.Base, s.Name.Name, how, rows)
		return err
	})
	if err != nil {
		return nil, "", err
	}
	list.Rejected += values.skipped
	list.Unread = values.unread
	return list, values.withNotes(values.headerHint()), nil
}
