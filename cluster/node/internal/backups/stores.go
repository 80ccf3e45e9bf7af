package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node/internal/listing"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/query/diag"
)

// Keeping the stores' copies of the erasure ledger (ledger.go) complete. The catalog knows a store by its location and its writer, the
// node that made a backup there. It also records how many bytes of the ledger the store Has, and how many it Needs. The writer appends
// new erasures to the store. When it cannot, any other node does that finds the same store at that location. A failure is recorded for
// all nodes, and is an alarm until a retry succeeds.

const (
	writeLedgerCall rpc.NodeCall[ledgerRequest, none] = "carry-erasures"

	ledgerTimeout   = 5 * time.Second // an erasure waits no longer for the stores
	writerHeadStart = 2 * time.Second // after that the other nodes try beside the writer
	maintainEvery   = time.Minute
	// peerTimeout bounds a call whose answer a backup can do without.
	peerTimeout = 3 * time.Second
)

// ledgerRequest has a node write the bytes From to To of the ledger to a store. An empty range only tests that it could.
type ledgerRequest struct {
	Writer, Location string
	From, To         int
	// Protections, if there are any, are written instead.
	Protections []byte
}

func (k *Keeper) serveStores() {
	writeLedgerCall.Handle(k.router, func(ctx context.Context, q ledgerRequest) (none, error) { return none{}, k.writeLedgerHere(ctx, q) })
}

// stores returns the stores of the database with what is known of them.
func (k *Keeper) stores() []catalog.BackupStore { return k.cat.Backups().Stores }

// noteStore records an update of a store's state for all nodes.
func (k *Keeper) noteStore(ctx context.Context, s catalog.BackupStore, update catalog.StoreState) error {
	s.StoreState = update
	return k.host.ProposeCatalog(ctx, &catalog.Command{Op: catalog.OpChangeStore, Store: &catalog.StoreChange{BackupStore: s}})
}

func (n *localNode) isOwnNode(node string) bool {
	t := n.cat.Placement()
	return node == n.id || t != nil && n.marker.InCluster() && t.Node(node) != nil
}

// sendErasures brings the ledger to those of some stores that may lack a part of it. Only a failure to note the outcome is an error.
func (k *Keeper) sendErasures(ctx context.Context, limit time.Duration, chosen func(catalog.BackupStore) bool) error {
	stores := k.stores()
	size := len(k.cat.Backups().Ledger)
	errs := make([]error, len(stores))
	var wg sync.WaitGroup
	for i, s := range stores {
		if s.Has >= size || !chosen(s) {
			continue
		}
		wg.Go(func() {
			update := catalog.StoreState{Has: size}
			err := k.sendLedger(ctx, limit, ledgerRequest{Writer: s.Node, Location: s.Location, From: s.Has, To: size}, k.member.NodesNotDown())
			switch {
			case err == nil && s.Lacks():
				k.cfg.Logger.Info("the erasures have reached a store of backups", "store", s.Location)
			case err != nil && s.Needs == size:
				return // it is known
			case err != nil:
				k.cfg.Logger.Warn("an erasure has not reached a store of backups; until it does, a restore from there brings the contact back", "store", s.Location, "err", err)
				update = catalog.StoreState{Needs: size, Problem: err.Error()}
			}
			errs[i] = k.noteStore(ctx, s, update)
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// sendLedger has some nodes try a request, and returns as soon as one has succeeded. The store's writer goes first. The others start
// when it has failed, or after writerHeadStart.
func (k *Keeper) sendLedger(ctx context.Context, limit time.Duration, q ledgerRequest, nodes []string) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	answers := make(chan error, len(nodes))
	othersTurn := make(chan struct{})
	release := sync.OnceFunc(func() { close(othersTurn) })
	defer release()
	defer time.AfterFunc(writerHeadStart, release).Stop()
	var failures []string
	if !slices.Contains(nodes, q.Writer) {
		release()
		failures = append(failures, k.absenceOf(q.Writer))
	}
	for _, node := range nodes {
		go func() { // not waited for: a folder on a network may hang whatever the context says
			if node != q.Writer {
				<-othersTurn
			}
			answers <- k.callWriteLedger(ctx, node, q)
		}()
	}
	// Wait for the first success. Any failure lets the other nodes start at once.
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
				said[cause] = true
				failures = append(failures, err.Error())
			}
		case <-ctx.Done():
			return errors.New(listing.Clauses(append(failures, fmt.Sprintf("the store has not answered within %s", limit))))
		}
	}
	return errors.New(listing.Clauses(failures))
}

func (k *Keeper) absenceOf(writer string) string {
	if k.isOwnNode(writer) {
		return k.member.NameOf(writer) + ", which wrote the backups, is away"
	}
	return "the node that wrote the backups is no member"
}

func (k *Keeper) callWriteLedger(ctx context.Context, node string, q ledgerRequest) error {
	err := ctx.Err()
	if err == nil {
		_, err = writeLedgerCall.Call(ctx, k.router, node, q)
	}
	if err != nil && k.marker.InCluster() {
		return fmt.Errorf("on %s: %w", k.member.NameOf(node), err)
	}
	return err
}

func (k *Keeper) writeLedgerHere(ctx context.Context, q ledgerRequest) error {
	// The bytes come from this node's own catalog, which may lag behind the caller's.
	if known := k.cat.Backups(); len(known.Ledger) < q.To || known.Salt == "" {
		if err := k.host.SyncCatalog(ctx); err != nil {
			return err
		}
	}
	known := k.cat.Backups()
	if q.From < 0 || q.From > q.To || q.To > len(known.Ledger) {
		return fmt.Errorf("the ledger has %d bytes, not those from %d to %d", len(known.Ledger), q.From, q.To)
	}
	store, err := backup.Open(ctx, q.Location)
	if err != nil {
		return err
	}
	if q.Writer != k.id {
		err = k.checkMayWrite(ctx, store, q)
	} else if cluster, _ := k.marked.Load(q.Location); cluster != k.marker.ClusterID() {
		err = k.markStore(ctx, store, q.Location)
	}
	join := k.joinStore
	if q.Protections != nil {
		join = k.joinStoreLazily
	}
	if err == nil {
		store, err = join(ctx, store, q.Location)
	}
	if err == nil && q.Protections != nil {
		return writeProtections(ctx, store, backup.Salt(known.Salt), q.Protections)
	}
	if err != nil || q.From == q.To {
		return err
	}
	return store.AddErasures(ctx, backup.Salt(known.Salt), known.Ledger[q.From:q.To])
}

// markStore leaves the ids by which other nodes know a store as this node's and their cluster's.
func (k *Keeper) markStore(ctx context.Context, store *backup.Store, location string) error {
	cluster := k.marker.ClusterID()
	err := store.AddWriters(ctx, k.id, cluster)
	if err == nil {
		k.marked.Store(location, cluster)
	}
	return err
}

var errRestoredCopy = errors.New("this server began as a copy of the database, and writes to the original's store only after a backup by hand")

// checkMayWrite is for a node that is not the store's writer. It keeps a restored copy from the store of its original, and a node from
// mistaking a local folder of the same name for the writer's.
func (k *Keeper) checkMayWrite(ctx context.Context, store *backup.Store, q ledgerRequest) error {
	writers, err := store.Writers(ctx)
	switch {
	case err != nil:
		return err
	case !backup.IsURL(q.Location) && !slices.Contains(writers, q.Writer):
		return errors.New("nothing shows that the folder of that name is the one with those backups")
	case !k.isOwnNode(q.Writer) && !k.isAmong(writers):
		return errRestoredCopy
	}
	return nil
}

func (k *Keeper) isAmong(writers []string) bool {
	return slices.Contains(writers, k.marker.ClusterID()) || slices.ContainsFunc(writers, k.isOwnNode)
}

// maintainStores marks the stores of this node, and on the catalog's leader repeats what has failed.
func (k *Keeper) maintainStores(ctx context.Context) {
	for _, s := range k.stores() {
		if cluster, _ := k.marked.Load(s.Location); s.Node == k.id && cluster != k.marker.ClusterID() {
			_ = k.sendLedger(ctx, ledgerTimeout, ledgerRequest{Writer: k.id, Location: s.Location}, []string{k.id}) // an erasure says what is wrong
		}
	}
	if k.router.Leads(k.host.Replica(metaGroup)) {
		k.sendProtections(ctx, func(s catalog.BackupStore) bool { return !isWell(s) })
		// A restored copy has more of the ledger than it knows its original's stores to have. Until it erases, that is no alarm.
		_ = k.sendErasures(ctx, maintainEvery, func(s catalog.BackupStore) bool { return k.isOwnNode(s.Node) || s.Lacks() })
	}
}

// StoresWithoutErasures returns the locations of the stores that erasures have failed to reach.
func (k *Keeper) StoresWithoutErasures(ctx context.Context) (locations []string) {
	_ = k.host.SyncCatalog(ctx) // else it says what it has heard
	for _, s := range k.stores() {
		if s.Lacks() && !slices.Contains(locations, s.Location) {
			locations = append(locations, s.Location)
		}
	}
	return locations
}

// storeAdvice ends the alarm about the store that is the first argument of its format. A test's backup must not become the newest in the
// store of its original.
const storeAdvice = "make a backup there, unless this server is a copy for tests; then, or if that store is gone: muster admin backup forget --store %[1]s"

// Alarms are those about stores and about the schedule.
func (k *Keeper) Alarms() (alarms []string) {
	named := map[string]bool{}
	for _, s := range k.stores() {
		if s.Lacks() && !named[s.Location] {
			named[s.Location] = true
			alarms = append(alarms, fmt.Sprintf("erasures have not reached the backups in %s, so a restore from there brings contacts back (%s); "+
				storeAdvice, s.Location, s.Problem))
		}
	}
	for _, s := range k.stores() {
		if k.lacksProtections(s) && !named[s.Location] {
			named[s.Location] = true
			alarms = append(alarms, fmt.Sprintf("revocations, unsubscribes, masks or pauses have not reached the backups in %s, so a restore from there undoes them (%s); "+
				storeAdvice, s.Location, s.Unprotected))
		}
	}
	return slices.Concat(k.lossAlarms(), alarms, k.branchAlarms(), k.scheduleAlarms())
}

// LeftBehindBy says which stores no other node can write to, for an operator who removes a node.
func (k *Keeper) LeftBehindBy(ctx context.Context, name string) string {
	var left []string
	for _, s := range k.stores() {
		if s.Node != name && k.member.NameOf(s.Node) != name {
			continue
		}
		q := ledgerRequest{Writer: s.Node, Location: s.Location}
		nodes := k.member.NodesNotDown()
		if i := slices.Index(nodes, s.Node); i >= 0 {
			_ = k.sendLedger(ctx, writerHeadStart, q, []string{s.Node}) // its last chance to mark the store
			nodes = slices.Delete(nodes, i, i+1)
		}
		if k.sendLedger(ctx, ledgerTimeout, q, nodes) != nil {
			left = append(left, s.Location)
		}
	}
	if len(left) == 0 {
		return ""
	}
	return fmt.Sprintf("; no other node can write to its backups in %s, so erasures will not reach them: give another node that store, or delete it", strings.Join(left, " and "))
}

// ForgetStore ends the alarm about a store that is gone. It refuses one that erasures can still reach.
func (k *Keeper) ForgetStore(ctx context.Context, location string) error {
	if err := k.host.SyncCatalog(ctx); err != nil {
		return err
	}
	var known []string
	forgotten := false
	for _, s := range k.stores() {
		if !slices.Contains(known, s.Location) {
			known = append(known, s.Location)
		}
		// A store that can still be written to has backups that could bring contacts back, so it is not forgotten.
		if s.Location != location || k.sendLedger(ctx, ledgerTimeout, ledgerRequest{Writer: s.Node, Location: s.Location, From: s.Has, To: max(s.Has, s.Needs)}, k.member.NodesNotDown()) == nil {
			continue
		}
		s.StoreState = catalog.StoreState{}
		if err := k.host.ProposeCatalog(ctx, &catalog.Command{Op: catalog.OpChangeStore, Store: &catalog.StoreChange{BackupStore: s, Forget: true}}); err != nil {
			return err
		}
		forgotten = true
	}
	switch {
	case forgotten:
		k.cfg.Logger.Warn("a store of backups is forgotten; erasures are no longer sent to it", "store", location)
		return nil
	case slices.Contains(known, location):
		return diag.New(diag.Invalid, diag.Span{}, "%s can be reached, and must get the erasures for as long as it has backups", location).WithHint("delete the store first")
	case len(known) == 0:
		return diag.New(diag.Name, diag.Span{}, "this database knows no store of backups")
	}
	return diag.New(diag.Name, diag.Span{}, "this database knows no store of backups at that place").WithHint("it knows %s", strings.Join(known, ", "))
}
