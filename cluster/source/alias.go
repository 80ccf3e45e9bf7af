package source

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A visitor becomes a known contact by an alias in the annex. These rules keep each of its events exactly once:
//
//  1. A link writes the alias and then merges the visitor into its heir. The heir is set once, so all merges of a visitor have one target,
//     and events that were merged never move again. The owner follows the newest link.
//  2. A message of a visitor reads the alias, and goes to the owner if there is one. Otherwise it is written to the visitor, and the alias is
//     read again: if there is one now, the writer merges. Reads are linearizable, so one of the two sees the other.
//  3. The alias stays pending for longer than a request takes, and the catalog's leader merges the visitors of pending aliases (Upkeep).
//     That finishes the work of a request that ended between two of its steps.

// Sender is who sent a message.
type Sender struct {
	User    string // empty if it is not known
	Visitor string // empty, or the id of a visitor; with a User the message links the two
	Time    int64  // of the message, ms
}

// alias is what the annex has of a visitor.
type alias struct {
	owner, heir  string
	linked, seen int64
}

func (w *Writer) aliases(ctx context.Context, annex *schema.Schema, visitors []string) ([]alias, error) {
	profiles, err := w.node.Profiles(ctx, annex, visitors)
	all := make([]alias, len(visitors))
	for i := range profiles {
		for _, a := range profiles[i].Attrs {
			switch a.ID {
			case catalog.AnnexOwner:
				all[i].owner = a.Value.S
			case catalog.AnnexHeir:
				all[i].heir = a.Value.S
			case catalog.AnnexLinked:
				all[i].linked = a.Value.I
			case catalog.AnnexSeen:
				all[i].seen = a.Value.I
			}
		}
	}
	return all, err
}

// Known says of each id whether the base of a source has such a contact.
func (w *Writer) Known(ctx context.Context, src *catalog.Source, ids []string) ([]bool, error) {
	base, _, err := w.bases(src)
	if err != nil {
		return nil, err
	}
	return w.node.Known(ctx, base, ids)
}

// Identified is whose the messages of a batch are.
type Identified struct {
	// Contacts has the contact of each message. It is empty for one without an id, and for a visitor's if the source stores none.
	Contacts []string
	unsure   []string // visitors that may have to be merged once the messages are written
}

// visit is what one batch has of a visitor.
type visit struct {
	alias
	first     string // the user of its first link
	relinked  bool
	anonymous bool // it has a message without a user
}

// Identify finds the contacts of messages, and writes the aliases that they bring. Settle must follow once the messages are written.
func (w *Writer) Identify(ctx context.Context, src *catalog.Source, senders []Sender) (*Identified, error) {
	_, annex, err := w.bases(src)
	if err != nil {
		return nil, err
	}
	visitors, visits := visitsOf(senders)
	known, err := w.aliases(ctx, annex, visitors)
	if err != nil {
		return nil, err
	}
	for i, id := range visitors {
		visits[id].alias = known[i]
	}
	who, now, stored := &Identified{Contacts: make([]string, len(senders))}, w.Now(), src.Options[optionAnonymous] != none
	for i, s := range senders {
		who.Contacts[i] = visits[s.Visitor].contactOf(s, now, stored)
	}
	var u upserts
	for _, id := range visitors {
		switch v := visits[id]; {
		case v.relinked:
			u.link(id, v, now)
			who.unsure = append(who.unsure, id)
		case v.owner == "" && v.anonymous && stored:
			if who.unsure = append(who.unsure, id); now-v.seen >= seenEvery(src) {
				u.begin(id)
				u.set(catalog.AnnexSeen, instantValue(now))
				u.set(catalog.AnnexSource, intValue(src.ID))
			}
		}
	}
	return who, w.write(ctx, annex, &u, false)
}

// visitsOf returns the visitors among senders, each once.
func visitsOf(senders []Sender) (visitors []string, visits map[string]*visit) {
	visits = map[string]*visit{}
	for _, s := range senders {
		if s.Visitor == "" {
			continue
		}
		v := visits[s.Visitor]
		if v == nil {
			v = &visit{}
			visitors, visits[s.Visitor] = append(visitors, s.Visitor), v
		}
		if v.anonymous = v.anonymous || s.User == ""; v.first == "" {
			v.first = s.User
		}
	}
	return visitors, visits
}

// contactOf follows the links of a batch in their order. The visit is nil for a sender without a visitor.
func (v *visit) contactOf(s Sender, now int64, stored bool) string {
	switch {
	case v == nil:
		return s.User
	case s.User != "":
		// A link that is repeated after a later one does not take the visitor back.
		if at := min(s.Time, now); s.User != v.owner && (v.owner == "" || at >= v.linked) {
			v.owner, v.linked, v.relinked = s.User, at, true
		}
		return s.User
	case v.owner != "":
		return v.owner
	case v.first != "": // who would get it by a merge
		return v.first
	case stored:
		return s.Visitor
	}
	return ""
}

func (u *upserts) link(id string, v *visit, now int64) {
	u.begin(id)
	u.set(catalog.AnnexOwner, textValue(v.owner))
	u.rows.Put(uint32(catalog.AnnexHeir), textType, change.OpFill, textValue(v.first))
	u.set(catalog.AnnexLinked, instantValue(v.linked))
	u.set(catalog.AnnexPending, instantValue(now))
}

// Settle merges the visitors of a batch that have an owner by now. The batch is durable whatever it answers: Upkeep does what it could not.
func (w *Writer) Settle(ctx context.Context, src *catalog.Source, who *Identified) error {
	if len(who.unsure) == 0 {
		return nil
	}
	base, annex, err := w.bases(src)
	if err != nil {
		return err
	}
	failed, err := w.mergeLinked(ctx, base, annex, who.unsure)
	return errors.Join(append(failed, err)...)
}

// mergesAtOnce is how many merges one caller has under way. Each is seven entries of logs, one after another.
const mergesAtOnce = 16

// mergeLinked merges those of some visitors that have an heir and still exist. failed has the error of each merge, by the same index.
func (w *Writer) mergeLinked(ctx context.Context, base, annex *schema.Schema, visitors []string) (failed []error, err error) {
	known, err := w.aliases(ctx, annex, visitors)
	if err != nil || !slices.ContainsFunc(known, func(a alias) bool { return a.heir != "" }) {
		return nil, err
	}
	exist, err := w.node.Known(ctx, base, visitors)
	if err != nil {
		return nil, err
	}
	failed = make([]error, len(visitors))
	var wg sync.WaitGroup
	turns := make(chan struct{}, mergesAtOnce)
	for i, id := range visitors {
		if known[i].heir == "" || !exist[i] && !w.cfg.Merging(base, id) {
			continue
		}
		turns <- struct{}{}
		wg.Go(func() {
			defer func() { <-turns }()
			failed[i] = w.cfg.Merge(ctx, base, id, known[i].heir)
		})
	}
	wg.Wait()
	return failed, nil
}
