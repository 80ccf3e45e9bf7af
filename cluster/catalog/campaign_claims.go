package catalog

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// The ledgers of the guards keep a set of claims for each channel of a campaign: the addresses that it has mailed.

// For so long after a campaign's end, in ms, the ledgers keep the claims of a test, and the contacts who were held back.
const (
	keepClaimsOfTest = 30 * calendar.Day
	keepHeldBack     = 7 * calendar.Day
)

// NewClaims makes the id of a campaign's first set of a random number. No trigger has such an id.
func NewClaims(random uint64) uint64 { return (random | 1<<63) &^ 1 }

// ClaimsOn returns the id of the campaign's set on a channel, or 0.
func (c *Campaign) ClaimsOn(channel string) uint64 {
	i := slices.Index(c.Channels, channel)
	if i < 0 || c.Claims == 0 {
		return 0
	}
	return c.Claims + uint64(i)
}

// UnansweredOn returns the id under which the ledgers keep the campaign's unanswered mails on a channel, or 0.
func (c *Campaign) UnansweredOn(channel string) uint64 {
	if claims := c.ClaimsOn(channel); claims != 0 {
		return claims ^ 1<<62
	}
	return 0
}

// AwaitsRest says whether the campaign is a test whose claims are kept at an instant.
func (c *Campaign) AwaitsRest(now int64) bool {
	return c.IsTest && (!c.Ended() || now < c.EndedAt+keepClaimsOfTest)
}

// Rivals returns the campaigns whose addresses one must not mail: the tests of which it is the rest, and its own rests.
func (c *Catalog) Rivals(of *Campaign) (rivals []*Campaign) {
	if !of.IsTest && of.RestOf == nil {
		return nil
	}
	for _, other := range c.Campaigns(of.Base) {
		if slices.Contains(of.RestOf, other.Name) || slices.Contains(other.RestOf, of.Name) {
			rivals = append(rivals, other)
		}
	}
	return rivals
}

// KeptInLedgers returns the ids of the triggers and the sets of claims that the ledgers of a base must have at an instant.
func (c *Catalog) KeptInLedgers(base schema.BaseID, now int64) map[uint64]bool {
	kept := map[uint64]bool{}
	sending := map[string]bool{}
	for _, t := range c.Triggers(base) {
		kept[t.ID] = true
		if t.Campaign != nil {
			sending[t.Campaign.Name] = true
		}
	}
	var claiming []*Campaign
	for _, one := range c.Campaigns(base) {
		if sending[one.Name] {
			claiming = append(claiming, c.Rivals(one)...)
		}
		if sending[one.Name] || one.AwaitsRest(now) {
			claiming = append(claiming, one)
		}
		for id := range maps.Values(one.Ledgers) {
			kept[id] = kept[id] || now < one.EndedAt+keepHeldBack
		}
	}
	for _, one := range claiming {
		for _, channel := range one.Channels {
			kept[one.ClaimsOn(channel)] = true
			kept[one.UnansweredOn(channel)] = sending[one.Name]
		}
	}
	return kept
}
