package source

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Identity resolution. A visitor is a contact that is known only by a device id. A message with both a device id and a user id is a login,
// and links the two. The link is stored as the visitor's alias in the system base. Alias and visitor are written by separate commands, and
// requests race. These rules keep each event of a visitor exactly once all the same:
//
//  1. A link writes the alias first, and then merges the visitor into the alias's merge target. The merge target is set once, so all merges
//     of a visitor agree, and merged events never move again. The owner follows the newest link, and the previous owner is kept as the
//     former.
//  2. An anonymous message reads the alias, and goes to the owner if there is one. If it is older than the link it goes to the former,
//     where a retry is recognised as a duplicate. Without an owner it is written to the visitor, and the alias is read again: if there is
//     one now, this request merges. Reads are linearizable, so of a racing link and write at least one sees the other.
//  3. An alias stays pending for longer than any request takes, and the catalog's leader merges the visitors of pending aliases (Upkeep).
//     That completes a request which died between two of its steps.
//  4. A link by an address (address.go) must not undo a login that it has not seen. So it writes the owner only if that is null, and leaves
//     the attribute linked null, which tells it from a login; its time is stored in seen. When another address moves the device, the new
//     contact is stored in former. The alias is read again after each such link, and the batch is retried if another request came between.
//
// A lead is a contact that is known only by an e-mail address or a telephone number. It can own devices, and is itself linked to a user
// as a visitor is.

// Sender is who sent a message.
type Sender struct {
	User     string // empty if it is not known
	Visitor  string // empty, or the id of a visitor; with a User the message links the two
	Time     int64  // of the message, ms
	Earliest int64  // as Row.Earliest
	Address  string // the e-mail address or telephone number among its traits, under the option address
}

// alias is a visitor's row in the system base. systembase.go describes the attributes. Times are in ms, and 0 if null.
type alias struct {
	owner, former, mergeTarget string
	linked, seen, pending      int64
	byAddress                  bool // it has an owner, and no login has named one
}

var aliasAttrs = []schema.AttrID{attrOwner, attrFormer, attrMergeTarget, attrLinked, attrSeen, attrPending}

// aliasOf reads the values of aliasAttrs.
func aliasOf(v []node.Scalar) alias {
	a := alias{owner: v[0].S, former: v[1].S, mergeTarget: v[2].S, linked: v[3].I, seen: v[4].I, pending: v[5].I}
	// Decode a link by an address (rule 4), so that owner and linked mean the same as after a login.
	if a.owner != "" && a.linked == 0 {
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

// Identified says which contacts the messages of a batch belong to.
type Identified struct {
	// Contacts has the contact of each message. It is empty for one without an id, and for a visitor's if the source stores none.
	Contacts []string
	// Unsure lists the visitors that may have to be merged once the messages are written. It is the argument of Settle.
	Unsure []string
	// linked are the visitors that have an owner, and whose merges may be unfinished.
	linked []string
	// Reasons says, by the index of a message without a contact, why it is to be parked.
	Reasons map[int]string
	// addresses is nil without the option address.
	addresses *addressLinks
}

// visitorState is a visitor's alias as the messages of one batch change it.
type visitorState struct {
	alias
	firstOwner string // the contact of its first link in this batch
	relinked   bool   // the batch has changed the alias, which must be written
	moved      bool   // an address has moved it away from the contact of another address
	anonymous  bool   // it has a message without a user
}

// Identify finds the contact of each message, and writes the aliases of the batch's links. The caller then writes the messages, and after
// that calls Settle.
func (w *Writer) Identify(ctx context.Context, src *catalog.Source, senders []Sender) (Identified, error) {
	base, systemBase, err := w.schemasOf(src)
	if err != nil {
		return Identified{}, err
	}
	// Read the stored aliases, and who has the batch's addresses. Routing starts from these.
	visitors, states, stateOf := collectVisitors(senders)
	err = w.node.Scalars(ctx, systemBase, visitors, aliasAttrs, func(i int, v []node.Scalar) { states[i].alias = aliasOf(v) })
	if err != nil {
		return Identified{}, err
	}
	var users []*string
	for i := range states {
		if v := &states[i]; v.anonymous && v.owner != "" {
			users = append(users, &v.owner, &v.former)
		}
	}
	if err := w.followUsers(ctx, base, users); err != nil {
		return Identified{}, err
	}
	who := Identified{Contacts: make([]string, len(senders)), Reasons: map[int]string{}}
	if src.Options[OptionAddress] != "" {
		byField, err := w.AddressAttributes(ctx, src.Base)
		if err != nil {
			return Identified{}, err
		}
		who.addresses = &addressLinks{Writer: w, src: src, base: base, systemBase: systemBase, attribute: AddressOption(src, byField), senders: senders}
		if err := who.addresses.readHolders(ctx, visitors, states); err != nil {
			return Identified{}, err
		}
	}
	// Apply the batch's links in memory.
	leadLinks, err := w.route(ctx, src, base, senders, func(i int) *visitorState { return &states[stateOf[i]] }, &who)
	if err != nil {
		return Identified{}, err
	}
	// The aliases are durable before any message is written (rule 1). If the request dies after this, Upkeep finds them pending and merges.
	if err := w.writeAliases(ctx, src, systemBase, visitors, states, &who); err != nil {
		return who, err
	}
	// The rest concerns leads. It runs if any source of the base has the option address, since the login may come by another source.
	if len(w.creatingAttributes(src.Base)) == 0 {
		return who, nil
	}
	// Read after writing, so that of two racing requests at least one sees the other's link (rule 4).
	missed, err := w.rereadAliases(ctx, systemBase, visitors, states)
	if err != nil {
		return who, err
	}
	leadLinks = append(leadLinks, missed...)
	if who.addresses != nil {
		leadLinks = append(leadLinks, who.addresses.leadLinksOfUsers(who.addresses.holdersOf)...)
	}
	for _, id := range who.Contacts {
		// Another request may link and merge the lead before this one has written to it. The write would then create it again.
		if identity.IsLead(id) {
			who.Unsure = append(who.Unsure, id)
		}
	}
	return who, w.linkLeads(ctx, src, leadLinks, &who)
}

// linkLeads links leads to users, as a login links a visitor, and adds them to the merge candidates of who.
func (w *Writer) linkLeads(ctx context.Context, src *catalog.Source, links []Sender, who *Identified) error {
	links = slices.DeleteFunc(links, func(s Sender) bool { return identity.IsLead(s.User) })
	if len(links) == 0 {
		return nil
	}
	// Only messages from devices produce lead links, so this recursion is one level deep.
	leads, err := w.Identify(ctx, src, links)
	who.Unsure = append(who.Unsure, leads.Unsure...)
	who.linked = append(who.linked, leads.linked...)
	return err
}

// route sets the contact of each sender in who, and applies the batch's links to the visitors' states. It writes nothing. If a device that
// belongs to a lead logs in, the lead is that user too: route returns a link for each such lead.
func (w *Writer) route(ctx context.Context, src *catalog.Source, base *schema.Schema, senders []Sender, stateOf func(sender int) *visitorState, who *Identified) (leadLinks []Sender, _ error) {
	erasedLinks, err := w.findErasedLinks(ctx, base, senders, stateOf)
	if err != nil {
		return nil, err
	}
	// First pass: find each visitor's first login, so that its earlier messages in the batch can go straight to that user and need no
	// merge.
	for i, s := range senders {
		if s.Visitor != "" && !erasedLinks[i] {
			v := stateOf(i)
			v.firstOwner = cmp.Or(v.firstOwner, s.User)
		}
	}
	now := w.Now()
	storesVisitors := src.Options[optionAnonymous] != none
	var unowned []int // the senders whose devices had no owner
	// Second pass, in the order of the messages: each link changes where the following messages go.
	for i, s := range senders {
		// A link to an erased user is ignored. The rows still go to that user's id, where the tombstone drops them.
		if s.Visitor == "" || erasedLinks[i] {
			who.Contacts[i] = s.User
			continue
		}
		v := stateOf(i)
		if s.User != "" && identity.IsLead(v.owner) && !identity.IsLead(s.Visitor) {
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
	// Links by an address are known only after the second pass. Send the device's earlier messages where a merge would move them.
	for _, i := range unowned {
		who.Contacts[i] = cmp.Or(stateOf(i).firstOwner, who.Contacts[i])
	}
	return leadLinks, nil
}

// writeAliases stores the aliases that a batch has changed, and records in who which visitors may have to be merged.
func (w *Writer) writeAliases(ctx context.Context, src *catalog.Source, systemBase *schema.Schema, visitors []string, states []visitorState, who *Identified) error {
	var u upsertBuilder
	now := w.Now()
	renewal := seenRefreshInterval(src)
	storesVisitors := src.Options[optionAnonymous] != none
	for i, id := range visitors {
		switch v := &states[i]; {
		case v.relinked:
			u.link(id, v, now)
			who.Unsure = append(who.Unsure, id)
			who.linked = append(who.linked, id)
		case v.pending != 0:
			// An earlier request has linked it, and may not have merged it yet.
			who.linked = append(who.linked, id)
		case v.owner == "" && v.anonymous && storesVisitors:
			// A login may race with this batch, so Settle must read the alias again (rule 2).
			who.Unsure = append(who.Unsure, id)
			// Keep the visitor from expiring. This costs a write, so it is not done for every message.
			if now-v.seen >= renewal {
				u.begin(id)
				u.set(attrSeen, instantValue(now))
				u.set(attrSource, intValue(src.ID))
			}
		}
	}
	return w.applyUpserts(ctx, systemBase, &u, false)
}

// errConcurrentLink is a conflict, so Patiently retries the batch.
var errConcurrentLink = diag.New(diag.Conflict, diag.Span{}, "another request has linked a device at the same moment")

// rereadAliases reads the aliases that a batch has just written, to detect concurrent links. It also returns a link for each lead that
// owned a device until its login and is not merged yet: the login did not see that lead, or failed before it linked it.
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
		// This batch's link by an address has lost, so its messages were routed to the wrong contact. None of them is written yet.
		if states[i].byAddress && (!a.byAddress || a.owner != states[i].owner) {
			return nil, errConcurrentLink
		}
		// The merge of a lead replaces its id in all aliases. So a lead that is still named here is not merged yet.
		if before := cmp.Or(a.former, a.mergeTarget); a.loggedIn() && identity.IsLead(before) && !identity.IsLead(visitors[i]) {
			leadLinks = append(leadLinks, Sender{User: a.owner, Visitor: before, Time: a.linked, Earliest: Untimed})
		}
	}
	return leadLinks, nil
}

// findErasedLinks returns the indexes of the senders whose logins are older than the deletion of their user. Such a link must not be
// stored: its alias would name the user again, and its merge would bring the contact back.
func (w *Writer) findErasedLinks(ctx context.Context, base *schema.Schema, senders []Sender, stateOf func(sender int) *visitorState) (map[int]bool, error) {
	var links []int
	var users []identity.Ref
	for i, s := range senders {
		// A deletion removes the user's aliases, so a user who still owns the device needs no check.
		if s.User != "" && s.Visitor != "" && s.User != stateOf(i).owner {
			links = append(links, i)
			users = append(users, identity.Ref{ID: s.User, Earliest: s.Earliest})
		}
	}
	if len(links) == 0 {
		return nil, nil
	}
	erased, err := identity.Of(w.node, base).WereErased(ctx, users)
	erasedLinks := map[int]bool{}
	for k := range erased {
		if erased[k] {
			erasedLinks[links[k]] = true
		}
	}
	return erasedLinks, err
}

// collectVisitors returns the distinct visitors among the senders, and an empty state for each. stateOf maps the index of a sender that has
// a visitor to the index in both.
func collectVisitors(senders []Sender) (visitors []string, states []visitorState, stateOf []int) {
	first := slices.IndexFunc(senders, func(s Sender) bool { return s.Visitor != "" })
	if first < 0 {
		return nil, nil, nil
	}
	capacity := len(senders) - first
	indexes := make(map[string]int, capacity)
	visitors = make([]string, 0, capacity)
	states = make([]visitorState, 0, capacity)
	stateOf = make([]int, len(senders))
	for i, s := range senders {
		if s.Visitor == "" {
			continue
		}
		k, ok := indexes[s.Visitor]
		if !ok {
			k = len(states)
			indexes[s.Visitor] = k
			visitors = append(visitors, s.Visitor)
			states = append(states, visitorState{})
		}
		stateOf[i] = k
		states[k].anonymous = states[k].anonymous || s.User == ""
	}
	return visitors, states, stateOf
}

// contactOf returns the contact of a message from this visitor (rule 2), or "" if the message is not to be stored. A login also changes the
// state, so it must be called in the order of the messages.
func (v *visitorState) contactOf(s Sender, now int64, storesVisitors bool) string {
	switch {
	case s.User != "":
		v.logIn(s.User, min(s.Time, now))
		return s.User
	case v.former != "" && s.Time < v.linked:
		return v.former
	case v.owner != "":
		return v.owner
	case v.firstOwner != "": // it logs in later in this batch, and a merge would move the message there
		return v.firstOwner
	case storesVisitors:
		return s.Visitor
	}
	return ""
}

// logIn applies a message that has both a user id and this visitor's id.
func (v *visitorState) logIn(user string, at int64) {
	switch {
	case v.loggedIn() && (user == v.owner || at < v.linked):
		// Nothing new, or a late retry of an older login, which must not take the device back.
		return
	case user != v.owner:
		v.former = v.owner
		v.linked = at
	case identity.IsLead(v.former):
		// The login confirms a link by an address. The lead of an earlier address is another person, and rereadAliases must not link it.
		v.former = user
	}
	v.owner = user
	v.linked = max(v.linked, 1) // 0 would mean a link by an address
	v.byAddress = false
	v.relinked = true
}

// linkByAddress gives the device to the contact that has an address, unless it is linked by a login or by a newer address.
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

// link appends the write of a changed alias, and marks it as pending (rule 3).
func (u *upsertBuilder) link(id string, v *visitorState, now int64) {
	u.begin(id)
	target := textValue(cmp.Or(v.mergeTarget, v.firstOwner, v.owner))
	// OpFill writes only a null attribute, so of two racing links the first in the log sets the merge target for good (rule 1).
	u.rows.Put(uint32(attrMergeTarget), textType, change.OpFill, target)
	u.set(attrPending, instantValue(now))
	// A link by an address overwrites neither the owner nor linked, which a concurrent login may have set (rule 4).
	if v.byAddress {
		u.rows.Put(uint32(attrOwner), textType, change.OpFill, target)
		u.set(attrSeen, instantValue(v.linked))
		if v.moved {
			u.set(attrFormer, textValue(v.owner))
		}
		return
	}
	u.set(attrOwner, textValue(v.owner))
	u.set(attrLinked, instantValue(v.linked))
	if v.former != "" {
		u.set(attrFormer, textValue(v.former))
	}
}

// Settle merges those of the candidate visitors that are linked by now. It must be called after their messages are written (rule 2). An
// error loses nothing: the messages are durable, and Upkeep retries the merges.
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

// maxConcurrentMerges bounds the merges that one caller runs in parallel. A merge takes seven log entries, one after another.
const maxConcurrentMerges = 16

// mergeLinked merges the visitors that have a merge target. failed is nil, or has the error of each visitor's merge by its index.
func (w *Writer) mergeLinked(ctx context.Context, base, systemBase *schema.Schema, visitors []string) (failed []error, err error) {
	targets := make([]string, len(visitors))
	var users []*string
	loggedIn := map[string]int64{}
	err = w.node.Scalars(ctx, systemBase, visitors, []schema.AttrID{attrMergeTarget, attrLinked}, func(i int, v []node.Scalar) {
		if v[0].S != "" {
			targets[i] = v[0].S
			users = append(users, &targets[i])
			loggedIn[targets[i]] = max(loggedIn[targets[i]], cmp.Or(v[1].I, Untimed))
		}
	})
	if err != nil || users == nil {
		return nil, err
	}
	ctx = identity.Of(w.node, base).Resolving(ctx, identity.NewestWins)
	if err := cmp.Or(w.eraseLateLinks(ctx, base, loggedIn), w.followUsers(ctx, base, users)); err != nil {
		return nil, err
	}
	exist, err := w.node.Known(ctx, base, visitors)
	if err != nil {
		return nil, err
	}
	// A visitor's refusal outlasts the visitor, which may have expired or been lost in a restore.
	for i, id := range visitors {
		if exist[i] || targets[i] == "" {
			continue
		}
		if err := consent.Of(w.node, base).EndMerge(ctx, id, targets[i]); err != nil {
			return nil, err
		}
	}
	failed = make([]error, len(visitors))
	// Leads come last, because visitors may be merged into them. Such a merge may create the lead, so a lead is merged even if it did not
	// exist above. A visitor that no longer exists is merged only if an interrupted merge has to be completed.
	for _, leads := range []bool{false, true} {
		w.mergeConcurrently(ctx, base, visitors, targets, failed, func(i int) bool {
			id := visitors[i]
			return identity.IsLead(id) == leads && targets[i] != "" && (leads || exist[i] || w.cfg.Merging(base, id))
		})
	}
	return failed, nil
}

// mergeConcurrently merges each visitor for which due is true into its target, and stores the error in failed.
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
			if failed[i] != nil {
				// Until the merge is retried, the visitor must not be mailed after an opt-out of its user.
				failed[i] = cmp.Or(consent.Of(w.node, base).Link(ctx, id, targets[i]), failed[i])
			}
		})
	}
	wg.Wait()
}
