package backups

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/schema"
)

// Protections (catalog.Protection) reach the stores by the same way as erasures (stores.go). A statement waits for the stores that are
// well. One that has failed is an alarm, and is retried in the background, so that it does not slow every unsubscribe.

const (
	// sendProtectionsEvery makes up for a statement that has ended between its commit and the stores.
	sendProtectionsEvery = 2 * time.Second
	// One request has at most so many protections, and about so many bytes of rows, so that a backlog makes progress.
	protectionsAtOnce    = 64
	protectedBytesAtOnce = 1 << 20
)

func isWell(s catalog.BackupStore) bool { return s.Unprotected == "" }

// AwaitProtections returns when each store has the protections of a base, or is known to have failed.
func (k *Keeper) AwaitProtections(ctx context.Context, base schema.BaseID) {
	log := k.cat.ProtectionLog()
	if sch := k.cat.BaseByID(base); len(log.Pending) > 0 && sch != nil {
		k.awaitTenant(ctx, k.cat.Tenant(sch))
	}
}

// AwaitRevocations is AwaitProtections for tokens and users.
func (k *Keeper) AwaitRevocations(ctx context.Context) { k.awaitTenant(ctx, catalog.ServerTenant) }

func (k *Keeper) awaitTenant(ctx context.Context, tenant catalog.TenantID) {
	k.await(ctx, func(p catalog.Protection) bool { return p.Tenant == tenant })
}

// awaitLinks is for an erasure, which reaches the backups of an original only by these.
func (k *Keeper) awaitLinks(ctx context.Context) {
	k.await(ctx, func(p catalog.Protection) bool { return p.IsLink() })
}

func (k *Keeper) await(ctx context.Context, isOwn func(catalog.Protection) bool) {
	log := k.cat.ProtectionLog()
	lacksSome := func(s catalog.BackupStore) bool {
		return isWell(s) && slices.ContainsFunc(log.After(s.Protected), isOwn)
	}
	if !slices.ContainsFunc(k.cat.Backups().Stores, lacksSome) {
		return
	}
	// Concurrent statements share one object.
	k.sending.Lock()
	defer k.sending.Unlock()
	k.sendProtections(ctx, lacksSome)
}

func (k *Keeper) sendLeftProtections() {
	if len(k.cat.ProtectionLog().Pending) > 0 && k.router.Leads(k.host.Replica(metaGroup)) {
		k.sending.Lock()
		defer k.sending.Unlock()
		k.sendProtections(k.cfg.Running, isWell)
	}
}

// sendProtections brings some stores up to date, and notes the outcome in the catalog.
func (k *Keeper) sendProtections(ctx context.Context, chosen func(catalog.BackupStore) bool) {
	log := k.cat.ProtectionLog()
	var wg sync.WaitGroup
	for _, s := range k.cat.Backups().Stores {
		if chosen(s) {
			wg.Go(func() { k.sendProtectionsTo(ctx, s, log.After(s.Protected)) })
		}
	}
	wg.Wait()
}

func (k *Keeper) sendProtectionsTo(ctx context.Context, s catalog.BackupStore, pending []catalog.Protection) {
	update := catalog.StoreState{Protected: s.Protected}
	for len(pending) > 0 {
		some := firstRequestOf(pending)
		pending = pending[len(some):]
		q := ledgerRequest{Writer: s.Node, Location: s.Location, Protections: encodeProtections(some)}
		if err := k.sendLedger(ctx, ledgerTimeout, q, k.member.NodesNotDown()); err != nil {
			update.Unprotected = err.Error()
			break
		}
		update.Protected = some[len(some)-1].Sequence
	}
	hasNewlyFailed := update.Unprotected != "" && isWell(s)
	if ctx.Err() == nil && (hasNewlyFailed || update.Protected > s.Protected) {
		_ = k.noteStore(ctx, s, update) // else they are sent again
	}
}

func firstRequestOf(pending []catalog.Protection) []catalog.Protection {
	n, size := 0, 0
	for n < min(len(pending), protectionsAtOnce) && size < protectedBytesAtOnce {
		for _, piece := range pending[n].Rows {
			size += len(piece)
		}
		n++
	}
	return pending[:n]
}

// lacksProtections says whether a store is an alarm. A restored copy that only pauses its triggers is none for its original's store.
func (k *Keeper) lacksProtections(s catalog.BackupStore) bool {
	isRefusal := func(p catalog.Protection) bool { return p.Kind == catalog.RefusalsSubject }
	return !isWell(s) && (k.isOwnNode(s.Node) || slices.ContainsFunc(k.cat.ProtectionLog().After(s.Protected), isRefusal))
}

func encodeProtections(all []catalog.Protection) []byte {
	var stored []storedProtection
	for _, p := range all {
		stored = append(stored, storedProtectionOf(p))
	}
	text, _ := json.Marshal(stored) // they are plain data
	return text
}

// decodeProtections returns those of several objects in their order. Some may stand twice.
func decodeProtections(objects ...[]byte) (all []catalog.Protection, _ error) {
	for _, text := range objects {
		var some []storedProtection
		if err := json.Unmarshal(text, &some); err != nil {
			return nil, fmt.Errorf("the ledger of unsubscribes cannot be read: %w", err)
		}
		for _, p := range some {
			all = append(all, p.upgraded())
		}
	}
	slices.SortStableFunc(all, func(a, b catalog.Protection) int { return cmp.Compare(a.Sequence, b.Sequence) })
	return all, nil
}

func byTenant(all []catalog.Protection) map[catalog.TenantID][]catalog.Protection {
	tenants := map[catalog.TenantID][]catalog.Protection{}
	for _, p := range all {
		tenants[p.Tenant] = append(tenants[p.Tenant], p)
	}
	return tenants
}

func writeProtections(ctx context.Context, store *backup.Store, salt backup.Salt, encoded []byte) error {
	all, err := decodeProtections(encoded)
	if err != nil {
		return err
	}
	for tenant, own := range byTenant(all) {
		if own[0].Kind == catalog.ErasedTenantSubject { // the log has nothing of the tenant before that
			err = store.DropProtections(ctx, salt, string(tenant))
			own = own[1:]
		}
		if err == nil && len(own) > 0 {
			err = store.AddProtections(ctx, salt, string(tenant), encodeProtections(own))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func mergeObjects(objects [][]byte) ([]byte, error) {
	all, err := decodeProtections(objects...)
	merged, unreadable := withoutConvertedRefusals(catalog.MergeProtections(all))
	err = cmp.Or(err, unreadable)
	for i := range merged {
		if merged[i].Kind == catalog.RefusalsSubject {
			err = cmp.Or(err, merged[i].CompactRows())
		}
	}
	return encodeProtections(merged), err
}

// protectionsAfter returns what some objects add to a base in the catalog of a backup, one protection for each subject. sch is nil
// for catalog.ServerTenant.
func protectionsAfter(cat *catalog.Catalog, sch *schema.Schema, objects [][]byte) ([]catalog.Protection, error) {
	all, err := decodeProtections(objects...)
	known := cat.ProtectionLog().Sequence
	later := catalog.MergeProtections(slices.DeleteFunc(all, func(p catalog.Protection) bool { return p.Sequence <= known }))
	for i, p := range later {
		if p.Kind != catalog.RefusalsSubject || sch == nil {
			continue
		}
		if id := sch.Refusals(p.Name); id != 0 {
			err = cmp.Or(err, later[i].OmitStoredRows(cat.Tables(sch).Table(id)))
		}
	}
	if sch != nil {
		later = append(later, unloggedGaps(cat, sch, later)...)
	}
	return later, err
}
