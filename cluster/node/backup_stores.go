package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node/internal/listing"
	"github.com/musterdb/muster/query/diag"
)

// The catalog knows a store by its location and the node that wrote a backup there. That node carries erasures to it. When it cannot,
// any other does that finds the same store at that location. What fails is noted for all nodes, and is an alarm until it succeeds.

const (
	carryCall     nodeCall[carryRequest, none]        = "carry-erasures"
	storeNewsCall nodeCall[catalog.BackupStore, none] = "store-news"
	// storeLedgerCall is how releases without carryCall have a node write to all its stores.
	storeLedgerCall nodeCall[none, none] = "store-ledger"

	carryTimeout = 5 * time.Second // an erasure waits no longer for the stores
	writersLead  = 2 * time.Second // after that the other nodes try beside the writer
	tendEvery    = time.Minute
	// peerTimeout bounds a call whose answer a backup can do without.
	peerTimeout = 3 * time.Second
)

// backupKeeper is the part of a Node that makes backups, keeps their schedule, and carries erasures to their stores.
type backupKeeper struct {
	node *Node

	succeeded, failed, prunesFailed, running atomic.Int64

	mu       sync.Mutex
	states   map[[2]string]catalog.StoreState // by node and location, while the cluster's version keeps them out of the catalog
	marked   sync.Map                         // by location: the cluster whose id this node has left there
	schedule scheduleState
}

// carryRequest asks for a part of the ledger to be written to a store. An empty part only tries the way.
type carryRequest struct {
	Writer, Location string
	From, To         int
}

func (bk *backupKeeper) serveStores() {
	n := bk.node
	carryCall.Handle(n.router, func(ctx context.Context, q carryRequest) (none, error) { return none{}, bk.carryHere(ctx, q) })
	storeNewsCall.Handle(n.router, func(_ context.Context, news catalog.BackupStore) (none, error) {
		bk.mu.Lock()
		defer bk.mu.Unlock()
		if bk.states == nil {
			bk.states = map[[2]string]catalog.StoreState{}
		}
		key := [2]string{news.Node, news.Location}
		bk.states[key] = bk.states[key].With(news.StoreState)
		return none{}, nil
	})
	storeLedgerCall.Handle(n.router, func(ctx context.Context, _ none) (_ none, err error) {
		if err := n.SyncCatalog(ctx); err != nil {
			return none{}, err
		}
		for _, s := range bk.stores() {
			if size := len(n.cat.Backups().Ledger); s.Node == n.id && s.Has < size {
				err = errors.Join(err, bk.carryHere(ctx, carryRequest{s.Node, s.Location, s.Has, size}))
			}
		}
		return none{}, err
	})
}

func (bk *backupKeeper) catalogHasStoreStates() bool {
	return bk.node.cat.ClusterVersion() >= catalog.VersionOfStoreStates
}

// stores returns the stores of the database with what is known of them.
func (bk *backupKeeper) stores() []catalog.BackupStore {
	all := slices.Clone(bk.node.cat.Backups().Stores)
	bk.mu.Lock()
	defer bk.mu.Unlock()
	for i, s := range all {
		all[i].StoreState = bk.states[[2]string{s.Node, s.Location}].With(s.StoreState)
	}
	return all
}

// noteStore tells all nodes news of a store.
func (bk *backupKeeper) noteStore(ctx context.Context, s catalog.BackupStore, news catalog.StoreState) error {
	if s.StoreState = news; bk.catalogHasStoreStates() {
		_, err := bk.node.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpChangeStore, Store: &catalog.StoreChange{BackupStore: s}})
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for _, node := range bk.node.member.NodesNotDown() {
		wg.Go(func() { _, _ = storeNewsCall.Call(ctx, bk.node.router, node, s) }) // one that misses it hears the next news
	}
	wg.Wait()
	return nil
}

func (bk *backupKeeper) isOwnNode(node string) bool {
	n := bk.node
	t := n.cat.Placement()
	return node == n.id || t != nil && n.marker.InCluster() && t.Node(node) != nil
}

// carryErasures brings the ledger to those of some stores that may lack a part of it. Only a failure to note the outcome is an error.
func (bk *backupKeeper) carryErasures(ctx context.Context, limit time.Duration, chosen func(catalog.BackupStore) bool) error {
	n := bk.node
	stores, size := bk.stores(), len(n.cat.Backups().Ledger)
	errs := make([]error, len(stores))
	var wg sync.WaitGroup
	for i, s := range stores {
		if s.Has >= size || !chosen(s) {
			continue
		}
		wg.Go(func() {
			news := catalog.StoreState{Has: size}
			err := bk.carry(ctx, limit, carryRequest{s.Node, s.Location, s.Has, size}, bk.node.member.NodesNotDown())
			switch {
			case err == nil && s.Lacks():
				n.cfg.Logger.Info("the erasures have reached a store of backups", "store", s.Location)
			case err != nil && s.Needs == size && bk.catalogHasStoreStates():
				return // it is known
			case err != nil:
				n.cfg.Logger.Warn("an erasure has not reached a store of backups; until it does, a restore from there brings the contact back", "store", s.Location, "err", err)
				news = catalog.StoreState{Needs: size, Problem: err.Error()}
			}
			errs[i] = bk.noteStore(ctx, s, news)
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// carry returns as soon as one of some nodes has done what is asked. The store's writer begins.
func (bk *backupKeeper) carry(ctx context.Context, limit time.Duration, q carryRequest, nodes []string) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	answers, othersTurn := make(chan error, len(nodes)), make(chan struct{})
	release := sync.OnceFunc(func() { close(othersTurn) })
	defer release()
	defer time.AfterFunc(writersLead, release).Stop()
	var failures []string
	if !slices.Contains(nodes, q.Writer) {
		release()
		failures = append(failures, bk.absenceOf(q.Writer))
	}
	for _, node := range nodes {
		go func() { // not waited for: a folder on a network may hang whatever the context says
			if node != q.Writer {
				<-othersTurn
			}
			answers <- bk.askToCarry(ctx, node, q)
		}()
	}
	said := map[string]bool{}
	for range nodes {
		select {
		case err := <-answers:
			if err == nil {
				cancel() // before the others are released
				return nil
			}
			release()
			if cause := cmp.Or(errors.Unwrap(err), err).Error(); !said[cause] { // most nodes fail alike
				said[cause], failures = true, append(failures, err.Error())
			}
		case <-ctx.Done():
			return errors.New(listing.Clauses(append(failures, fmt.Sprintf("the store has not answered within %s", limit))))
		}
	}
	return errors.New(listing.Clauses(failures))
}

func (bk *backupKeeper) absenceOf(writer string) string {
	if bk.isOwnNode(writer) {
		return bk.node.member.NameOf(writer) + ", which wrote the backups, is away"
	}
	return "the node that wrote the backups is no member"
}

func (bk *backupKeeper) askToCarry(ctx context.Context, node string, q carryRequest) error {
	n := bk.node
	err := ctx.Err()
	if err == nil {
		_, err = carryCall.Call(ctx, n.router, node, q)
	}
	if err != nil && node == q.Writer && node != n.id && !bk.catalogHasStoreStates() {
		_, err = storeLedgerCall.Call(ctx, n.router, node, none{})
	}
	if err != nil && n.marker.InCluster() {
		return fmt.Errorf("on %s: %w", n.member.NameOf(node), err)
	}
	return err
}

func (bk *backupKeeper) carryHere(ctx context.Context, q carryRequest) error {
	n := bk.node
	if len(n.cat.Backups().Ledger) < q.To {
		if err := n.SyncCatalog(ctx); err != nil {
			return err
		}
	}
	known := n.cat.Backups()
	if q.From < 0 || q.From > q.To || q.To > len(known.Ledger) {
		return fmt.Errorf("the ledger has %d bytes, not those from %d to %d", len(known.Ledger), q.From, q.To)
	}
	store, err := backup.Open(ctx, q.Location)
	if err != nil {
		return err
	}
	if q.Writer != n.id {
		err = bk.mayStandIn(ctx, store, q)
	} else if cluster, _ := bk.marked.Load(q.Location); cluster != n.marker.ClusterID() {
		err = bk.markStore(ctx, store, q.Location)
	}
	if err != nil || q.From == q.To {
		return err
	}
	return store.AddErasures(ctx, backup.Salt(known.Salt), known.Ledger[q.From:q.To])
}

// markStore leaves the ids by which other nodes know a store as this node's and their cluster's.
func (bk *backupKeeper) markStore(ctx context.Context, store *backup.Store, location string) error {
	cluster := bk.node.marker.ClusterID()
	err := store.AddWriters(ctx, bk.node.id, cluster)
	if err == nil {
		bk.marked.Store(location, cluster)
	}
	return err
}

var errRestoredCopy = errors.New("this server began as a copy of the database, and writes to the original's store only after a backup by hand")

// mayStandIn keeps a restored copy from the store of its original, and a node from taking its own folder for that of the writer.
func (bk *backupKeeper) mayStandIn(ctx context.Context, store *backup.Store, q carryRequest) error {
	writers, err := store.Writers(ctx)
	switch {
	case err != nil:
		return err
	case !backup.IsURL(q.Location) && !slices.Contains(writers, q.Writer):
		return errors.New("nothing shows that the folder of that name is the one with those backups")
	case !bk.isOwnNode(q.Writer) && !bk.isAmong(writers):
		return errRestoredCopy
	}
	return nil
}

func (bk *backupKeeper) isAmong(writers []string) bool {
	return slices.Contains(writers, bk.node.marker.ClusterID()) || slices.ContainsFunc(writers, bk.isOwnNode)
}

// tendStores marks the stores of this node, and on the catalog's leader repeats what has failed.
func (bk *backupKeeper) tendStores(ctx context.Context) {
	n := bk.node
	for _, s := range bk.stores() {
		if cluster, _ := bk.marked.Load(s.Location); s.Node == n.id && cluster != n.marker.ClusterID() {
			_ = bk.carry(ctx, carryTimeout, carryRequest{Writer: n.id, Location: s.Location}, []string{n.id}) // an erasure says what is wrong
		}
	}
	if n.leads(n.meta) {
		// A restored copy has more of the ledger than it knows its original's stores to have. Until it erases, that is no alarm.
		_ = bk.carryErasures(ctx, tendEvery, func(s catalog.BackupStore) bool {
			return bk.isOwnNode(s.Node) || s.Lacks() || !bk.catalogHasStoreStates()
		})
	}
}

// StoresWithoutErasures returns the locations of the stores that erasures have failed to reach.
func (n *Node) StoresWithoutErasures(ctx context.Context) (locations []string) {
	_ = n.SyncCatalog(ctx) // else it says what it has heard
	for _, s := range n.backups.stores() {
		if s.Lacks() && !slices.Contains(locations, s.Location) {
			locations = append(locations, s.Location)
		}
	}
	return locations
}

// alarms are those about stores and about the schedule.
func (bk *backupKeeper) alarms() (alarms []string) {
	named := map[string]bool{}
	for _, s := range bk.stores() {
		if s.Lacks() && !named[s.Location] {
			named[s.Location] = true
			alarms = append(alarms, fmt.Sprintf("erasures have not reached the backups in %s, so a restore from there brings contacts back (%s); "+
				"make a backup there, or if that store is gone: muster admin backup forget --store %[1]s", s.Location, s.Problem))
		}
	}
	return append(alarms, bk.scheduleAlarms()...)
}

// leftBehindBy says which stores no other node can write to, for an operator who removes a node.
func (bk *backupKeeper) leftBehindBy(ctx context.Context, name string) string {
	var left []string
	for _, s := range bk.stores() {
		if s.Node != name && bk.node.member.NameOf(s.Node) != name {
			continue
		}
		q, nodes := carryRequest{Writer: s.Node, Location: s.Location}, bk.node.member.NodesNotDown()
		if i := slices.Index(nodes, s.Node); i >= 0 {
			_ = bk.carry(ctx, writersLead, q, []string{s.Node}) // its last chance to mark the store
			nodes = slices.Delete(nodes, i, i+1)
		}
		if bk.carry(ctx, carryTimeout, q, nodes) != nil {
			left = append(left, s.Location)
		}
	}
	if len(left) == 0 {
		return ""
	}
	return fmt.Sprintf("; no other node can write to its backups in %s, so erasures will not reach them: give another node that store, or delete it", strings.Join(left, " and "))
}

// ForgetStore ends the alarm about a store that is gone. It refuses one that erasures can still reach.
func (n *Node) ForgetStore(ctx context.Context, location string) error {
	if err := n.SyncCatalog(ctx); err != nil {
		return err
	}
	var known []string
	forgotten := false
	for _, s := range n.backups.stores() {
		if !slices.Contains(known, s.Location) {
			known = append(known, s.Location)
		}
		if s.Location != location || n.backups.carry(ctx, carryTimeout, carryRequest{s.Node, s.Location, s.Has, max(s.Has, s.Needs)}, n.member.NodesNotDown()) == nil {
			continue
		}
		s.StoreState = catalog.StoreState{}
		if _, err := n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpChangeStore, Store: &catalog.StoreChange{BackupStore: s, Forget: true}}); err != nil {
			return err
		}
		forgotten = true
	}
	switch {
	case forgotten:
		n.cfg.Logger.Warn("a store of backups is forgotten; erasures are no longer sent to it", "store", location)
		return nil
	case slices.Contains(known, location):
		return diag.New(diag.Invalid, diag.Span{}, "%s can be reached, and must get the erasures for as long as it has backups", location).WithHint("delete the store first")
	case len(known) == 0:
		return diag.New(diag.Name, diag.Span{}, "this database knows no store of backups")
	}
	return diag.New(diag.Name, diag.Span{}, "this database knows no store of backups at that place").WithHint("it knows %s", strings.Join(known, ", "))
}
