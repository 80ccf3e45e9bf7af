package consent

import (
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
)

// Which channels a choice is for.

// naming is all that may name the channels of a choice. Each text may be empty, or the name of nothing.
type naming struct {
	channel           string // a property of its event
	campaign, trigger string // of the mail that it answers
	ofSource          string // the option channel of its source
}

// channelsOf returns the channels of a choice. If nothing names one it returns nil, which stands for all, including later ones.
func (r Record) channelsOf(n naming) []string {
	ofMail := r.channelsOfMail(n.campaign)
	// A trigger that follows a campaign up repeats its name, and may send on another channel.
	isOther := func(channel string) bool { return !slices.Contains(ofMail, channel) }
	if ofTrigger := r.channelsOfMail(n.trigger); slices.ContainsFunc(ofTrigger, isOther) {
		ofMail = ofTrigger
	}
	named, isDeclared := r.base.Channel(n.channel)
	switch {
	case isDeclared && slices.Contains(ofMail, named.Name):
		return []string{named.Name}
	case isDeclared:
		return append(slices.Clip(ofMail), named.Name)
	case ofMail == nil && n.ofSource != "":
		return []string{n.ofSource}
	}
	return ofMail
}

// channelsOfMail returns the declared channels of a campaign or a trigger, or nil if there is none of that name.
func (r Record) channelsOfMail(name string) []string {
	if name == "" {
		return nil
	}
	if campaign, _ := r.node.Catalog().Campaign(r.base.Base, name); campaign != nil {
		return campaign.Channels
	}
	if t := r.node.Catalog().Trigger(r.base.Base, name); t != nil && t.OnDeclaredChannel() {
		return t.DeclaredChannels()
	}
	return nil
}

// namingOfProvider takes the campaign of a preset.Choice.
func namingOfProvider(src *catalog.Source, c tables.Choice, campaign string) naming {
	switch {
	case c.Medium != scalar.Email: // the option names the channel of the provider's mails
		return naming{}
	case c.Kind == tables.OptIn && c.Topic != "": // it lifts only the leaving of its topic, wherever that went
		return naming{}
	}
	return naming{campaign: campaign, ofSource: src.Options["channel"]}
}
