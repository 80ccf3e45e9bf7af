package shell

import (
	"context"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cmd/internal/liveview"
	"github.com/musterdb/muster/query/ast"
)

// showWatch shows the answer of WATCH until Ctrl-C.
func (s *Shell) showWatch(ctx context.Context, stmt *ast.Watch, w *client.Watch) error {
	s.rest()
	cfg := liveview.Config{Format: s.set.format, Out: s.out, Notes: notes{s}, Zone: s.session.Zone(ctx), Style: s.options().Style}
	if cfg.Format == formatLine {
		cfg.Format = "table"
	}
	if s.cfg.Terminal && s.file == nil {
		cfg.Width = func() int { return s.options().Width }
		if cfg.Format != "table" {
			cfg.Out = remarks{s} // ids and values must not steer the terminal
		}
	}
	if err := liveview.Show(w, stmt, cfg); err != nil || !s.cfg.Terminal {
		return err
	}
	return errStopped
}
