package node

import (
	"context"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// The memory that a base and the process take, for SHOW STORAGE and metrics.

// Usage is how many bytes one part of a base, or of the process, takes.
type Usage struct {
	Part  string // ids, index, attribute, dictionary, segment, event, object, look-up, list, …
	Name  string // of the attribute, static segment, event type, …
	Bytes int64
}

// Totals returns what this node's replicas hold of a base, objects among its events.
func (n *Node) Totals(sch *schema.Schema) storage.Totals {
	var total storage.Totals
	for _, g := range n.ownFragment(sch).groups {
		if s := g.sm.Shard(sch.Base); s != nil {
			t := s.Totals()
			total.Contacts = total.Contacts + t.Contacts
			total.Events = total.Events + t.Events
			total.Bytes = total.Bytes + t.Bytes
		}
	}
	return total
}

// Stats is what a base holds, in one replica of each group.
type Stats struct {
	Contacts int64
	Events   map[schema.EventID]int64 // those of deleted contacts that are not swept yet included
	Usage    []Usage                  // where its memory is
}

// fragmentStats is what the shards of a fragment hold.
type fragmentStats struct {
	Shards       []storage.Stats
	Leaves, Live int64 // bytes of kept answers, and of the events that live segments cache
	Codes        int64 // bytes of the node codes
	Guards       guard.Usage
}

var statsInspection = inspection[none, fragmentStats]{"stats", func(_ context.Context, in inspected, _ none) (st fragmentStats, err error) {
	for _, g := range in.groups {
		if s := g.sm.Live(in.schema.Base); s != nil {
			st.Live += s.Bytes()
			st.Guards.Add(s.Guards().Usage())
		}
	}
	st.Codes = in.n.pool.CodeBytes(in.schema.Base)
	err = in.eachShard(func(s *engine.Shard) {
		st.Shards = append(st.Shards, s.Stats())
		st.Leaves = st.Leaves + s.Leaves()
	})
	return st, err
}}

// Stats reads what every group of a base holds.
func (n *Node) Stats(ctx context.Context, sch *schema.Schema) (Stats, error) {
	fragments, err := statsInspection.read(ctx, n, groupsOfBase(sch), sch, none{})
	if err != nil {
		return Stats{}, err
	}
	var all fragmentStats
	for _, s := range fragments {
		all.Shards = append(all.Shards, s.Shards...)
		all.Leaves += s.Leaves
		all.Live += s.Live
		all.Codes += s.Codes
		all.Guards.Add(s.Guards)
	}
	st := Stats{Events: map[schema.EventID]int64{}, Usage: n.usage(sch, all)}
	for _, s := range all.Shards {
		st.Contacts += int64(s.Contacts)
		for _, e := range s.Events {
			st.Events[e.ID] += int64(e.Events)
		}
	}
	return st, nil
}

// usage returns where the memory of a base is, the largest parts being its attributes and events.
func (n *Node) usage(sch *schema.Schema, all fragmentStats) []Usage {
	// Add up the shards by the ids of attributes and events, and then name the sums by the schema.
	var st storage.Stats
	values := map[schema.AttrID]int64{}
	dicts := map[schema.AttrID]int64{}
	events := map[schema.EventID]int64{}
	for _, one := range all.Shards {
		st.IDs += one.IDs
		st.Index += one.Index
		st.Live += one.Live
		st.Order += one.Order
		st.ValueIndexes += one.ValueIndexes
		st.IDOrder += one.IDOrder
		st.Watermarks += one.Watermarks
		st.Dropped += one.Dropped
		st.Pinned += one.Pinned
		for _, a := range one.Attributes {
			values[a.ID] += a.Values
			dicts[a.ID] += a.Dict
		}
		for _, e := range one.Events {
			events[e.ID] += e.Bytes
		}
	}
	out := []Usage{{"ids", "", st.IDs}, {"index", "id", st.Index}, {"live bits", "", st.Live}}
	for _, a := range append(schema.SystemAttributes(), sch.Attrs...) {
		if values[a.ID] > 0 {
			out = append(out, Usage{"attribute", a.Name, values[a.ID]})
		}
		if dicts[a.ID] > 0 {
			out = append(out, Usage{"dictionary", a.Name, dicts[a.ID]})
		}
	}
	for i := range sch.Segments {
		g := &sch.Segments[i]
		switch {
		case g.Building:
			out = append(out, Usage{"segment", g.Name + " (being filled)", values[g.Attr]})
		case g.Static():
			out = append(out, Usage{"segment", g.Name, values[g.Attr]})
		}
	}
	for _, e := range sch.Events {
		part := "event"
		if e.Object {
			part = "object"
		}
		out = append(out, Usage{part, e.Name, events[e.ID]})
	}
	held := n.Tables(sch)
	for i := range sch.Tables {
		t := &sch.Tables[i]
		part := "look-up"
		if t.List() {
			part = "list"
		} else if t.Refusals {
			part = "refusals"
		}
		out = append(out, Usage{part, t.Name, held.Table(t.ID).Bytes()})
	}
	if st.ValueIndexes > 0 {
		out = append(out, Usage{"index", "addresses", st.ValueIndexes})
	}
	if st.IDOrder > 0 {
		out = append(out, Usage{"index", "order of ids", st.IDOrder})
	}
	if all.Codes > 0 {
		out = append(out, Usage{"index", "node codes", all.Codes})
	}
	if st.Order > 0 {
		out = append(out, Usage{"order", "write times and ids of messages", st.Order})
	}
	if st.Watermarks > 0 {
		out = append(out, Usage{"order", "tombstones and write times of objects", st.Watermarks})
	}
	if st.Dropped > 0 {
		out = append(out, Usage{"event", "(dropped)", st.Dropped})
	}
	if all.Live > 0 {
		out = append(out, Usage{"live segments", "events by contact", all.Live})
	}
	out = append(out, n.guardUsage(sch, all.Guards)...)
	return withTotal(append(out, Usage{"kept answers", "", all.Leaves}, Usage{"kept by pins", "", st.Pinned}))
}

func withTotal(parts []Usage) []Usage {
	total := Usage{Part: "total"}
	for _, p := range parts {
		total.Bytes += p.Bytes
	}
	return append(parts, total)
}

// CacheStats returns the hits, misses and bytes of the result cache.
func (n *Node) CacheStats() cache.Stats { return n.results.Stats() }

// ProcessUsage returns the memory of the whole process: what shards have taken from the system, how much
// of that nobody uses, and what the system counts as resident, now and at most.
func (n *Node) ProcessUsage() []Usage {
	slabs := n.alloc.Stats()
	out := []Usage{{"process", "mapped for shards", slabs.Mapped}, {"process", "mapped and free", slabs.Overhead()}}
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		return out // not a Linux system
	}
	for line := range strings.Lines(string(status)) {
		if v, ok := kilobytes(line, "VmRSS:"); ok {
			out = append(out, Usage{"process", "resident", v})
		}
		if v, ok := kilobytes(line, "VmHWM:"); ok {
			out = append(out, Usage{"process", "resident at most", v})
		}
	}
	return out
}

// kilobytes reads a line of /proc/self/status such as "VmRSS:  1234 kB", as bytes.
func kilobytes(line, key string) (int64, bool) {
	rest, ok := strings.CutPrefix(line, key)
	fields := strings.Fields(rest)
	if !ok || len(fields) == 0 {
		return 0, false
	}
	n, err := strconv.ParseInt(fields[0], 10, 64)
	return n << 10, err == nil
}

// guardUsage returns the rows of SHOW STORAGE for the ledgers of a base: one for each trigger with guards, and one for each channel.
func (n *Node) guardUsage(sch *schema.Schema, u guard.Usage) (rows []Usage) {
	for _, t := range n.cat.Triggers(sch.Base) {
		if t.Guarding != nil {
			rows = append(rows, Usage{"trigger", t.Name, u.Waiting[t.ID] + u.Mails[t.ID]})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(u.Channels)) {
		rows = append(rows, Usage{"channel", name, u.Channels[name]})
	}
	return rows
}
