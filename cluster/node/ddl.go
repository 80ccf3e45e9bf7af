package node

import (
	"context"
	cryptorand "crypto/rand"
	"errors"
	"math/rand/v2"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Creating, renaming and dropping bases, the entry point of schema changes, and the catalog's records of loads.

type (
	catalogCommand = catalog.Command
	catalogResult  = catalog.Result
)

const kindCatalog = catalog.KindCatalog

// CreateBase makes a base, in the groups that have the fewest.
func (n *Node) CreateBase(ctx context.Context, name string, opt schema.BaseOptions) (*schema.Schema, error) {
	opt.First = leastLoadedGroups(n.cat.GroupShares(), opt.Spread)
	tenant, lineage := n.cat.NewTenant(cryptorand.Reader)
	opt.Lineage = lineage
	res, err := n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpCreateBase, Name: name, Options: &opt, Tenant: tenant})
	return res.Schema, err
}

// leastLoadedGroups returns where the run of spread groups begins that holds the smallest share of all bases. Of equal runs it takes
// the first.
func leastLoadedGroups(shares [schema.Groups]int, spread int) int {
	best, least := 0, -1
	for first := 0; first < schema.Groups; first += max(1, spread) {
		sum := 0
		for i := range spread {
			sum += shares[first+i]
		}
		if least < 0 || sum < least {
			best, least = first, sum
		}
	}
	return best
}

// RenameBase gives a base another name.
func (n *Node) RenameBase(ctx context.Context, name, to string) error {
	_, err := n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpRenameBase, Name: name, NewName: to})
	return err
}

// DropBase removes a base and all it holds.
func (n *Node) DropBase(ctx context.Context, name string) error {
	// The catalog drops the system base with its base, so it is looked up first. If one is created in between, the catalog's
	// leader removes its shards later, as after an interrupted drop.
	var systemBase *schema.Schema
	if sch, ok := n.cat.Base(name); ok {
		systemBase = n.cat.Annex(sch.Base)
	}
	res, err := n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpDropBase, Name: name})
	if err != nil {
		return err
	}
	n.live.bases.Delete(res.Schema.Base)
	// The shards go after the catalog's entry. In the other order a crash would leave a base that has lost its data.
	err = n.dropShards(ctx, res.Schema)
	if err == nil && systemBase != nil && catalog.AnnexOf(systemBase.Name) == res.Schema.Base {
		err = n.dropShards(ctx, systemBase)
	}
	return explainCommitted(err)
}

// dropShards also sends the drop to groups without a shard, so that a write in flight cannot create one.
func (n *Node) dropShards(ctx context.Context, sch *schema.Schema) error {
	_, err := n.everyGroup(ctx, groupsOfBase(sch), writeRequest{Base: sch.Base}, &change.DropBase{})
	return err
}

// ChangeSchema edits the schema of a base. edit gets the newest version, which it must not change. It returns an edited clone, the
// same schema if there is nothing to do, or an error. It is called again if another change comes first. One edit changes either one
// segment, look-up or list, or anything else. Data that the new schema no longer names is dropped in all groups before ChangeSchema
// returns. Additions reach a group with the first write that needs them.
//
// The edit may begin changes of types (schema.Convert). The groups first write the converted values under new ids, while statements
// read the old ones and writes wait. Then the names move to the new ids. If a value does not fit, and its conversion is not Lossy,
// nothing changes and the error is a *MisfitError.
func (n *Node) ChangeSchema(ctx context.Context, name string, edit func(*schema.Schema) (*schema.Schema, error)) (*schema.Schema, error) {
	return n.changeSchemaWith(ctx, name, n.keepingViews(ctx, edit), schemaCommand)
}

// keepingViews returns an edit that fails where another would break a view.
func (n *Node) keepingViews(ctx context.Context, edit func(*schema.Schema) (*schema.Schema, error)) func(*schema.Schema) (*schema.Schema, error) {
	return func(now *schema.Schema) (*schema.Schema, error) {
		next, err := edit(now)
		if err != nil || next == now {
			return next, err
		}
		if err := n.checkViews(ctx, now, next); err != nil {
			return nil, err
		}
		return next, nil
	}
}

func (n *Node) checkViews(ctx context.Context, now, next *schema.Schema) error {
	return relational.CheckEdit(ctx, now, next, bind.Options{Clock: n.Clock(now), Tables: n.Tables(now)})
}

func (n *Node) changeSchemaWith(ctx context.Context, name string, edit func(*schema.Schema) (*schema.Schema, error), commandOf commandFunc) (*schema.Schema, error) {
	first, err := n.Schema(name)
	if err != nil {
		return nil, err
	}
	n.schemas.editing.Lock(first.Base)
	defer n.schemas.editing.Unlock(first.Base)
	for {
		now, err := n.Schema(name)
		if err != nil {
			return nil, err
		}
		// A schema in the middle of a conversion is not edited. The empty request waits for the leader's lock, and returns ErrStale.
		req := schemaChange{From: refOf(now)}
		if !now.Converting() {
			next, err := edit(now)
			if err != nil || next == now {
				return next, err
			}
			n.markNewEventTypes(now, next)
			req, err = n.schemas.changeWith(ctx, now, next, commandOf)
			if err != nil {
				return nil, err
			}
		}
		if done, err := n.schemas.requestChange(ctx, req); !errors.Is(err, catalog.ErrStale) {
			return done, err
		}
	}
}

func (n *Node) noBase(name string) error {
	var have []string
	for _, s := range n.cat.Bases() {
		have = append(have, s.Name)
	}
	return catalog.NoBase(name, have)
}

// Schema returns the newest schema of a base. It hides system bases, since the name comes from a user.
func (n *Node) Schema(name string) (*schema.Schema, error) {
	if s, ok := n.FindSchema(name); ok {
		return s, nil
	}
	return nil, n.noBase(name)
}

// FindSchema is Schema for a caller who would not report the error, whose suggestion compares the names of all bases.
func (n *Node) FindSchema(name string) (*schema.Schema, bool) {
	if catalog.IsHidden(name) {
		return nil, false
	}
	return n.cat.Base(name)
}

// everyGroup brings a change that adds no data to the shards of a base in several groups.
func (n *Node) everyGroup(ctx context.Context, groups []groupID, req writeRequest, part change.Part) (change.Result, error) {
	cmd := housekeeping(req.Base, part)
	return inParallel(groups, func(id groupID) (change.Result, error) { return n.proposeOne(ctx, id, req, cmd) })
}

// inParallel changes several groups at once, and adds up their results.
func inParallel(groups []groupID, do func(groupID) (change.Result, error)) (total change.Result, err error) {
	results := make([]change.Result, len(groups))
	err = forGroups(groups, func(i int, id groupID) (err error) {
		results[i], err = do(id)
		return err
	})
	for i := range results {
		total.Add(&results[i])
	}
	return total, err
}

// OpenLoad begins a load, or resumes the one with the same key.
func (n *Node) OpenLoad(ctx context.Context, base schema.BaseID, key string, again bool) (catalog.Load, error) {
	// Images that the previous load has requested would be outdated at once.
	n.maintenance.cancelImages()
	ch := &catalog.LoadChange{Key: key, Base: base, Again: again, Producer: n.newProducer()}
	res, err := n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpOpenLoad, Load: ch})
	return res.Load, err
}

// newProducer returns a producer id that no load has had. An index of the catalog's log would not do: after the log was rolled back,
// its indexes are given out again, and the groups would drop the blocks of a new load as duplicates. The id stays below 2⁵³, so that
// every JSON reader gets it exactly.
func (n *Node) newProducer() uint64 {
	return uint64(n.cfg.Clock())<<catalog.ProducerRandomBits | rand.Uint64N(1<<catalog.ProducerRandomBits)
}

// ProducerTime returns when the run of a load with some producer id began, in ms.
func ProducerTime(producer uint64) int64 { return catalog.ProducerTime(producer) }

// AdvanceLoad records which blocks of a load will come next and how many are in. After the last block the groups write images, so that
// a restart need not replay the load, unless another load begins at once.
func (n *Node) AdvanceLoad(ctx context.Context, to *catalog.LoadChange) (catalog.Load, error) {
	if to.Next != 0 {
		to.Next = n.newProducer()
	}
	res, err := n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpAdvanceLoad, Load: to})
	if err == nil && res.Load.Done && n.cfg.Dir != "" {
		n.maintenance.requestImages()
	}
	return res.Load, err
}
