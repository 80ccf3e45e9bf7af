package main

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/gen"
	"github.com/musterdb/muster/bench/livebench"
	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/intake/load"
	"github.com/musterdb/muster/cmd/internal/render"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
)

// living measures live segments on copies of the data.
func (c *benchCmd) living(ctx context.Context, io streams, cfg gen.Config, data string) error {
	measure := livebench.Run
	if slices.Contains(c.Only, "steady") {
		measure = livebench.Steady
	}
	return measure(ctx, io.out, livebench.Config{
		Base: cfg, Data: data, Segments: c.Living, For: cmp.Or(c.Clients, time.Minute),
		Copy: func(ctx context.Context, to *client.Client, text string) error {
			stmt, err := parse.Statement(text)
			if err == nil {
				_, err = load.Copy(ctx, load.Config{Client: to, Base: bench.Base, Text: text, Stmt: stmt.(*ast.CopyFrom), Progress: render.NewProgress(io.err, io.terminal)})
			}
			return err
		},
		Profile: func(load bool) (func() error, error) {
			if load {
				return profileTo(c.Loading)
			}
			return profileTo(c.Profile)
		},
	})
}

// segmentsOf measures the segments of single contacts on a copy of the data.
func (c *benchCmd) segmentsOf(ctx context.Context, io streams, cfg gen.Config, data string) error {
	return livebench.SegmentsOf(ctx, io.out, livebench.Config{
		Base: cfg, Data: data, Segments: c.Contact, For: cmp.Or(c.Clients, 10*time.Second),
		Profile: func(bool) (func() error, error) { return profileTo(c.Profile) },
	})
}
