package backup

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/internal/branch"
	"github.com/musterdb/muster/query/phrase"
)

// A restore applies the branch that continues its backup. If several do, and they differ, only the operator knows which is production.

const howToChoose = "name production's with --branch ID, or several with commas if all were real"

// Selection is the part of the ledger that the restore of a backup applies.
type Selection struct {
	// History has its runs. The restored database continues it.
	History branch.History
	// Warnings name what is left out, and what may be a copy's.
	Warnings []string

	omitted map[string]bool
	beside  map[string]bool // the runs of the chosen branches that split off before the backup
}

// Only returns the store without the entries that a selection leaves out.
func (s *Store) Only(selected *Selection) *Store {
	return s.with(func(v *view) { v.omitted = selected.omitted })
}

// ProtectionsBeside returns the selected objects of a tenant that the backup cannot have, however old they are.
func (s *Store) ProtectionsBeside(ctx context.Context, selected *Selection, salt Salt, tenant string) ([][]byte, error) {
	if len(selected.beside) == 0 {
		return nil, nil
	}
	return s.protectionsOf(ctx, salt, tenant, func(run string) bool { return selected.beside[run] })
}

// Select decides which branches the restore of a backup applies. Where it cannot, its error asks.
func (s *Store) Select(ctx context.Context, m *Manifest) (*Selection, error) {
	all, err := s.branches(ctx, m.Database())
	if err != nil {
		return nil, err
	}
	chosen, err := s.chosenAmong(all)
	if err != nil {
		return nil, err
	}
	written, err := s.surveyRuns(ctx, m.Salt, all)
	if err != nil {
		return nil, err
	}
	selected := &Selection{omitted: map[string]bool{}, beside: map[string]bool{}}
	own := s.ownFor(m)
	continuing := branch.Through(chosen, m.Head)
	if len(continuing) == 0 && (len(own) == 0 || !own.Has(m.Head)) {
		continuing = branch.Unforgotten(branch.Through(all, m.Head))
		if question := written.differences(continuing); question != "" {
			return nil, fmt.Errorf("servers have run on copies of one data folder since the backup %s, so its restore must choose between the branches %s; %s",
				m.ID, question, howToChoose)
		}
		selected.warnOfMove(continuing, m.Head, written)
	}
	for _, h := range append(continuing, own) {
		selected.History = selected.History.Join(h)
	}
	for _, h := range chosen {
		for _, r := range h {
			selected.beside[r.ID] = selected.beside[r.ID] || !selected.History.HasRun(r.ID)
		}
		selected.History = selected.History.Join(h)
	}
	for _, h := range all {
		selected.omit(h, m, written)
	}
	return selected, nil
}

// omit leaves out the runs that only another branch has. A run that both share is applied whole: only the original can have continued it.
func (sel *Selection) omit(other branch.History, m *Manifest, written runSurvey) {
	rest := slices.DeleteFunc(slices.Clone(other), func(r branch.Run) bool { return r.ID == m.Head.ID || sel.History.HasRun(r.ID) })
	for _, r := range rest {
		sel.omitted[r.ID] = true
	}
	entries := written.of(rest, nil)
	if entries.contacts+entries.bases > 0 || entries.hasOthers && !sel.History.Forgets(other) {
		sel.Warnings = append(sel.Warnings, fmt.Sprintf("the branch %s of the ledger, with %s, is of another copy of the data folder and is not applied; "+
			"if its entries were real, restore %s again with --branch %s", other, entries, m.ID, strings.TrimPrefix(sel.History.Head().ID+","+other.Head().ID, ",")))
	}
}

// warnOfMove is for a copy whose original has not run since. That looks exactly like a server which has moved.
func (sel *Selection) warnOfMove(continuing []branch.History, backup branch.Mark, written runSurvey) {
	if len(continuing) == 0 {
		return
	}
	h := continuing[0]
	since := max(h.Index(backup.ID), 0)
	for i := h.LastMoveAfter(since); i > 0; i = h[:i].LastMoveAfter(since) {
		if entries := written.of(h[i:], nil); entries != (runEntries{}) {
			sel.Warnings = append(sel.Warnings, fmt.Sprintf("the server has moved from %s to %s after the backup, and its entries there are applied (%s); "+
				"if that was a test copy, restore again with --branch %s", h[i-1].Place, h[i].Place, entries, h[i-1].ID))
			return
		}
	}
	// An earlier release has noted no place, so the rehearsal of an upgrade looks like the upgrade.
	if entries := written.of(h, nil); backup.ID == "" && entries != (runEntries{}) {
		sel.Warnings = append(sel.Warnings, fmt.Sprintf("the server at %s was upgraded after the backup, and its entries are applied (%s); "+
			"if that was a test copy, restore again with --branch %s", h[0].Place, entries, noBranch))
	}
}

// runEntries is what some runs have written to the ledger.
type runEntries struct {
	contacts, bases uint64 // that they have erased
	hasOthers       bool
}

func (e runEntries) String() string {
	var parts []string
	if e.contacts > 0 {
		parts = append(parts, phrase.Counted(e.contacts, "erased contact"))
	}
	if e.bases > 0 {
		parts = append(parts, phrase.Counted(e.bases, "erased base"))
	}
	if e.hasOthers {
		parts = append(parts, "changes of consent, sending or access")
	}
	if parts == nil {
		return "no entries"
	}
	return strings.Join(parts, " and ")
}

// runSurvey is by the ids of runs.
type runSurvey map[string]runEntries

func (s *Store) surveyRuns(ctx context.Context, salt Salt, all []branch.History) (runSurvey, error) {
	survey := runSurvey{}
	if len(all) == 0 {
		return survey, nil
	}
	if s.encrypted && salt == "" {
		return nil, s.errLocked()
	}
	ledgers, err := s.readLedger(ctx, salt)
	if err != nil {
		return nil, err
	}
	for run, stored := range ledgers {
		survey[run] = countEntries(stored.entries.Without(nil))
	}
	names, err := s.list(ctx, s.protectionsPrefix(salt))
	for _, name := range names {
		entries := survey[runOfProtections(name)]
		entries.hasOthers = true
		survey[runOfProtections(name)] = entries
	}
	return survey, err
}

func countEntries(ledger Ledger) (counts runEntries) {
	// An id is erased in its system base too, which gets no tombstones. Addresses get only a tombstone.
	hasTombstones := map[uint32]bool{}
	for e := range ledger.All() {
		hasTombstones[e.Base()] = hasTombstones[e.Base()] || e.Kind() == Tombstone
	}
	contacts := map[ContactHash]bool{} // each attempt of an erasure has its own entry
	for e := range ledger.All() {
		switch e.Kind() {
		case ErasedContact, ErasedEarlier:
			if hasTombstones[e.Base()] {
				contacts[e.Contact()] = true
			}
		case ErasedBase:
			counts.bases++
		case Suppressed, Unsuppressed:
			counts.hasOthers = true
		case Tombstone:
		}
	}
	counts.contacts = uint64(len(contacts))
	if len(ledger) > 0 && counts == (runEntries{}) {
		counts.hasOthers = true
	}
	return counts
}

// of adds up the runs of a history, but for those that all of some branches share.
func (s runSurvey) of(h branch.History, branches []branch.History) (sum runEntries) {
	for _, r := range h {
		if len(branches) == 0 || len(branch.Through(branches, r.Mark)) < len(branches) {
			sum.contacts += s[r.ID].contacts
			sum.bases += s[r.ID].bases
			sum.hasOthers = sum.hasOthers || s[r.ID].hasOthers
		}
	}
	return sum
}

// differences describes some branches, or returns "" if all have the same entries.
func (s runSurvey) differences(branches []branch.History) string {
	var each []string
	differ := false
	for _, h := range branches {
		entries := s.of(h, branches)
		differ = differ || entries != runEntries{}
		each = append(each, fmt.Sprintf("%s, with %s", h, entries))
	}
	if !differ {
		return ""
	}
	return strings.Join(each, ", and ")
}

// newestOfBranch takes the newest of some backups, and the ids of all. It returns the newest that is known to be production's.
func (s *Store) newestOfBranch(ctx context.Context, newest *Manifest, ids []string, base string) (string, error) {
	all, err := s.branches(ctx, newest.Database())
	if err != nil {
		return "", err
	}
	wanted, err := s.chosenAmong(all)
	if err != nil {
		return "", err
	}
	if own := s.ownFor(newest); wanted == nil && len(own) > 0 {
		wanted = []branch.History{own}
	}
	isDecided := wanted != nil
	if !isDecided {
		wanted = branch.Unforgotten(all)
	}
	isWanted := func(m *Manifest) bool {
		return len(branch.Through(wanted, m.Head)) > 0 || len(branch.Through(all, m.Head)) == 0
	}
	found := newest
	if !isWanted(found) {
		found, err = s.newestWhere(ctx, ids, base, isWanted)
	}
	switch {
	case err != nil:
		return "", err
	case found == nil:
		return "", fmt.Errorf("%s has no backup of the branches %v; name a backup of another, which muster admin backup list shows", s.location, wanted)
	case isDecided:
		return found.ID, nil
	}
	return found.ID, s.checkRivals(ctx, found, wanted, ids, base)
}

// checkRivals asks if a backup may be that of a copy: another branch has made backups too, or has stayed where this one has left.
func (s *Store) checkRivals(ctx context.Context, m *Manifest, all []branch.History, ids []string, base string) error {
	owners := branch.Through(all, m.Head)
	for _, other := range all {
		if len(owners) == 0 || other.Has(m.Head) {
			continue
		}
		own := owners[0]
		rival, err := s.newestWhere(ctx, ids, base, func(m *Manifest) bool { return other.Has(m.Head) })
		if err != nil {
			return err
		}
		if rival != nil && (!own.Has(rival.Head) || other.WasLeftBy(own)) {
			return fmt.Errorf("servers have run on copies of one data folder, so %s has the branches %s, whose newest backup is %s, and %s, whose newest is %s; %s",
				s.location, own, m.ID, other, rival.ID, howToChoose)
		}
	}
	return nil
}

// newestWhere returns the last of some backups that has a base and passes a test, or nil.
func (s *Store) newestWhere(ctx context.Context, ids []string, base string, test func(*Manifest) bool) (*Manifest, error) {
	for _, id := range slices.Backward(ids) {
		m, err := s.readManifest(ctx, id)
		if err != nil || (m.Base == "" || m.Base == base) && test(m) {
			return m, err
		}
	}
	return nil, nil
}
