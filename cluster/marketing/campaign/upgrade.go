package campaign

import (
	"context"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// UpgradeEventTypes adds the properties that the campaigns and flows from before data format 16 lack. It runs until ctx ends,
// since a restore or a thaw may bring such a base at any time.
func (k *Keeper) UpgradeEventTypes(ctx context.Context) {
	cat := k.Node.Catalog()
	upgraded := map[schema.BaseID]bool{}
	for backOff := checkEvery; ctx.Err() == nil; {
		_, changed := cat.OpenCampaigns()
		var retry <-chan time.Time
		for _, sch := range cat.Bases() {
			if upgraded[sch.Base] || !catalog.IsActive(sch) {
				continue
			}
			upgraded[sch.Base] = k.upgrade(ctx, sch) == nil
			if !upgraded[sch.Base] {
				retry = time.After(backOff)
			}
		}
		select {
		case <-retry:
			backOff = min(2*backOff, longestBackOff)
		case <-changed:
		case <-ctx.Done():
		}
	}
}

func (k *Keeper) upgrade(ctx context.Context, sch *schema.Schema) error {
	next, err := k.withLackingProperties(sch)
	if err == nil && next != sch {
		_, err = k.Node.ChangeSchema(ctx, sch.Name, k.withLackingProperties)
	}
	if err != nil && ctx.Err() == nil {
		k.Logger.Warn("the event types of a base's mails are not upgraded yet, and will be tried again", "base", sch.Name, "err", err)
	}
	return err
}

// withLackingProperties returns sch itself if it lacks none.
func (k *Keeper) withLackingProperties(sch *schema.Schema) (next *schema.Schema, err error) {
	next = sch
	for _, t := range k.Node.Catalog().Triggers(sch.Base) {
		switch {
		case t.Campaign != nil:
			next, err = withProperty(next, PlanEvent, catalog.PlannedFor, schema.KindText)
		case t.PredatesMailLife() && len(t.Rules().Steps) > 0:
			next, err = withProperty(next, t.Rules().Record, names.MailStep, schema.KindInt)
		}
		if err != nil {
			return nil, err
		}
	}
	if next != sch {
		next.Version = sch.Version + 1
	}
	return next, nil
}

// withProperty adds none that would hide an attribute from the stored conditions.
func withProperty(sch *schema.Schema, event, name string, kind schema.Kind) (*schema.Schema, error) {
	ev, exists := sch.Event(event)
	if !exists || sch.Readable(name) || slices.ContainsFunc(ev.Props, func(p schema.Property) bool { return p.Name == name }) {
		return sch, nil
	}
	return write.AddEvent(sch, event, []schema.Property{{Name: name, Type: schema.Type{Kind: kind}}})
}
