package main

import (
	"context"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cmd/internal/liveview"
	"github.com/musterdb/muster/cmd/internal/session"
	"github.com/musterdb/muster/query/ast"
)

// watch writes the answer of WATCH to standard output, past the buffer of other answers.
func (c *queryCmd) watch(s *session.Session, out *output, io streams) func(context.Context, *ast.Watch, *client.Watch) error {
	return func(ctx context.Context, stmt *ast.Watch, w *client.Watch) error {
		if c.Output != "" {
			return usagef("the file of -o appears when the answer is whole, and WATCH has no end; write >> %s instead", c.Output)
		}
		if err := out.Flush(); err != nil {
			return err
		}
		return liveview.Show(w, stmt, liveview.Config{Format: c.Format, Out: io.out, Notes: io.err, Zone: s.Zone(ctx)})
	}
}
