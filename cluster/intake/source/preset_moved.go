package source

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/engine/scalar"
)

// A member of an audience can change their address at a mail provider, while their contact keeps the old one. A move begins a stay at
// the new address, and the audience's next move from there ends it. A choice during a stay also counts for the contacts that the member
// has left behind on the way there.
//
// The record of identities lists each move under both addresses, and stays are derived from those lists. Moves and choices are stored
// before they look for each other, so they meet in any order, and also if they arrive together.

// move is stored as JSON. It has only hashes, since it outlasts an erasure.
type move struct {
	From     int64  `json:"f"` // the Key of a scalar.Address
	To       int64  `json:"t"`
	Audience uint64 `json:"a"`
	Time     int64  `json:"v"`
}

func earliestMoveFirst(a, b move) int {
	return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To), cmp.Compare(a.Audience, b.Audience))
}

// moveList has the moves to and from one address, the earliest first.
type moveList []move

// maxMoves bounds a list, and a walk from one list to the next.
const maxMoves = 64

func movesIn(entry identity.Entry) (moves moveList) {
	_ = json.Unmarshal([]byte(entry.Note), &moves) // most addresses have no note
	return moves
}

func (l moveList) with(m move) moveList {
	if i, isListed := slices.BinarySearchFunc(l, m, earliestMoveFirst); !isListed {
		l = slices.Insert(l, i, m)
	}
	return l[max(0, len(l)-maxMoves):]
}

func (l moveList) stayAfter(arrival move) consent.Stay {
	stay := consent.Stay{Address: arrival.To, Since: arrival.Time, Until: math.MaxInt64}
	for _, m := range l {
		if m.From == arrival.To && m.Audience == arrival.Audience && m.Time >= arrival.Time {
			stay.Until = min(stay.Until, m.Time)
		}
	}
	return stay
}

// leadsTo says whether a move starts from the stay after another.
func (l moveList) leadsTo(arrival, departure move) bool {
	return arrival.To == departure.From && l.stayAfter(arrival).Includes(departure.Time)
}

func keyOfAddress(address string) int64 { return scalar.AddressOf([]byte(address)).Key }

func (w *presetWrite) movesKey(address int64) identity.Key {
	return identity.Record(w.src.Options[optionPreset]+" moves", strconv.FormatInt(address, 16))
}

// moverKey is owned by the contact that had the former address when the move was reported.
func (w *presetWrite) moverKey(m move) identity.Key {
	return identity.Record(w.src.Options[optionPreset]+" mover", fmt.Sprintf("%x/%x", m.From, m.Time))
}

func (w *presetWrite) entryOf(ctx context.Context, key identity.Key) (identity.Entry, error) {
	entries, err := w.registry.Entries(ctx, []identity.Key{key})
	if err != nil {
		return identity.Entry{}, err
	}
	return entries[0], nil
}

func (w *presetWrite) movesAt(ctx context.Context, address int64) (moveList, error) {
	entry, err := w.entryOf(ctx, w.movesKey(address))
	return movesIn(entry), err
}

// followMoves ends the messages that report a move.
func (w *presetWrite) followMoves(ctx context.Context) error {
	for _, msg := range w.messages { // such a provider posts one at a time
		if !w.ReportsMoves || msg.FormerEmail == "" {
			continue
		}
		msg.drop(&w.counts.Skipped)
		m := move{From: keyOfAddress(msg.FormerEmail), To: keyOfAddress(msg.Email), Audience: xxh3.HashString(msg.Audience), Time: msg.Version}
		if m.From == m.To {
			continue
		}
		if err := w.noteMover(ctx, m, msg.FormerEmail); err != nil {
			return err
		}
		if err := w.listMove(ctx, m); err != nil {
			return err
		}
		if err := w.carryStoredChoices(ctx, m); err != nil {
			return err
		}
	}
	return nil
}

func (w *presetWrite) noteMover(ctx context.Context, m move, formerAddress string) error {
	former := &providerMessage{}
	former.Message = &preset.Message{Person: preset.Person{Email: formerAddress}}
	holders, err := w.holdersOfAddresses(ctx, []*providerMessage{former})
	holder := cmp.Or(slices.Concat(holders...)...)
	if err != nil || holder == "" {
		return err
	}
	_, err = w.registry.Update(ctx, []identity.Key{w.moverKey(m)}, func(_ int, stored identity.Entry) identity.Entry {
		return identity.Entry{Owner: cmp.Or(stored.Owner, holder)}
	})
	return err
}

func (w *presetWrite) listMove(ctx context.Context, m move) error {
	keys := []identity.Key{w.movesKey(m.From), w.movesKey(m.To)}
	_, err := w.registry.Update(ctx, keys, func(i int, stored identity.Entry) identity.Entry {
		note, _ := json.Marshal(movesIn(stored).with(m)) // cannot fail for these types
		// A list may be about several contacts, or none as yet, so its owner is an id that no contact has.
		return identity.Entry{Owner: keys[i].Tombstone(), Note: string(note)}
	})
	return err
}

// leftBehind returns the contacts of a move and of those that have led to it, the nearest first.
func (w *presetWrite) leftBehind(ctx context.Context, last move) (contacts []string, _ error) {
	way := []move{last}
	owners := map[move]string{}
	undoes := map[move]move{}
	for i := 0; i < min(len(way), maxMoves); i++ {
		m := way[i]
		mover, err := w.entryOf(ctx, w.moverKey(m))
		if err != nil {
			return nil, err
		}
		owners[m] = mover.Owner
		moves, err := w.movesAt(ctx, m.From)
		if err != nil {
			return nil, err
		}
		for _, earlier := range moves {
			if !moves.leadsTo(earlier, m) || slices.Contains(way, earlier) {
				continue
			}
			way = append(way, earlier)
			if earlier.From == m.To {
				undoes[m] = earlier
			}
		}
	}
	for _, m := range way {
		// Whoever returns to their contact's address takes nobody along from the other one, which may have been a mistake.
		isReturn := owners[undoes[m]] != ""
		if owners[m] != "" && !isReturn && !slices.Contains(contacts, owners[m]) {
			contacts = append(contacts, owners[m])
		}
	}
	return contacts, nil
}

// carryStoredChoices follows the choices and the further moves that have overtaken a move.
func (w *presetWrite) carryStoredChoices(ctx context.Context, first move) error {
	way := []move{first}
	for i := 0; i < min(len(way), maxMoves); i++ {
		m := way[i]
		moves, err := w.movesAt(ctx, m.To)
		if err != nil {
			return err
		}
		stay := moves.stayAfter(m)
		if stay.Contacts, err = w.leftBehind(ctx, m); err != nil {
			return err
		}
		if err := consent.Of(w.node, w.sch).FollowMove(ctx, w.src, stay); err != nil {
			return err
		}
		for _, later := range moves {
			if moves.leadsTo(m, later) && !slices.Contains(way, later) {
				way = append(way, later)
			}
		}
	}
	return nil
}

// staysAt returns those at an address, the latest first.
func (w *presetWrite) staysAt(ctx context.Context, address string) (stays []consent.Stay, _ error) {
	if !w.ReportsMoves {
		return nil, nil
	}
	key := keyOfAddress(address)
	moves, err := w.movesAt(ctx, key)
	if err != nil {
		return nil, err
	}
	for _, m := range slices.Backward(moves) {
		if m.To != key {
			continue
		}
		stay := moves.stayAfter(m)
		if stay.Contacts, err = w.leftBehind(ctx, m); err != nil {
			return nil, err
		}
		stays = append(stays, stay)
	}
	return stays, nil
}

// lookUpMovers finds the contacts of the messages whose address no contact has.
func (w *presetWrite) lookUpMovers(ctx context.Context) error {
	for _, msg := range w.messages {
		if msg.Owner != "" || msg.lookup.several {
			continue
		}
		stays, err := w.staysAt(ctx, msg.Email)
		if err != nil {
			return err
		}
		for _, stay := range stays {
			if msg.Owner == "" && stay.Includes(min(msg.earliest(), w.block.Clock)) {
				msg.Owner = cmp.Or(stay.Contacts...)
			}
		}
	}
	return nil
}

// carryNewChoices comes after the choices are stored.
func (w *presetWrite) carryNewChoices(ctx context.Context) error {
	var copies []consent.Report
	for _, msg := range w.choosing {
		stays, err := w.staysAt(ctx, msg.Email)
		if err != nil {
			return err
		}
		for _, stay := range stays {
			for i := range msg.recorded {
				copies = append(copies, stay.Copies(msg.recorded[i].Choice, msg.recorded[i].Channels)...)
			}
		}
	}
	_, err := consent.Of(w.node, w.sch).Store(ctx, copies)
	return err
}
