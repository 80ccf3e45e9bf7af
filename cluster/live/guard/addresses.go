package guard

import (
	"encoding/binary"
	"maps"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/storage/section"
)

// Contacts who share an address lie in different shards, so only a campaign's sender can judge them (cluster/live/trigger). The ledger
// stores its claims in the command that offers their mails, and counts the mails of the others towards the cap.

// Claim says that a mail has an address for itself. It is a hash of the address, keyed by the random id of its set, and then the
// first bytes of the mail's key.
type Claim [ClaimBytes]byte

// ClaimBytes is the size of a Claim.
const ClaimBytes = 12

// AddressKey returns the hash by which a campaign tells recipients apart, or 0 for a blank address. Refusals go by the same.
func AddressKey(address string) int64 { return scalar.AddressOf(text.Bytes(address)).Key }

// ClaimOf returns the claim of a mail to an address, which is an AddressKey.
func ClaimOf(set uint64, address int64, mail Key) (c Claim) {
	binary.LittleEndian.PutUint64(c[:], uint64(address))
	binary.LittleEndian.PutUint64(c[:], xxh3.HashSeed(c[:8], set))
	copy(c[8:], mail[:])
	return c
}

// Address returns the keyed hash.
func (c Claim) Address() uint64 { return binary.LittleEndian.Uint64(c[:]) }

// Addresses is the part of a Step about the addresses of a campaign.
type Addresses struct {
	Set               uint64
	Claimed, Released []Claim
	Shared            []SharedMails
}

// SharedMails is how many mails the other contacts of a recipient's address have had within the period of the channel's cap.
type SharedMails struct {
	Key   Key
	Count int
}

func (a *Addresses) isEmpty() bool { return len(a.Claimed)+len(a.Released)+len(a.Shared) == 0 }

func (a *Addresses) encode(e *section.Encoder) {
	e.Fixed64(a.Set)
	encodeClaims(e, a.Claimed)
	encodeClaims(e, a.Released)
	encodeList(e, a.Shared, func(s SharedMails) {
		e.B = append(e.B, s.Key[:]...)
		e.Uint(uint64(min(s.Count, maxCap)))
	})
}

func decodeAddresses(d *section.Decoder) Addresses {
	return Addresses{d.Fixed64(), decodeClaims(d), decodeClaims(d), decodeList(d, func() SharedMails { return SharedMails{decodeKey(d), d.Count(maxCap)} })}
}

func encodeClaims(e *section.Encoder, claims []Claim) {
	encodeList(e, claims, func(c Claim) { e.B = append(e.B, c[:]...) })
}

func decodeClaims(d *section.Decoder) []Claim {
	return decodeList(d, func() (c Claim) {
		copy(c[:], d.Raw(len(c)))
		return c
	})
}

// claimSets has the claims of each set, the oldest first.
type claimSets map[uint64][]Claim

func (s *claimSets) add(set uint64, claims []Claim) {
	if len(claims) == 0 {
		return
	}
	if *s == nil {
		*s = claimSets{}
	}
	(*s)[set] = append((*s)[set], claims...)
}

func (s *claimSets) apply(a *Addresses) {
	s.add(a.Set, a.Claimed)
	for _, released := range a.Released {
		for i, c := range slices.Backward((*s)[a.Set]) { // it is among the last
			if c == released {
				(*s)[a.Set] = slices.Delete((*s)[a.Set], i, i+1)
				break
			}
		}
	}
	if len((*s)[a.Set]) == 0 {
		delete(*s, a.Set)
	}
}

func (s *claimSets) absorb(other claimSets) {
	for set, claims := range other {
		s.add(set, claims)
	}
}

// encode writes nothing if there are no sets, as in the images of the data formats that had none.
func (s *claimSets) encode(e *section.Encoder) {
	for _, set := range slices.Sorted(maps.Keys(*s)) {
		e.Fixed64(set)
		encodeClaims(e, (*s)[set])
	}
}

func (s *claimSets) decode(d *section.Decoder) {
	for d.Err() == nil && d.Left() > 0 {
		s.add(d.Fixed64(), decodeClaims(d))
	}
}

// Claims returns the bytes of up to limit claims of a set, after the first skip.
func (l *Ledger) Claims(set uint64, skip, limit int) (page []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	claims := l.claims[set]
	for i := skip; i < min(len(claims), skip+limit); i++ {
		page = append(page, claims[i][:]...)
	}
	return page
}

// RecentMails is what one contact has had on a channel since an instant. It travels between nodes.
type RecentMails struct {
	Count int
	Open  bool // the receiver may yet refuse one
}

// RecentMails returns those of the contact in a row, within a period.
func (l *Ledger) RecentMails(row uint32, channel string, period, now int64) (recent RecentMails) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if m := l.channels[channel]; m != nil {
		recent.Count = len(slices.DeleteFunc(m.byRow.values(row), func(mail uint64) bool { return instantOf(mail) <= now-period }))
	}
	for _, q := range l.queues {
		if slices.ContainsFunc(q.attempted[row], func(it *item) bool { return q.channelOf(it) == channel && it.open(now) }) {
			recent.Open = true
		}
	}
	return recent
}

// UnrecordedMails is RecentMails for a cap that counts an event type. It returns the attempts that may yet become such events.
func (l *Ledger) UnrecordedMails(row uint32, event, channel string, period, now int64) (recent RecentMails) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, it := range l.unrecorded(row, event, channel) {
		if it.attempt.at > now-period {
			recent.Count++
			recent.Open = recent.Open || it.open(now)
		}
	}
	return recent
}

// decideBySharedCap applies the channel's cap to an item whose address has had mails through other contacts.
// The trigger of a campaign has no cap of its own, so Rules.Cap is the channel's.
func (c applier) decideBySharedCap(q *queue, it *item, others int) (why Reason, until int64) {
	left := c.capOf(q.Rules.Cap, it.Row) - others
	if left <= 0 {
		return Cap, 0
	}
	limit := q.capsAt(it.Step)[0]
	limit.Quota = Quota{Count: left, Per: limit.Per}
	return c.decideByCap(it.Row, limit)
}
