package schema

import (
	"slices"
	"strings"
)

// A channel declares who may be reached: CREATE CHANNEL name ADDRESS attribute CONSENT (condition). It is a definition, as segments and
// named values are, with the consent as its Text. So what it reads cannot be dropped, masks cover it, and live segments follow it. Its
// receiver has secrets, and is in the catalog only.
//
// The refusals that stand on it are cached in a table that no statement can name. A row has those of one address or one person, under a
// hash. So it needs no contact, and outlasts an erasure without keeping the address. cluster/catalog/reach has the rules.

// Limits of channels.
const (
	MaxChannels    = 100         // of a base
	MaxRefusalRows = 100_000_000 // of a channel
)

// The columns of a table of refusals.
const (
	RefusedColumn = iota // false once the address has subscribed again
	RefusalReasonColumn
	RefusalTimeColumn
)

// The computed columns of a table of refusals, which are read with the key plan.NamedRecipient.
const (
	RecipientRefusedColumn      = -2 // BOOL: a refusal stands against the person or the address
	RecipientUnsubscribedColumn = -3 // TIMESTAMP: of the latest unsubscribe or complaint that stands
	ContactRefusedColumn        = -4 // BOOL: RecipientRefusedColumn for a channel with ContactScope
)

// The values of the option consent_scope, which says whom a false consent blocks.
const (
	AddressScope = "address" // all contacts at its address
	ContactScope = "contact" // its own contact alone
)

// NobodyConsents is the Text of a closed channel.
const NobodyConsents = "FALSE"

// ConsentScope returns that of a channel.
func (s *Segment) ConsentScope() string {
	if s.ConsentOfContact {
		return ContactScope
	}
	return AddressScope
}

// IsRefusedColumn says whether a computed column tells if a refusal stands.
func IsRefusedColumn(column int) bool {
	return column == RecipientRefusedColumn || column == ContactRefusedColumn
}

// NewRefusals returns the table for the refusals of a channel.
func NewRefusals(id TableID, channel string, created int64) Table {
	return Table{ID: id, Name: channel, Key: "address", Refusals: true, Created: created, Columns: []Column{
		RefusedColumn:       {Name: "refused", Type: Type{Kind: KindBool}},
		RefusalReasonColumn: {Name: "reason", Type: Type{Kind: KindText}},
		RefusalTimeColumn:   {Name: "since", Type: Type{Kind: KindTimestamp}},
	}}
}

// IsChannel says whether a definition is among Schema.Channels.
func (s *Segment) IsChannel() bool { return s.Address != "" }

// Channel returns the declared channel with that name, in any capitals. The pointer is into the schema and is read only.
func (s *Schema) Channel(name string) (*Segment, bool) {
	name = strings.ToLower(name)
	for i := range s.Channels {
		if s.Channels[i].Name == name {
			return &s.Channels[i], true
		}
	}
	return nil, false
}

// Refusals returns the id of the table with a channel's refusals, or 0. The table stays when the channel is dropped.
func (s *Schema) Refusals(channel string) TableID {
	for i := range s.Tables {
		if t := &s.Tables[i]; t.Refusals && t.Name == channel {
			return t.ID
		}
	}
	return 0
}

// ReadBy returns some definitions, and all that they read directly or through others.
func (s *Schema) ReadBy(definitions []Segment) (all []*Segment) {
	for i := range definitions {
		all = append(all, &definitions[i])
	}
	for i := 0; i < len(all); i++ {
		for _, id := range all[i].Uses {
			used, exists := s.Definition(id)
			if exists && !slices.ContainsFunc(all, func(known *Segment) bool { return known.ID == id }) {
				all = append(all, used)
			}
		}
	}
	return all
}
