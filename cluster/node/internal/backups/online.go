package backups

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// An online restore brings one base of a backup into the running cluster. The node that got the request takes these steps:
//
//  1. Check that the base fits into memory (online_memory.go), and reserve new ids in the catalog.
//  2. Read the base's shards one by one, and fill new ones through the logs of their groups (online_shards.go).
//  3. Install its definitions under a hidden name. In a copy, mark the contacts (online_persons.go).
//  4. Repeat the erasures and the protections since the backup (replay.go, protections_replay.go).
//  5. Publish it under its name, in the place of the base that it replaces. If more have come meanwhile, go back to step 4.
//
// Step 5 is one command, and nothing is visible before it. What a failure leaves behind is dropped and purged (online_abort.go).

// OnlineRestore describes the restore of one base into a running cluster.
type OnlineRestore struct {
	Location string // of the store
	Backup   string // empty for the newest that is of the base or of all
	Identity string // the secret keys of an encrypted store
	Base     string // its name in the backup
	As       string // its new name; empty keeps it
	Spread   int    // 0 keeps it
	// Replace drops the base that has the name, which must be the one that was backed up, or have replaced that. If that base was dropped,
	// the new one takes its place under any name.
	Replace bool
	// Branch has the ids of the ledger's branches to apply, separated by commas. It is empty for the one that continues the backup.
	Branch string
}

// RestoredBase is the result of an OnlineRestore.
type RestoredBase struct {
	Backup string
	Base   string
	Spread int
	// Resume has the statements that start the triggers, campaigns and sources which ran in the backup, and were not stopped since.
	Resume   []string
	Warnings []string
}

// onlineRestore is one that is under way.
type onlineRestore struct {
	*Restorer
	job          OnlineRestore
	source       *restoration
	sameDatabase bool           // the backup is of this database
	original     *schema.Schema // what has become of the base in this database; nil if it is not here
	replaces     schema.BaseID  // 0, or that of original
	rebased      *catalog.Catalog
	target       *schema.Schema // as rebased has it
	protector    *protector
	persons      []int64 // of a copy: the scalar.PersonKey of each contact
	consents     ConsentChanges
	hasCompared  bool // the consents were compared with those of original
	// hasStandIn says that a copy has stood in for the tenant. links has those whose erasures count (protections_copies.go).
	hasStandIn bool
	links      []catalog.Protection
	succeeds   []catalog.TenantID // see catalog.RestoreChange
}

// publishAttempts is how often a restore catches up with the erasures that came meanwhile.
const publishAttempts = 50

// stagedPieceBytes fit into a command as base 64.
const stagedPieceBytes = 512 << 10

// RestoreOnline returns when the base serves. After an error there is none, unless the error says that the outcome is unknown.
func (rs *Restorer) RestoreOnline(ctx context.Context, job OnlineRestore) (RestoredBase, error) {
	if err := rs.host.SyncCatalog(ctx); err != nil {
		return RestoredBase{}, err
	}
	if err := rs.online.begin(); err != nil {
		return RestoredBase{}, err
	}
	defer rs.online.end()
	job.As = cmp.Or(job.As, job.Base)
	o := &onlineRestore{Restorer: rs, job: job}
	if err := o.run(ctx); err != nil {
		if _, explained := errors.AsType[*diag.Error](err); !explained && ctx.Err() == nil {
			err = diag.New(diag.Invalid, diag.Span{}, "%v", err)
		}
		return RestoredBase{}, err
	}
	rs.cfg.Logger.Info("a base was restored", "base", job.As, "backup", o.source.from.ID, "replaced", o.replaces != 0)
	return o.result(), nil
}

func (o *onlineRestore) run(ctx context.Context) error {
	if err := o.openBackup(ctx); err != nil {
		return err
	}
	// Nodes of the previous release could not read the definitions of a newer backup.
	// Nor does its record of choices follow a restore.
	needed := o.source.cat.ClusterVersion()
	if hasRefusals(o.source.base) || hasRefusals(o.cat.BaseByID(o.source.base.Base)) {
		needed = max(needed, catalog.VersionOfSafeDefaults)
	}
	if err := o.host.NeedVersion(needed); err != nil {
		return err
	}
	if err := cmp.Or(o.findOriginal(), o.checkSpread(), o.checkStillFrozen()); err != nil {
		return err
	}
	if err := o.checkFit(ctx); err != nil {
		return err
	}
	newTenant, lineage := o.identity()
	begun, err := o.host.BeginRestore(context.WithoutCancel(ctx), o.options(lineage))
	if err != nil {
		return err
	}
	o.online.set(begun.Base)
	defer o.cleanUp(begun.Base)
	o.source.cat.MigrateKeyTypes()
	o.rebased = o.source.cat.Rebased(o.source.base, begun)
	o.target = o.rebased.BaseByID(begun.Base)
	o.protector = o.newProtector(begun.Base)
	o.assignTenant(newTenant)
	o.keepLongerRetention()
	if o.sameDatabase && o.job.asksForCopy() { // the original needs its keys, even if it is restored only later
		o.rebased.DropSourceKeys(begun.Base)
	}
	if err := o.copyShards(ctx); err != nil {
		return err
	}
	marks := o.addOriginal()
	if err := o.install(ctx); err != nil {
		return err
	}
	if marks != 0 {
		if err := o.host.MarkContacts(ctx, o.target, marks); err != nil {
			return err
		}
	}
	if err := o.publish(ctx); err != nil {
		return err
	}
	o.finishNoes(ctx)
	// Publishing has changed the schema, and perhaps the unsubscribes that live segments read.
	_ = o.host.CatchUpLive(ctx, o.target) // the base stands, and the catalog's leader makes up for a failure
	return nil
}

func (o *onlineRestore) openBackup(ctx context.Context) error {
	if err := checkStore(o.job.Location, o.cfg.Dir); err != nil {
		return err
	}
	store, err := backup.Open(ctx, o.job.Location)
	if err == nil && o.job.Identity != "" {
		err = store.Unlock(strings.NewReader(o.job.Identity))
	}
	if err != nil {
		return err
	}
	store = store.Choosing(o.job.Branch).RestoredInto(backup.Salt(o.cat.Backups().Salt), o.ownHistory())
	m, err := store.ManifestWith(ctx, o.job.Backup, o.job.Base)
	if err != nil {
		return err
	}
	o.source, err = newRestoration(ctx, store, m)
	if err != nil {
		return err
	}
	return o.source.findBase(ctx, o.job.Base)
}

// checkStillFrozen keeps a reshard that is repeated after a lost answer, or after a thaw, from discarding the writes since. Whoever
// means to go back names the backup.
func (o *onlineRestore) checkStillFrozen() error {
	if o.replaces == 0 || o.job.Backup != "" || !o.source.base.Options.Frozen || o.isComplete() {
		return nil
	}
	return diag.New(diag.Conflict, diag.Span{}, "the base %q was frozen for its newest backup, but has been changed or back in service since", o.job.As).
		WithHint("an earlier restore may have succeeded; to discard all writes since the backup, give its id, %s", o.source.from.ID)
}

// options returns those of the new base.
func (o *onlineRestore) options(lineage schema.Lineage) schema.BaseOptions {
	options := o.source.base.Options
	options.Spread = cmp.Or(o.job.Spread, options.Spread)
	options.Frozen = false
	options.Lineage = lineage
	options.Lineage.Origin = o.source.base.OriginID()
	return options
}

func (o *onlineRestore) propose(ctx context.Context, op catalog.Op, ch catalog.RestoreChange) error {
	cmd := &catalog.Command{Op: op, Base: o.target.Base, NewName: o.job.As, Restore: &ch}
	if op == catalog.OpPublishRestore { // it brings the last refusals, and the groups may still lack the earlier ones
		cmd.Operation = silentReplay()
	}
	return o.host.ProposeCatalog(ctx, cmd)
}

func (o *onlineRestore) install(ctx context.Context) error {
	var image bytes.Buffer
	if err := writeCatalog(&image, nil, o.rebased); err != nil {
		return err
	}
	for piece := range slices.Chunk(image.Bytes(), stagedPieceBytes) {
		if err := o.propose(ctx, catalog.OpStageRestore, catalog.RestoreChange{Piece: piece}); err != nil {
			return err
		}
	}
	if err := o.propose(ctx, catalog.OpInstallRestore, catalog.RestoreChange{}); err != nil {
		return err
	}
	return o.host.CatchUpLive(ctx, o.target)
}

func (o *onlineRestore) publish(ctx context.Context) error {
	// The store's ledger is read again, since the copy may have taken long.
	later, err := o.source.store.Ledger(ctx, o.source.from.Salt)
	if err != nil {
		return err
	}
	if err := o.adoptUnfinishedErasures(ctx); err != nil {
		return err
	}
	step := catalog.RestoreChange{Replaces: o.replaces}
	if o.replaces != 0 && o.isComplete() {
		step.FrozenAt = o.original.Version
	}
	if err := o.keepStoredProtections(ctx, later); err != nil {
		return err
	}
	step.Succeeds, step.OutlivesOriginal = o.succeeds, o.outlivesOriginal()
	seen := 0
	for attempt := range publishAttempts {
		own := o.cat.Backups().Ledger
		if o.sameDatabase { // the store may have missed some
			later = append(later, own[seen:]...)
		}
		if seen == 0 { // later rounds must be quick, or other erasures would always come between
			later = later.Without(o.source.cat.Backups().Ledger)
		}
		seen = len(own)
		if err := o.replay(ctx, later.For(o.source.from)); err != nil {
			return err
		}
		if attempt == 0 {
			if err := o.keepLaterNoes(ctx); err != nil {
				return err
			}
		}
		step.LedgerBytes = seen
		step.Defined = o.cat.ProtectionLog().Defined // before the protections are read
		if err := o.protector.keep(ctx, o.presentProtections()); err != nil {
			return err
		}
		if err := o.propose(ctx, catalog.OpPublishRestore, step); !errors.Is(err, catalog.ErrStale) {
			return err
		}
		later = nil
	}
	return diag.New(diag.Conflict, diag.Span{}, "contacts are being erased, or triggers paused, faster than the restore can follow").
		WithHint("nothing was changed; freeze the base, or wait until the erasures have ended")
}

// adoptUnfinishedErasures deletes the contacts whose erasure in the original was cut off before it reached the ledger. The journal
// of the new base has the rest done in the background.
func (o *onlineRestore) adoptUnfinishedErasures(ctx context.Context) error {
	if o.original == nil {
		return nil
	}
	contacts, err := o.host.UnfinishedErasures(ctx, o.original)
	if err != nil || len(contacts) == 0 {
		return err
	}
	ids := make([][]byte, len(contacts))
	for i, id := range contacts {
		ids[i] = []byte(id)
	}
	if err := o.eraseAgain(ctx, o.target, ids, change.LastingTombstone); err != nil {
		return err
	}
	return o.host.BeginErasure(ctx, o.target, contacts)
}

func (o *onlineRestore) replay(ctx context.Context, later backup.Ledger) error {
	if err := o.source.refuseErased(later); err != nil {
		return err
	}
	entries := byBase(later)
	if o.job.asksForCopy() {
		withoutSuppressionsOfSurvivors(entries, o.links)
	}
	for _, some := range erasuresOf(entries, o.source.base, o.links) {
		note, err := o.eraseHeirs(ctx, o.target, o.source.from.Salt, some)
		if err != nil {
			return err
		}
		if note != "" {
			o.protector.note("%s", note)
		}
	}
	for _, b := range o.bases() {
		for _, some := range erasuresOf(entries, b.from, o.links) {
			if err := o.replayEntries(ctx, b.to, o.source.from.Salt, some); err != nil {
				return err
			}
		}
	}
	return nil
}

// basePair is a base in the backup and in this cluster.
type basePair struct{ from, to *schema.Schema }

// bases returns the base, and then its system base if it has one.
func (o *onlineRestore) bases() []basePair {
	all := []basePair{{o.source.base, o.target}}
	if system := o.source.cat.Annex(o.source.base.Base); system != nil {
		all = append(all, basePair{system, o.rebased.Annex(o.target.Base)})
	}
	return all
}
