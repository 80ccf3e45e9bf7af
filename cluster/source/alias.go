package source

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A visitor becomes a known contact by an alias in the annex. These rules keep each of its events exactly once:
//
//  1. A link writes the alias and then merges the visitor into its heir. The heir is set once, so all merges of a visitor have one target,
//     and events that were merged never move again. The owner follows the newest link, and the one before stays known as the former.
//  2. A message of a visitor reads the alias, and goes to the owner if there is one; to the former if it is older than the link, since
//     that is who has it if it is a repetition. Without an owner it is written to the visitor, and the alias is read again: if there is one
//     now, the writer merges. Reads are linearizable, so one of the two sees the other.
//  3. The alias stays pending for longer than a request takes, and the catalog's leader merges the visitors of pending aliases (Upkeep).
//     That finishes the work of a request that ended between two of its steps.

// Sender is who sent a message.
type Sender struct {
	User     string // empty if it is not known
	Visitor  string // empty, or the id of a visitor; with a User the message links the two
	Time     int64  // of the message, ms
	Earliest int64  // as Row.Earliest
	Address  string // among its traits, under the option address
}

// alias is what the annex has of a visitor.
type alias struct {
	owner, former         string
	linked, seen, pending int64
}

var aliasAttrs = []schema.AttrID{catalog.AnnexOwner, catalog.AnnexFormer, catalog.AnnexLinked, catalog.AnnexSeen, catalog.AnnexPending}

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
	// Unsure are the visitors that may have to be merged once the messages are written.
	Unsure []string
	// linked are the visitors that have an owner, and whose merges may be unfinished.
	linked []string
}

// visit is what one batch has of a visitor.
type visit struct {
	alias
	first     string // the user of its first link
	relinked  bool
	anonymous bool // it has a message without a user
}

// Identify finds the contacts of messages, and writes the aliases that they bring. Settle must follow once the messages are written.
func (w *Writer) Identify(ctx context.Context, src *catalog.Source, senders []Sender) (Identified, error) {
	if src.Options[OptionAddress] == "" {
		return w.link(ctx, src, senders)
	}
	all, err := w.withAddressLinks(ctx, src, senders)
	if err != nil {
		return Identified{}, err
	}
	who, err := w.link(ctx, src, all)
	who.Contacts = who.Contacts[:min(len(who.Contacts), len(senders))]
	return who, err
}

// link is Identify by the ids of the senders alone.
func (w *Writer) link(ctx context.Context, src *catalog.Source, senders []Sender) (Identified, error) {
	base, annex, err := w.bases(src)
	if err != nil {
		return Identified{}, err
	}
	visitors, visits, visitOf := visitsOf(senders)
	err = w.node.Scalars(ctx, annex, visitors, aliasAttrs, func(i int, v []node.Scalar) {
		visits[i].alias = alias{owner: v[0].S, former: v[1].S, linked: v[2].I, seen: v[3].I, pending: v[4].I}
	})
	if err != nil {
		return Identified{}, err
	}
	void, err := w.voidLinks(ctx, base, senders, func(i int) *visit { return &visits[visitOf[i]] })
	if err != nil {
		return Identified{}, err
	}
	who, now, stored := Identified{Contacts: make([]string, len(senders))}, w.Now(), src.Options[optionAnonymous] != none
	for i, s := range senders {
		if s.Visitor != "" && !void[i] {
			v := &visits[visitOf[i]]
			v.first = cmp.Or(v.first, s.User)
		}
	}
	for i, s := range senders {
		who.Contacts[i] = s.User
		if s.Visitor != "" && !void[i] {
			who.Contacts[i] = visits[visitOf[i]].contactOf(s, now, stored)
		}
	}
	var u upserts
	renewal := seenEvery(src)
	for i, id := range visitors {
		switch v := &visits[i]; {
		case v.relinked:
			u.link(id, v, now)
			who.Unsure = append(who.Unsure, id)
			who.linked = append(who.linked, id)
		case v.pending != 0:
			who.linked = append(who.linked, id)
		case v.owner == "" && v.anonymous && stored:
			if who.Unsure = append(who.Unsure, id); now-v.seen >= renewal {
				u.begin(id)
				u.set(catalog.AnnexSeen, instantValue(now))
				u.set(catalog.AnnexSource, intValue(src.ID))
			}
		}
	}
	return who, w.write(ctx, annex, &u, false)
}

// voidLinks returns the indexes of the senders whose links are from before their user's deletion. The alias of such a link would
// name that user again, and its merge would bring the contact back.
func (w *Writer) voidLinks(ctx context.Context, base *schema.Schema, senders []Sender, visitOf func(sender int) *visit) (map[int]bool, error) {
	var links []int
	var users []mention
	for i, s := range senders {
		if s.User != "" && s.Visitor != "" && s.User != visitOf(i).owner {
			links = append(links, i)
			users = append(users, mention{s.User, s.Earliest})
		}
	}
	if len(links) == 0 {
		return nil, nil
	}
	erased, err := w.erased(ctx, base, users)
	void := map[int]bool{}
	for k := range erased {
		if erased[k] {
			void[links[k]] = true
		}
	}
	return void, err
}

// visitsOf returns the visitors among senders, each once and with its visit. visitOf has their index for each sender that has one.
func visitsOf(senders []Sender) (visitors []string, visits []visit, visitOf []int) {
	first := slices.IndexFunc(senders, func(s Sender) bool { return s.Visitor != "" })
	if first < 0 {
		return nil, nil, nil
	}
	most := len(senders) - first
	indexes := make(map[string]int, most)
	visitors, visits, visitOf = make([]string, 0, most), make([]visit, 0, most), make([]int, len(senders))
	for i, s := range senders {
		if s.Visitor == "" {
			continue
		}
		k, ok := indexes[s.Visitor]
		if !ok {
			k, indexes[s.Visitor] = len(visits), len(visits)
			visitors, visits = append(visitors, s.Visitor), append(visits, visit{})
		}
		visitOf[i] = k
		visits[k].anonymous = visits[k].anonymous || s.User == ""
	}
	return visitors, visits, visitOf
}

// contactOf follows the links of a batch in their order.
func (v *visit) contactOf(s Sender, now int64, stored bool) string {
	switch {
	case s.User != "":
		// A link that is repeated after a later one does not take the visitor back.
		if at := min(s.Time, now); s.User != v.owner && (v.owner == "" || at >= v.linked) {
			v.former, v.owner, v.linked, v.relinked = v.owner, s.User, at, true
		}
		return s.User
	case v.former != "" && s.Time < v.linked:
		return v.former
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
	if v.former != "" {
		u.set(catalog.AnnexFormer, textValue(v.former))
	}
	u.rows.Put(uint32(catalog.AnnexHeir), textType, change.OpFill, textValue(v.first))
	u.set(catalog.AnnexLinked, instantValue(v.linked))
	u.set(catalog.AnnexPending, instantValue(now))
}

// Settle merges those of some visitors that have an owner by now. Their messages are durable whatever it answers: Upkeep does what it could not.
func (w *Writer) Settle(ctx context.Context, src *catalog.Source, unsure []string) error {
	if len(unsure) == 0 {
		return nil
	}
	base, annex, err := w.bases(src)
	if err != nil {
		return err
	}
	failed, err := w.mergeLinked(ctx, base, annex, unsure)
	return errors.Join(append(failed, err)...)
}

// mergesAtOnce is how many merges one caller has under way. Each is seven entries of logs, one after another.
const mergesAtOnce = 16

// mergeLinked merges those of some visitors that have an heir and still exist. failed has the error of each merge, by the same index.
func (w *Writer) mergeLinked(ctx context.Context, base, annex *schema.Schema, visitors []string) (failed []error, err error) {
	heirs := make([]string, len(visitors))
	err = w.node.Scalars(ctx, annex, visitors, []schema.AttrID{catalog.AnnexHeir}, func(i int, v []node.Scalar) { heirs[i] = v[0].S })
	if err != nil || cmp.Or(heirs...) == "" {
		return nil, err
	}
	exist, err := w.node.Known(ctx, base, visitors)
	if err != nil {
		return nil, err
	}
	failed = make([]error, len(visitors))
	// Leads come last, since some of the others may be merged into them.
	for _, leads := range []bool{false, true} {
		w.mergeSome(ctx, base, visitors, heirs, failed, func(i int) bool {
			id := visitors[i]
			return isLead(id) == leads && heirs[i] != "" && (leads || exist[i] || w.cfg.Merging(base, id))
		})
	}
	return failed, nil
}

// mergeSome merges the visitors that are due into their heirs, and notes the error of each.
func (w *Writer) mergeSome(ctx context.Context, base *schema.Schema, visitors, heirs []string, failed []error, due func(i int) bool) {
	var wg sync.WaitGroup
	turns := make(chan struct{}, mergesAtOnce)
	for i, id := range visitors {
		if !due(i) {
			continue
		}
		turns <- struct{}{}
		wg.Go(func() {
			defer func() { <-turns }()
			failed[i] = w.cfg.Merge(ctx, base, id, heirs[i])
			if failed[i] == nil && isLead(id) { // its devices follow it
				failed[i] = w.Merged(ctx, base, id, heirs[i])
			}
		})
	}
	wg.Wait()
}
