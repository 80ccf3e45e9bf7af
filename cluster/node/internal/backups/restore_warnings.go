package backups

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// A restored folder applies the ledger at its first start. The operator must hear of that earlier, so the command replays it on the
// backup's catalog in memory. It reads no contacts.

type catalogHost interface {
	ProposeCatalog(ctx context.Context, cmd *catalog.Command) error
	Clock(sch *schema.Schema) int64
}

// scratchCatalog applies commands without a log.
type scratchCatalog struct {
	cat   *catalog.Catalog
	index uint64
}

func (s *scratchCatalog) Clock(*schema.Schema) int64 { return time.Now().UnixMilli() }

func (s *scratchCatalog) ProposeCatalog(_ context.Context, cmd *catalog.Command) error {
	s.index++
	err, _ := s.cat.Apply(s.index, &command.Command{Kind: catalog.KindCatalog, Stamp: s.Clock(nil), Payload: cmd.Encode()}).(error)
	return err
}

// RestoreWarnings says where a restored folder will differ from its backup, and what it cannot keep. base is nil for all bases.
func RestoreWarnings(ctx context.Context, store *backup.Store, m *backup.Manifest, base *string) ([]string, error) {
	r, err := newRestoration(ctx, store, m)
	if err == nil {
		err = r.openCatalog(ctx)
	}
	if err == nil && base != nil {
		err = r.keepOnly(ctx, *base)
	}
	if err != nil {
		return nil, err
	}
	later, err := r.laterProtections(ctx)
	if err != nil {
		return r.selected.Warnings, err
	}
	warnings, err := r.describeReplay(ctx, byTenant(later))
	return append(r.selected.Warnings, warnings...), err
}

func (r *restoration) describeReplay(ctx context.Context, later map[catalog.TenantID][]catalog.Protection) ([]string, error) {
	warnings := describeRevocations(r.cat, r.cat.Revocations(later[catalog.ServerTenant]))
	scratch := &scratchCatalog{cat: r.cat}
	if err := scratch.ProposeCatalog(ctx, &catalog.Command{Op: catalog.OpRaiseCluster, Cluster: replica.NewestVersion()}); err != nil {
		return warnings, err
	}
	erasures := byBase(backup.Ledger(r.extra[ledgerName]).Without(r.cat.Backups().Ledger))
	restorer := &Restorer{localNode: &localNode{cat: r.cat}}
	for _, sch := range r.cat.Bases() {
		if catalog.IsHidden(sch.Name) {
			continue
		}
		pr := restorer.newProtector(sch.Base)
		pr.catalogHost = scratch
		err := pr.foresee(ctx, sch, erasures[sch.LedgerID()], later[r.cat.Tenant(sch)])
		for _, note := range pr.notes {
			warnings = append(warnings, fmt.Sprintf("base %s: %s", phrase.Name(sch.Name), note))
		}
		if err != nil {
			return warnings, err
		}
	}
	return warnings, nil
}

// foresee makes the notes of one base.
func (pr *protector) foresee(ctx context.Context, sch *schema.Schema, erasures []backup.Erasure, later []catalog.Protection) error {
	erasesBase := func(e backup.Erasure) bool {
		return e.Kind() == backup.ErasedBase && e.Time() == pr.cat.CreatedAt(sch.Base)
	}
	if slices.ContainsFunc(erasures, erasesBase) {
		pr.note("it was erased after the backup, and the first start erases it again")
		return nil
	}
	// Refusals may be many, and cause no note.
	return pr.keepInFolder(ctx, sch, slices.DeleteFunc(later, func(p catalog.Protection) bool { return p.Kind == catalog.RefusalsSubject }))
}
