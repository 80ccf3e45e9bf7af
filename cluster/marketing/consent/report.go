package consent

import (
	"context"
	"slices"
	"strconv"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
)

// Report is a choice as a statement, a provider or an event tells it.
type Report struct {
	// Choice needs no Person and no Address. Its Medium counts if it has an Origin.
	tables.Choice
	// IsLatest says that it has no time, and overrules what is stored.
	IsLatest bool
	// IsStatement says that it is no retry of a message or an event.
	IsStatement bool
	Channels    []string // nil for all, including later ones

	// At is its address. If that is blank, it is the one that Contact has on each channel.
	At scalar.Address
	// Contact is who has made it. If that is not known, it stays with all who have the address.
	Contact string
	// Others are further contacts with whom it stays.
	Others []string

	IsOfErased bool // it had a Contact, who is erased. Store sets it

	// These are for upgrade_report.go.
	isOfWholeContact   bool  // a statement has named Contact, and no address
	isForFormerAddress bool  // Contact has another one than At on the channel at hand
	arrived            int64 // ms; the same for all channels
}

// Outcome counts the addresses of some reports. Each counts once, whatever the number of its channels. For a statement
// about contacts on all channels, it counts the contacts.
type Outcome struct {
	Overruled int            // a later choice says the opposite
	Unmatched int            // no contact has them
	Lifted    map[string]int // by the kind of the refusal that a SUBSCRIBE has ended
}

// ReportsAtOnce bounds the ids of one read, and the rows of one edit. A report takes about 2 KiB while it is stored.
const ReportsAtOnce = 1 << 14

func contactsOf(reports []Report) (ids []string) {
	for i := range reports {
		if id := reports[i].Contact; id != "" {
			ids = append(ids, id)
		}
	}
	return ids
}

// resolve gives reports the current ids of their contacts, and takes those of erased ones out.
func (r Record) resolve(ctx context.Context, reports []Report) error {
	ctx = linearizable(ctx)
	ids := contactsOf(reports)
	if len(ids) == 0 {
		return nil
	}
	current, err := identity.Of(r.node, r.schema()).Current(ctx, ids)
	if err != nil {
		return err
	}
	deletions, err := r.node.Deletions(ctx, r.schema(), current)
	for i := range reports {
		report := &reports[i]
		if report.Contact == "" {
			continue
		}
		report.Contact = current[0]
		current = current[1:]
		if d := deletions[report.Contact]; d.Lasting && !d.Returned {
			report.Contact = ""
			report.IsOfErased = true
		}
		report.isOfWholeContact = report.IsStatement && report.Channels == nil && report.Contact != "" && report.At.Key == 0
	}
	return err
}

func (r *Report) isFor(table string) bool {
	return r.Channels == nil || slices.Contains(r.Channels, table)
}

// isForHolders says whether a report is about all contacts that have its address. An erased person's choice stays with the address
// alone, as it would if it had arrived before the erasure.
func (r *Report) isForHolders() bool {
	return r.Contact == "" && !r.IsOfErased || r.Kind == tables.Subscribe
}

// isStoredAs says whether a stored choice is that of a dated report. asLatestInSecond may have moved that of a provider.
func (r *Report) isStoredAs(c tables.Choice) bool {
	isSameTime := c.Time == r.Time || r.Origin != "" && c.Time-c.Time%calendar.Second == r.Time
	return isSameTime && c.Kind == r.Kind && c.Origin == shortened(r.Origin) && c.Topic == shortened(r.Topic)
}

// shortened replaces a text that is too long for a choice by its hash.
func shortened(text string) string {
	if len(text) <= tables.MaxChoiceText {
		return text
	}
	return strconv.FormatUint(xxh3.HashString(text), 36)
}

// presetOf returns nil for a source without one.
func presetOf(src *catalog.Source) *preset.Preset { return preset.Named(src.Options["preset"]) }

// FromProvider returns the report of a choice that a source with a preset has got, as yet without a contact.
func (r Record) FromProvider(src *catalog.Source, c preset.Choice) Report {
	report := Report{At: scalar.AddressOf([]byte(c.Address))}
	report.Choice = tables.Choice{Kind: tables.KindOfRefusal(c.Reason), Reason: c.Reason, Origin: src.Name, Topic: c.Topic, Time: c.Time, Medium: scalar.Email}
	switch c.Reason {
	case preset.Subscribed:
		report.Kind = tables.OptIn
		if presetOf(src).HasAudiences {
			report.Kind = tables.SignUp
		}
	case preset.Unblocked:
		report.Kind = tables.Unblock
	}
	if c.IsPhone {
		report.Medium = scalar.Phone
	}
	report.Channels = r.channelsOf(namingOfProvider(src, report.Choice, c.Campaign))
	return report
}
