package consistency

import (
	"testing"
	"time"
)

func TestBarrier(t *testing.T) {
	const catalog, group = 7, 3
	for name, c := range map[string]struct {
		inFlight, after func(*Barrier) // before and after the index 10 is added
		want            uint64
	}{
		"an index is kept":             {want: 10},
		"a later read raises it":       {after: func(b *Barrier) { b.Note(group, 12) }, want: 12},
		"an earlier read does not":     {after: func(b *Barrier) { b.Note(group, 8) }, want: 10},
		"a write beside the request":   {inFlight: func(b *Barrier) { b.Note(group, 12) }, want: 12},
		"a read is no confirmation":    {after: func(b *Barrier) { b.Forget(); b.Note(group, 12) }},
		"the catalog moves on":         {after: func(b *Barrier) { b.Indexes(catalog+1, 0) }},
		"it moves on beside a request": {inFlight: func(b *Barrier) { b.Indexes(catalog+1, 0) }},
		"a tick beside the request":    {inFlight: (*Barrier).Forget},
	} {
		b := new(Barrier)
		r := b.Indexes(catalog, time.Second)
		if c.inFlight != nil {
			c.inFlight(b)
		}
		r.Of[group] = 10
		b.Add(r)
		if c.after != nil {
			c.after(b)
		}
		got := b.Indexes(b.catalog, time.Minute)
		if got.Of[group] != c.want || c.want != 0 && got.Since != time.Second {
			t.Errorf("%s: the index is %d since %s, want %d", name, got.Of[group], got.Since, c.want)
		}
	}
}

func TestBarrierServesOnlyItsStatement(t *testing.T) {
	b := &Barrier{Base: "shop"}
	ctx := WithBarrier(t.Context(), b)
	inner, _ := With(ctx, Demand{})
	if !b.Serves(ctx, "shop") || b.Serves(ctx, "other") || b.Serves(inner, "shop") {
		t.Error("a barrier must serve its own base under its own request, and nothing else")
	}
}
