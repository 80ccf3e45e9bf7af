package backups

import (
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/watch"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
)

// result tells the operator what is left to do.
func (o *onlineRestore) result() RestoredBase {
	done := RestoredBase{Backup: o.source.from.ID, Base: o.job.As, Spread: o.target.Options.Spread}
	o.describeTriggers(&done)
	o.describeSources(&done)
	o.describeConsents(&done)
	o.describeChangedDefinitions(&done)
	done.Warnings = slices.Concat(done.Warnings, o.protector.notes, o.source.selected.Warnings)
	if o.original != nil && o.replaces == 0 {
		done.warn("this is a copy of %s: unsubscribes there do not reach it, and its triggers would mail the same people", phrase.Name(o.original.Name))
	}
	if o.outlivesOriginal() {
		done.warn("%s is gone, so erasures and opt-outs in this copy count for its backups; if the copy is a test, end it with DROP BASE %s NOW", phrase.Name(o.job.Base), phrase.Name(o.job.As))
	} else if o.original != nil && o.job.asksForCopy() {
		done.warn("while %s exists, erasures in this copy do not reach its backups, unless the copy takes that name; --replace restores the base itself", phrase.Name(o.job.Base))
	}
	if o.replaces != 0 && !o.isComplete() {
		done.warn("all writes since the backup are undone, %s", o.describeKeptChoices())
	}
	return done
}

// describeChangedDefinitions says of a backup from before catalog.VersionOfSafeDefaults what the upgrade has said of the running bases.
func (o *onlineRestore) describeChangedDefinitions(done *RestoredBase) {
	restored := o.cat.BaseByID(o.target.Base)
	if restored == nil || o.source.cat.ClusterVersion() >= catalog.VersionOfSafeDefaults || o.cat.ClusterVersion() < catalog.VersionOfSafeDefaults {
		return
	}
	if changed := write.ChangedByPassiveEvents(restored); changed != nil {
		done.warn("ANY EVENT now leaves out the passive events of %s, so these definitions may have other members than at the backup, which fires no trigger: %s",
			strings.Join(names.NewlyPassive(restored), ", "), strings.Join(changed, ", "))
	}
}

func (o *onlineRestore) describeKeptChoices() string {
	if !o.hasCompared || len(o.protector.closed) > 0 {
		return "also those to attributes that hold consent; erasures and the unsubscribes of channels are kept"
	}
	return "but erasures and the unsubscribes of channels are kept; a withdrawn consent stays refused on its channel until it is written as true again"
}

func (r *RestoredBase) warn(format string, args ...any) {
	r.Warnings = append(r.Warnings, fmt.Sprintf(format, args...))
}

// isComplete says that the base has done nothing since its backup, as far as this cluster knows.
func (o *onlineRestore) isComplete() bool {
	return o.source.base.Options.Frozen && (o.original == nil || o.original.Version == o.source.base.Version)
}

// offerResume is for something that ran in the backup.
func (o *onlineRestore) offerResume(done *RestoredBase, subject catalog.Subject) {
	statement := resumeStatement(subject)
	if o.protector.stopped[subject] != "" {
		o.protector.noteStopped(subject)
	} else if !slices.Contains(done.Resume, statement) {
		done.Resume = append(done.Resume, statement)
	}
}

func (o *onlineRestore) describeTriggers(done *RestoredBase) {
	triggers := o.source.cat.Triggers(o.source.base.Base)
	inBackup := catalog.BySubject(o.source.cat.Protections(o.source.base.Base))
	for _, t := range triggers {
		if now := o.cat.Trigger(o.target.Base, t.Name); now != nil && now.IsPausedForCopiedOptOuts() {
			done.warn("the trigger %s is %s", phrase.Name(t.Name), now.Reason)
		} else if subject := senderOf(o.source.cat, t); !inBackup[subject].Paused {
			o.offerResume(done, subject)
		}
		if position, err := watch.ParsePosition(t.Position); err == nil && position.Listing() && !o.isComplete() {
			done.warn("the trigger %s was listing its members, and would send the rest under new keys; RESUME … FROM NOW leaves them out", phrase.Name(t.Name))
		}
	}
	if len(triggers) > 0 && !o.isComplete() {
		done.warn("the triggers would send again what was sent since the backup; RESUME TRIGGER t SKIP BEFORE 'the time of the restore' leaves that out")
	}
}

func (o *onlineRestore) describeSources(done *RestoredBase) {
	for _, s := range o.source.cat.Sources(o.source.base.Base) {
		if !s.IsStopped() {
			o.offerResume(done, s.Subject())
		}
		if now := o.cat.SourceByID(o.target.Base, s.ID); now != nil && now.Key == "" && now.Kind != catalog.Kafka {
			done.warn("the source %s has no key; ROTATE KEY OF SOURCE gives it one", phrase.Name(s.Name))
		}
	}
}
