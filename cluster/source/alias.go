package source

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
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
//  4. A link by an address (address.go) must not undo a login that it has not seen. So it only fills the owner, and leaves the attribute
//     linked null, which tells it from a login; its time is in seen. When another address moves the device, the attribute former gets
//     the new contact. The alias is read again after each such link, and if another request came between, the batch begins anew.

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
	owner, former, mergeTarget string
	linked, seen, pending      int64
	byAddress                  bool // it has an owner, and no login has named one
}

var aliasAttrs = []schema.AttrID{catalog.AnnexOwner, catalog.AnnexFormer, catalog.AnnexHeir, catalog.AnnexLinked, catalog.AnnexSeen, catalog.AnnexPending}

// aliasOf reads the values of aliasAttrs.
func aliasOf(v []node.Scalar) alias {
	a := alias{owner: v[0].S, former: v[1].S, mergeTarget: v[2].S, linked: v[3].I, seen: v[4].I, pending: v[5].I}
	if a.owner != "" && a.linked == 0 { // rule 4
		a.byAddress = true
		a.linked = a.seen
		if a.former != "" {
			a.owner, a.former = a.former, a.owner
		}
	}
	return a
}

func (a *alias) loggedIn() bool { return a.owner != "" && !a.byAddress }

// Known says of each id whether the base of a source has such a contact.
func (w *Writer) Known(ctx context.Context, src *catalog.Source, ids []string) ([]bool, error) {
	base, _, err := w.schemasOf(src)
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
	// Reasons says why some messages without a contact are to be parked, by their indexes.
	Reasons map[int]string
	// addresses is nil without the option address.
	addresses *addressLinks
}

// visit is what one batch has of a visitor.
type visitorState struct {
	alias
	firstOwner string // the user of its first link
	relinked   bool
	moved      bool // an address has taken it from the contact of another
	anonymous  bool // it has a message without a user
}

// Identify finds the contacts of messages, and writes the aliases that they bring. Settle must follow once the messages are written.
func (w *Writer) Identify(ctx context.Context, src *catalog.Source, senders []Sender) (Identified, error) {
	base, systemBase, err := w.schemasOf(src)
	if err != nil {
		return Identified{}, err
	}
	visitors, states, stateOf := collectVisitors(senders)
	err = w.node.Scalars(ctx, systemBase, visitors, aliasAttrs, func(i int, v []node.Scalar) { states[i].alias = aliasOf(v) })
	if err != nil {
		return Identified{}, err
	}
	who := Identified{Contacts: make([]string, len(senders)), Reasons: map[int]string{}}
	if attribute := src.Options[OptionAddress]; attribute != "" {
		who.addresses = &addressLinks{Writer: w, src: src, base: base, systemBase: systemBase, attribute: attribute, senders: senders}
		if err := who.addresses.readHolders(ctx, states); err != nil {
			return Identified{}, err
		}
	}
	leadLinks, err := w.route(ctx, src, base, senders, func(i int) *visitorState { return &states[stateOf[i]] }, &who)
	if err != nil {
		return Identified{}, err
	}
	if err := w.writeAliases(ctx, src, systemBase, visitors, states, &who); err != nil {
		return who, err
	}
	// The leads of a base concern all its sources: the login may come by another one than the address.
	if len(w.addressAttributes(src.Base)) == 0 {
		return who, nil
	}
	missed, err := w.rereadAliases(ctx, systemBase, visitors, states)
	if err != nil {
		return who, err
	}
	leadLinks = append(leadLinks, missed...)
	if who.addresses != nil {
		leadLinks = append(leadLinks, who.addresses.leadLinksOfUsers(who.addresses.holdersOf)...)
	}
	for _, id := range who.Contacts {
		if isLead(id) { // another request may link it before this one has written
			who.Unsure = append(who.Unsure, id)
		}
	}
	return who, w.linkLeads(ctx, src, leadLinks, &who)
}

// linkLeads links leads to users, and adds them to those that are to be merged.
func (w *Writer) linkLeads(ctx context.Context, src *catalog.Source, links []Sender, who *Identified) error {
	links = slices.DeleteFunc(links, func(s Sender) bool { return isLead(s.User) })
	if len(links) == 0 {
		return nil
	}
	// Only devices bring such links, so this goes no deeper.
	leads, err := w.Identify(ctx, src, links)
	who.Unsure = append(who.Unsure, leads.Unsure...)
	who.linked = append(who.linked, leads.linked...)
	return err
}

// route gives each sender its contact, and changes the visits by the links of the batch. It returns a link for each lead whose device logs in.
func (w *Writer) route(ctx context.Context, src *catalog.Source, base *schema.Schema, senders []Sender, stateOf func(sender int) *visitorState, who *Identified) (leadLinks []Sender, _ error) {
	erasedLinks, err := w.findErasedLinks(ctx, base, senders, stateOf)
	if err != nil {
		return nil, err
	}
	for i, s := range senders {
		if s.Visitor != "" && !erasedLinks[i] {
			v := stateOf(i)
			v.firstOwner = cmp.Or(v.firstOwner, s.User)
		}
	}
	now, storesVisitors := w.Now(), src.Options[optionAnonymous] != none
	var unowned []int // the senders whose devices had no owner
	for i, s := range senders {
		if s.Visitor == "" || erasedLinks[i] {
			who.Contacts[i] = s.User
			continue
		}
		v := stateOf(i)
		if s.User != "" && isLead(v.owner) && !isLead(s.Visitor) {
			leadLinks = append(leadLinks, Sender{User: s.User, Visitor: v.owner, Time: s.Time, Earliest: s.Earliest})
		}
		if s.User != "" || s.Address == "" || who.addresses == nil {
			who.Contacts[i] = v.contactOf(s, now, storesVisitors)
			if v.owner == "" {
				unowned = append(unowned, i)
			}
			continue
		}
		var reason string
		who.Contacts[i], reason, err = who.addresses.contactOf(ctx, v, s, now, storesVisitors)
		if err != nil {
			return nil, err
		}
		if reason != "" {
			who.Reasons[i] = reason
		}
	}
	// What a device has sent before its address goes where a merge would bring it.
	for _, i := range unowned {
		who.Contacts[i] = cmp.Or(stateOf(i).firstOwner, who.Contacts[i])
	}
	return leadLinks, nil
}

// writeAliases writes what a batch has changed of its visitors, and notes those that may have to be merged.
func (w *Writer) writeAliases(ctx context.Context, src *catalog.Source, systemBase *schema.Schema, visitors []string, states []visitorState, who *Identified) error {
	var u upsertBuilder
	now, renewal, storesVisitors := w.Now(), seenRefreshInterval(src), src.Options[optionAnonymous] != none
	for i, id := range visitors {
		switch v := &states[i]; {
		case v.relinked:
			u.link(id, v, now)
			who.Unsure = append(who.Unsure, id)
			who.linked = append(who.linked, id)
		case v.pending != 0:
			who.linked = append(who.linked, id)
		case v.owner == "" && v.anonymous && storesVisitors:
			who.Unsure = append(who.Unsure, id)
			if now-v.seen >= renewal {
				u.begin(id)
				u.set(catalog.AnnexSeen, instantValue(now))
				u.set(catalog.AnnexSource, intValue(src.ID))
			}
		}
	}
	return w.applyUpserts(ctx, systemBase, &u, false)
}

// errLinkedMeanwhile has a batch begin anew.
var errConcurrentLink = diag.New(diag.Conflict, diag.Span{}, "another request has linked a device at the same moment")

// rereadAliases looks for what other requests have done to the aliases that a batch has written. It returns a link for each lead that
// had a device until its login, and is not merged yet: the login has not seen that lead, or has failed before it linked it.
func (w *Writer) rereadAliases(ctx context.Context, systemBase *schema.Schema, visitors []string, states []visitorState) (leadLinks []Sender, _ error) {
	var written []string
	var indexes []int
	aliases := make([]alias, len(states))
	for i := range states {
		aliases[i] = states[i].alias
		if states[i].relinked {
			written = append(written, visitors[i])
			indexes = append(indexes, i)
		}
	}
	err := w.node.Scalars(ctx, systemBase, written, aliasAttrs, func(k int, v []node.Scalar) { aliases[indexes[k]] = aliasOf(v) })
	if err != nil {
		return nil, err
	}
	for i, a := range aliases {
		if states[i].byAddress && (!a.byAddress || a.owner != states[i].owner) {
			return nil, errConcurrentLink
		}
		if before := cmp.Or(a.former, a.mergeTarget); a.loggedIn() && isLead(before) && !isLead(visitors[i]) {
			leadLinks = append(leadLinks, Sender{User: a.owner, Visitor: before, Time: a.linked, Earliest: Untimed})
		}
	}
	return leadLinks, nil
}

// voidLinks returns the indexes of the senders whose links are from before their user's deletion. The alias of such a link would
// name that user again, and its merge would bring the contact back.
func (w *Writer) findErasedLinks(ctx context.Context, base *schema.Schema, senders []Sender, stateOf func(sender int) *visitorState) (map[int]bool, error) {
	var links []int
	var users []contactRef
	for i, s := range senders {
		if s.User != "" && s.Visitor != "" && s.User != stateOf(i).owner {
			links = append(links, i)
			users = append(users, contactRef{s.User, s.Earliest})
		}
	}
	if len(links) == 0 {
		return nil, nil
	}
	erased, err := w.wereErased(ctx, base, users)
	erasedLinks := map[int]bool{}
	for k := range erased {
		if erased[k] {
			erasedLinks[links[k]] = true
		}
	}
	return erasedLinks, err
}

// visitsOf returns the visitors among senders, each once and with its visit. visitOf has their index for each sender that has one.
func collectVisitors(senders []Sender) (visitors []string, states []visitorState, stateOf []int) {
	first := slices.IndexFunc(senders, func(s Sender) bool { return s.Visitor != "" })
	if first < 0 {
		return nil, nil, nil
	}
	capacity := len(senders) - first
	indexes := make(map[string]int, capacity)
	visitors, states, stateOf = make([]string, 0, capacity), make([]visitorState, 0, capacity), make([]int, len(senders))
	for i, s := range senders {
		if s.Visitor == "" {
			continue
		}
		k, ok := indexes[s.Visitor]
		if !ok {
			k, indexes[s.Visitor] = len(states), len(states)
			visitors, states = append(visitors, s.Visitor), append(states, visitorState{})
		}
		stateOf[i] = k
		states[k].anonymous = states[k].anonymous || s.User == ""
	}
	return visitors, states, stateOf
}

// contactOf follows the links of a batch in their order.
func (v *visitorState) contactOf(s Sender, now int64, storesVisitors bool) string {
	switch {
	case s.User != "":
		v.logIn(s.User, min(s.Time, now))
		return s.User
	case v.former != "" && s.Time < v.linked:
		return v.former
	case v.owner != "":
		return v.owner
	case v.firstOwner != "": // who would get it by a merge
		return v.firstOwner
	case storesVisitors:
		return s.Visitor
	}
	return ""
}

// logIn follows a message that has both ids.
func (v *visitorState) logIn(user string, at int64) {
	switch {
	case v.loggedIn() && (user == v.owner || at < v.linked): // a link that is repeated after a later one does not take the visitor back
		return
	case user != v.owner:
		v.former = v.owner
		v.linked = at
	case isLead(v.former): // it confirms an address. The lead of an earlier one is somebody else, whom rereadAliases must not link
		v.former = user
	}
	v.owner = user
	v.linked = max(v.linked, 1) // 0 is a link by an address
	v.byAddress = false
	v.relinked = true
}

// linkByAddress gives the device to the contact of an address, unless a login or a later address has it.
func (v *visitorState) linkByAddress(contact string, at int64) {
	switch {
	case v.owner == "":
		v.firstOwner = contact
	case v.loggedIn() || contact == v.owner || at < v.linked:
		return
	default:
		v.moved = true
	}
	v.former = v.owner
	v.owner = contact
	v.linked = at
	v.byAddress = true
	v.relinked = true
}

func (u *upsertBuilder) link(id string, v *visitorState, now int64) {
	u.begin(id)
	target := textValue(cmp.Or(v.mergeTarget, v.firstOwner, v.owner))
	u.rows.Put(uint32(catalog.AnnexHeir), textType, change.OpFill, target)
	u.set(catalog.AnnexPending, instantValue(now))
	if v.byAddress { // rule 4
		u.rows.Put(uint32(catalog.AnnexOwner), textType, change.OpFill, target)
		u.set(catalog.AnnexSeen, instantValue(v.linked))
		if v.moved {
			u.set(catalog.AnnexFormer, textValue(v.owner))
		}
		return
	}
	u.set(catalog.AnnexOwner, textValue(v.owner))
	u.set(catalog.AnnexLinked, instantValue(v.linked))
	if v.former != "" {
		u.set(catalog.AnnexFormer, textValue(v.former))
	}
}

// Settle merges those of some visitors that have an owner by now. Their messages are durable whatever it answers: Upkeep does what it could not.
func (w *Writer) Settle(ctx context.Context, src *catalog.Source, candidates []string) error {
	if len(candidates) == 0 {
		return nil
	}
	base, systemBase, err := w.schemasOf(src)
	if err != nil {
		return err
	}
	failed, err := w.mergeLinked(ctx, base, systemBase, candidates)
	return errors.Join(append(failed, err)...)
}

// mergesAtOnce is how many merges one caller has under way. Each is seven entries of logs, one after another.
const maxConcurrentMerges = 16

// mergeLinked merges those of some visitors that have an heir and still exist. failed has the error of each merge, by the same index.
func (w *Writer) mergeLinked(ctx context.Context, base, systemBase *schema.Schema, visitors []string) (failed []error, err error) {
	targets := make([]string, len(visitors))
	err = w.node.Scalars(ctx, systemBase, visitors, []schema.AttrID{catalog.AnnexHeir}, func(i int, v []node.Scalar) { targets[i] = v[0].S })
	if err != nil || cmp.Or(targets...) == "" {
		return nil, err
	}
	exist, err := w.node.Known(ctx, base, visitors)
	if err != nil {
		return nil, err
	}
	failed = make([]error, len(visitors))
	// Leads come last, since some of the others may be merged into them.
	for _, leads := range []bool{false, true} {
		w.mergeConcurrently(ctx, base, visitors, targets, failed, func(i int) bool {
			id := visitors[i]
			return isLead(id) == leads && targets[i] != "" && (leads || exist[i] || w.cfg.Merging(base, id))
		})
	}
	return failed, nil
}

// mergeSome merges the visitors that are due into their heirs, and notes the error of each.
func (w *Writer) mergeConcurrently(ctx context.Context, base *schema.Schema, visitors, targets []string, failed []error, due func(i int) bool) {
	var wg sync.WaitGroup
	slots := make(chan struct{}, maxConcurrentMerges)
	for i, id := range visitors {
		if !due(i) {
			continue
		}
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			failed[i] = w.cfg.Merge(ctx, base, id, targets[i])
			if failed[i] == nil && isLead(id) { // its devices follow it
				failed[i] = w.Merged(ctx, base, id, targets[i])
			}
		})
	}
	wg.Wait()
}
