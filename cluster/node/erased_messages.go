package node

import (
	"context"
	"slices"

	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A source may deliver an old message of a contact that was erased. The shard drops it by the contact's tombstone, but by then the
// log has it, and the erased data is on disk again. So the coordinator of a write filters such messages out before it proposes them.
// The shard still checks too, since an erasure may come in between.

// Message is what a tombstone is compared with.
type Message struct {
	Contact   string
	Earliest  int64  // as change.Messages.Earliest
	ID        uint64 // of its row; 0 is none
	Position  int64  // as change.Messages.Positions; 0 is none
	MayRepeat bool   // as change.Messages.MayRepeat
}

// messageAt returns the message of a row of a part that canBeErased.
func messageAt(part change.Part, row int) Message {
	contact, earliest, id := change.MessageAt(part, row)
	return Message{string(contact), earliest, id, change.PositionAt(part, row), change.MessagesOf(part).MayRepeat}
}

// ErasedMessages is a set of messages that their shards would drop.
type ErasedMessages map[Message]bool

var erasedInspection = inspection[[]Message, []int]{"erased messages", readErased}

// readErased returns the indexes of the messages that are erased.
func readErased(_ context.Context, in inspected, messages []Message) (erased []int, _ error) {
	err := in.eachID(contactsOfMessages(messages), func(i int, view *storage.View) {
		if m := messages[i]; view.ErasedMessage([]byte(m.Contact), m.Earliest, m.ID, m.Position, m.MayRepeat) {
			erased = append(erased, i)
		}
	})
	return erased, err
}

func contactsOfMessages(messages []Message) []string {
	ids := make([]string, len(messages))
	for i, m := range messages {
		ids[i] = m.Contact
	}
	return ids
}

// Erased returns which of some messages their shards would drop.
func (n *Node) Erased(ctx context.Context, sch *schema.Schema, messages []Message) (ErasedMessages, error) {
	erased := ErasedMessages{}
	if len(messages) == 0 {
		return erased, nil
	}
	fragments, err := erasedInspection.read(ctx, n, groupsOfContacts(contactsOfMessages(messages), sch), sch, messages)
	for _, i := range slices.Concat(fragments...) {
		erased[messages[i]] = true
	}
	return erased, err
}

// erasedAmong finds the erased messages in the changes for some groups. It reads this node's own replicas without a read index,
// since an erasure is acknowledged only when all replicas have applied it. The other groups take one call for each node.
func (n *Node) erasedAmong(ctx context.Context, groups []groupID, sch *schema.Schema, changes []*change.Change) (ErasedMessages, error) {
	var here, elsewhere []Message
	for i, ch := range changes {
		if ch == nil || !slices.ContainsFunc(ch.Parts, canBeErased) {
			continue
		}
		found, read := n.erasedHere(groups[i], sch, ch)
		here = append(here, found...)
		if !read {
			eachMessage(ch, func(part change.Part, row int) {
				elsewhere = append(elsewhere, messageAt(part, row))
			})
		}
	}
	if here == nil && elsewhere == nil {
		return nil, nil
	}
	erased, err := n.Erased(ctx, sch, elsewhere)
	for _, m := range here {
		erased[m] = true
	}
	return erased, err
}

// erasedHere returns the erased messages of a change by this node's replica of a group, if it has one that can tell.
func (n *Node) erasedHere(group groupID, sch *schema.Schema, ch *change.Change) (erased []Message, read bool) {
	g := n.local(group)
	// A learner or a withdrawn replica may lack the tombstones.
	if g == nil || n.network != nil && !isHealthyVoter(g.Group) {
		return nil, false
	}
	shard := g.sm.Shard(sch.Base)
	if shard == nil {
		return nil, true
	}
	err := shard.Read(func(view *storage.View) error {
		if !view.HasWatermarks() {
			return nil
		}
		eachMessage(ch, func(part change.Part, row int) {
			if view.ErasedRow(part, row) {
				erased = append(erased, messageAt(part, row))
			}
		})
		return nil
	})
	return erased, err == nil
}

func canBeErased(part change.Part) bool {
	messages := change.MessagesOf(part)
	return messages != nil && messages.Earliest != nil
}

func eachMessage(ch *change.Change, visit func(part change.Part, row int)) {
	for _, part := range ch.Parts {
		if canBeErased(part) {
			for row := range change.PartRowCount(part) {
				visit(part, row)
			}
		}
	}
}

// takeFrom returns a change without the rows of these messages, and counts them in done. The change is one that was cut into
// commands already, so that a repetition of its batch is cut alike.
func (e ErasedMessages) takeFrom(ch *change.Change, done *Written) *change.Change {
	if len(e) == 0 {
		return ch
	}
	kept := &change.Change{}
	for _, part := range ch.Parts {
		rest := part
		if canBeErased(part) {
			rest = change.Filter(part, func(row int) bool { return !e[messageAt(part, row)] })
		}
		done.Erased += uint64(change.PartRowCount(part) - change.PartRowCount(rest))
		if rest != nil {
			kept.Parts = append(kept.Parts, rest)
		}
	}
	return kept
}

var recentIDsInspection = inspection[string, []uint64]{"recent ids", readRecentIDs}

func readRecentIDs(_ context.Context, in inspected, contact string) (ids []uint64, _ error) {
	err := in.eachID([]string{contact}, func(_ int, view *storage.View) { ids = view.RecentIDs([]byte(contact)) })
	return ids, err
}

// RecentIDs returns the ids of the messages and events by which the erasure of a contact would know their repetitions.
func (n *Node) RecentIDs(ctx context.Context, sch *schema.Schema, contact string) ([]uint64, error) {
	return recentIDsInspection.readContact(ctx, n, contact, sch, contact)
}
