package main

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cmd/internal/render"
)

// The benchmark's base lives in this process: these helpers reach its service without a server between.

// tableSink collects an answer as a table.
type tableSink struct {
	table *render.Table
	keep  bool // rows are kept for drawing
}

// Begin begins the table.
func (s *tableSink) Begin(sch *arrow.Schema) error {
	s.table = render.NewTable(sch, nil)
	return nil
}

// Record adds rows.
func (s *tableSink) Record(r arrow.Record) error {
	if s.keep {
		s.table.Add(r)
	}
	return nil
}

// Message passes over what is said: the benchmark asks for rows.
func (s *tableSink) Message(string) error { return nil }

// ask carries out a statement. With keep, the sink has its rows.
func ask(ctx context.Context, svc *api.Service, base, text string, keep bool) (*tableSink, api.Stats, error) {
	s := &tableSink{keep: keep}
	stats, err := svc.Local().Query(ctx, api.Request{Base: base, Text: text}, s)
	return s, stats, err
}
