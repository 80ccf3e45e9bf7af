package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/membership"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A change of types converts all values of an attribute or a property, and either succeeds in all groups or in none:
//
//  1. The catalog commits a schema in which the conversion has begun. Writes to the base wait from now on.
//  2. Each group writes the converted values under a new id, and returns those that do not fit: the misfits.
//  3. Without misfits, a second schema moves the name to the new id, and definitions follow. Otherwise a second schema drops the new id.
//
// The old values stay until step 3, so a conversion that is found half done can always be rolled back.

// gates keep a change of types from beginning in a shard while rows are on their way into its log. Rows hold the read lock, and the
// conversion takes the write lock. Several bases share a gate, which costs one of them a wait now and then.
type gates [64]wait.Mutex

func (g *gates) of(base schema.BaseID) *wait.Mutex { return &g[int(base)%len(g)] }

// MisfitError is returned by ChangeSchema when values do not fit their new type. Nothing was changed then.
type MisfitError struct {
	Schema  *schema.Schema // with the changes of types as they were begun
	Misfits []change.Misfits
}

// Error says how many values of how many attributes or properties do not fit.
func (e *MisfitError) Error() string {
	n := uint64(0)
	for _, m := range e.Misfits {
		n += m.N
	}
	return fmt.Sprintf("%d values of %d attributes or properties do not fit their new type", n, len(e.Misfits))
}

// convert carries out the changes of types that an edit begins. Only its last step has the producer: if this leader fails before, the
// next one takes the change back, and the edit is made again.
func (sc *schemaChanger) convert(ctx context.Context, now *schema.Schema, req schemaChange) (a schemaChanged, err error) {
	producer := req.Command.Producer
	req.Command.Producer = command.Producer{}
	begun, err := sc.commitChange(ctx, now, req)
	if err != nil {
		return a, err
	}
	// Writes to the base are blocked now, so the conversion must end whether or not the caller still waits.
	ctx = context.WithoutCancel(ctx)
	done, err := sc.convertGroups(ctx, begun)
	a.Schema.value = begun
	a.Misfits = misfits(begun, done.Misfits)
	if err == nil && len(a.Misfits) == 0 {
		next := begun.Clone()
		next.FinishConversions()
		req.Rewrite.value.ApplyTo(next)
		a.Schema.value, err = sc.replace(ctx, begun, next, rewriteCommand(req.Rewrite.value), producer)
		if err == nil {
			return a, nil
		}
	}
	// A value does not fit, or a step has failed: roll back.
	_, notUndone := sc.settledSchema(ctx, begun.Base)
	return a, cmp.Or(err, notUndone)
}

// convertGroups has all groups convert their values at once if the memory allows that. Otherwise they take turns, for as long as the
// next one fits.
func (sc *schemaChanger) convertGroups(ctx context.Context, begun *schema.Schema) (total change.Result, err error) {
	member := sc.node.member
	need := membership.Need{Groups: groupsOfBase(begun)}
	if limit, _ := member.SmallestMemory(); limit > 0 {
		need.Work, err = sc.conversionBytes(ctx, begun)
		if err != nil {
			return total, err
		}
	}
	if member.LackFor(need) == nil {
		return sc.propagateSchema(ctx, need.Groups, begun, false)
	}
	for _, id := range groupsOfBase(begun) {
		need.Groups = []groupID{id}
		if lack := member.LackFor(need); lack != nil {
			const message = "the change of type needs about %d MiB more for one shard, and %s has %d MiB of memory left for that; nothing was changed"
			return total, diag.New(diag.Unavailable, diag.Span{}, message, lack.Needed>>20+1, lack.Server, lack.Free>>20).
				WithHint("the old values stay until all new ones are made; give it more memory (serve --memory), or delete data").Because(diag.MemoryFull)
		}
		done, err := sc.propagateSchema(ctx, need.Groups, begun, false)
		total.Add(&done)
		if err != nil {
			return total, err
		}
	}
	return total, nil
}

// conversionBytes returns what the largest shard needs.
func (sc *schemaChanger) conversionBytes(ctx context.Context, begun *schema.Schema) (bytes int64, _ error) {
	fragments, err := statsInspection.read(ctx, sc.node, groupsOfBase(begun), begun, none{})
	for _, f := range fragments {
		for _, stats := range f.Shards {
			bytes = max(bytes, engine.ConversionBytes(stats, begun))
		}
	}
	return bytes, err
}

// misfits returns the misfits that fail a conversion, which are those of conversions that are not lossy.
func misfits(sch *schema.Schema, all []change.Misfits) []change.Misfits {
	return slices.DeleteFunc(all, func(m change.Misfits) bool {
		return slices.ContainsFunc(sch.Conversions, func(c schema.Conversion) bool { return c.Event == m.Event && c.To == m.To && c.Lossy })
	})
}

// settledSchema returns the newest schema of a base, in which no conversion is under way. The caller holds ddl, so a conversion that it
// finds has failed, and is rolled back first.
func (sc *schemaChanger) settledSchema(ctx context.Context, base schema.BaseID) (*schema.Schema, error) {
	for {
		now := sc.node.cat.BaseByID(base)
		switch {
		case now == nil:
			return nil, fsm.ErrBaseDropped
		case !now.Converting():
			return now, nil
		}
		next := now.Clone()
		next.UndoConversions()
		if _, err := sc.replace(ctx, now, next, schemaCommand, command.Producer{}); err != nil && !errors.Is(err, catalog.ErrStale) {
			sc.lagging.Store(true)
			return nil, err
		}
	}
}

// newest returns the current schema of a base. If the base was renamed or dropped, it returns sch.
func (n *Node) newest(sch *schema.Schema) *schema.Schema {
	if now, ok := n.cat.Base(sch.Name); ok && now.Base == sch.Base && now.Version > sch.Version {
		return now
	}
	return sch
}
