package node

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/consentlog"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// What the writer of the record of choices needs of a node. It runs on the catalog's leader.

// recordCall carries values whose types the observer has registered with gob.
const recordCall catalogCall[recordMessage, recordMessage] = "record"

type recordMessage struct {
	Base  schema.BaseID
	Value any
}

var (
	// consentChangesInspection takes and answers by the place of the group in the base.
	consentChangesInspection = inspection[[]uint64, map[int]consentlog.Page]{"consent changes", readConsentChanges}
	deletedInspection        = inspection[[]int64, []consentlog.Tombstone]{"deleted recipients", readDeleted}
)

func (n *Node) serveRecord() {
	consentChangesInspection.serve(n)
	deletedInspection.serve(n)
	channelContactsInspection.serve(n)
	recordCall.Handle(n.router, func(ctx context.Context, request recordMessage) (answer recordMessage, _ error) {
		o, err := n.recordObserver()
		if err != nil {
			return answer, err
		}
		if answer.Value, err = o.Serve(ctx, request.Base, request.Value); err == nil {
			n.backups.AwaitProtections(ctx, request.Base)
		}
		return answer, err
	})
}

// ErrBaseDropped is the error of a request for a base that is gone.
var ErrBaseDropped = fsm.ErrBaseDropped

// CallRecord has WriteObserver.Serve answer a request on the catalog's leader. After a change of that leader it is served again.
func CallRecord(ctx context.Context, n *Node, sch *schema.Schema, request any) (any, error) {
	answer, err := recordCall.Call(ctx, n.router, recordMessage{sch.Base, request})
	if err != nil && ctx.Err() == nil {
		return nil, n.explainReplaced(ctx, sch, refusal(err))
	}
	return answer.Value, err
}

// RecordWriters returns where the observers of a node keep their state, by the id of the base.
func RecordWriters(n *Node) *sync.Map { return &n.recordWriters }

// LeadCatalog returns the term in which the node leads the catalog, once it has all commands of earlier terms. Its context ends when
// the node stops.
func LeadCatalog(n *Node, known uint64) (_ context.Context, term uint64, _ error) {
	term = n.meta.Term()
	if !n.leads(n.meta) {
		return n.running, term, replica.ErrNotLeader
	}
	if term != known {
		return n.running, term, n.SyncCatalog(n.running)
	}
	return n.running, term, nil
}

// ChangeRecord stores a change that was computed in a term, and has the live segments follow it if it is the last of some. It is never
// forwarded, so a leader that was deposed meanwhile changes nothing.
func ChangeRecord(ctx context.Context, n *Node, sch *schema.Schema, term uint64, change *catalog.RecordChange, isLast bool) error {
	cmd := &catalogCommand{Op: catalog.OpChangeRecord, Base: sch.Base, Record: change}
	isRead := func() bool {
		now := n.newest(sch)
		return slices.ContainsFunc(now.Channels, func(ch schema.Segment) bool { return live.Reads(now, now.Refusals(ch.Name)) })
	}
	req, wasRead := liveRows{Base: sch.Base}, len(change.Caches) > 0 && isRead()
	if wasRead {
		req.Operation = n.live.noteOperation(ctx, sch, cmd)
	}
	var err error
	switch req.Command, err = n.catalogProposal(cmd); {
	case err != nil:
	case n.meta.Term() != term:
		err = replica.ErrNotLeader
	case wasRead:
		_, err = n.liveRowsHere(ctx, req)
	default:
		_, err = n.writeCatalogHere(ctx, req.Command)
	}
	if err != nil || !isLast || !isRead() { // a segment that was made just now may read the rows
		return err
	}
	if err := n.live.syncLive(ctx, sch, nil); err != nil {
		return errNotPropagated(err)
	}
	return nil
}

// AddRefusalsTable creates one with a name, also in a base that is frozen or being restored.
func AddRefusalsTable(ctx context.Context, n *Node, sch *schema.Schema, name string) error {
	_, err := n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpKeepProtection, Base: sch.Base, Protection: new(catalog.ChangeOfRefusals(name, nil))})
	return err
}

// DefineConsents proposes a command of consentlog.Define to all groups of a base.
func DefineConsents(ctx context.Context, n *Node, sch *schema.Schema, cmd []byte) error {
	return forGroups(groupsOfBase(sch), func(_ int, id groupID) error {
		_, err := n.proposeOne(ctx, id, writeRequest{Base: sch.Base}, fsm.ConsentProposal(sch.Base, cmd))
		return err
	})
}

// TrimConsents drops all changes up to the ends of some pages, which are those of ReadConsentChanges.
func TrimConsents(ctx context.Context, n *Node, sch *schema.Schema, pages []consentlog.Page) error {
	return forGroups(groupsOfBase(sch), func(place int, id groupID) (err error) {
		if len(pages[place].Changes) > 0 {
			_, err = n.proposeOne(ctx, id, writeRequest{Base: sch.Base}, fsm.ConsentProposal(sch.Base, consentlog.Trim(pages[place].End)))
		}
		return err
	})
}

// GroupCount returns how many logs of consents a base has.
func GroupCount(sch *schema.Schema) int { return len(groupsOfBase(sch)) }

// Logger returns that of a node.
func Logger(n *Node) *slog.Logger { return n.cfg.Logger }

func readConsentChanges(_ context.Context, in inspected, from []uint64) (map[int]consentlog.Page, error) {
	pages := make(map[int]consentlog.Page, len(in.groups))
	groups := groupsOfBase(in.schema)
	for _, g := range in.groups {
		place := slices.Index(groups, g.id)
		pages[place] = g.sm.Consents(in.schema.Base).Read(from[place])
	}
	return pages, nil
}

// ReadConsentChanges reads the logs of a base's groups, each from a position on.
func ReadConsentChanges(ctx context.Context, n *Node, sch *schema.Schema, from []uint64) ([]consentlog.Page, error) {
	fragments, err := consentChangesInspection.read(ctx, n, groupsOfBase(sch), sch, from)
	pages := make([]consentlog.Page, len(from))
	for _, some := range fragments {
		for place, page := range some {
			pages[place] = page
		}
	}
	return pages, err
}

func readDeleted(_ context.Context, in inspected, keys []int64) (found []consentlog.Tombstone, _ error) {
	for _, g := range in.groups {
		found = append(found, g.sm.Consents(in.schema.Base).Tombstones(keys)...)
	}
	return found, nil
}

// DeletedRecipients returns what the channels have last seen of some deleted persons, and of those at some addresses. It sorts the keys.
func DeletedRecipients(ctx context.Context, n *Node, sch *schema.Schema, keys []int64) ([]consentlog.Tombstone, error) {
	if len(keys) == 0 {
		return nil, nil
	}
	slices.Sort(keys)
	fragments, err := deletedInspection.read(ctx, n, groupsOfBase(sch), sch, keys)
	return slices.Concat(fragments...), err
}

// trimConsentsEvery is also how long the record lags behind a write whose coordinator has crashed.
const trimConsentsEvery = time.Second

// trimConsents has the record follow the logs of the groups that this node leads, and drops what it has passed. What fails is found again.
func (u *maintenance) trimConsents() {
	o := u.n.observer.Load()
	passed := map[schema.BaseID][]uint64{}
	for _, g := range u.n.locals() {
		if o == nil || !g.Leads() {
			continue
		}
		for _, base := range g.sm.BasesWithConsentChanges() {
			sch := u.n.cat.BaseByID(base)
			if sch == nil || catalog.IsHidden(sch.Name) {
				continue
			}
			if _, isAsked := passed[base]; !isAsked {
				passed[base], _ = (*o).Settle(u.ctx, sch)
			}
			if place := slices.Index(groupsOfBase(sch), g.id); place >= 0 && place < len(passed[base]) {
				_, _ = g.ProposeAsync(u.ctx, fsm.ConsentProposal(base, consentlog.Trim(passed[base][place])))
			}
		}
	}
}
