package api

import (
	"context"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// noteWriter stores who writes some event types, from which ANY EVENT knows their passive events. It comes before the trigger or the
// source is stored, so that none of its events makes a contact active. A name may be empty.
func noteWriter(ctx context.Context, x *execution, sch *schema.Schema, writer schema.Writer, events ...string) (*schema.Schema, error) {
	for _, event := range events {
		ev, _ := sch.Event(event)
		if err := write.CheckNotHistory(ev, diag.Span{}); err != nil {
			return nil, err
		}
	}
	// An older cluster gets the writers when its version rises.
	if strings.Join(events, "") == "" || x.node.NeedVersion(catalog.VersionOfSafeDefaults) != nil {
		return sch, nil
	}
	return x.node.ChangeSchema(ctx, sch.Name, func(now *schema.Schema) (*schema.Schema, error) {
		if now.Base != sch.Base {
			return nil, diag.New(diag.Name, diag.Span{}, "the base was dropped while the statement ran")
		}
		for _, event := range events {
			now = now.WithWriter(event, writer)
		}
		return now, nil
	})
}

// noteMailProvider is noteWriter for a source, if it has the preset of a mail provider.
func noteMailProvider(ctx context.Context, x *execution, sch *schema.Schema, d *catalog.SourceDefinition) (err error) {
	if p := preset.Named(d.Options["preset"]); p != nil && p.Targets[0].Meaning.Writer != "" {
		_, err = noteWriter(ctx, x, sch, p.Targets[0].Meaning.Writer, d.Target)
	}
	return err
}
