package guardrules

import (
	"cmp"
	"slices"
)

// ChannelOfStep returns the channel that a step names itself, or "". The first step is 0.
func (r *Rules) ChannelOfStep(step uint8) string {
	if step == 0 || int(step) > len(r.StepChannels) {
		return ""
	}
	return r.StepChannels[step-1]
}

// ChannelsOfSteps returns the channels that later steps name, each once and sorted.
func (r Rules) ChannelsOfSteps() []string {
	names := slices.Compact(slices.Sorted(slices.Values(r.StepChannels)))
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

// MixesChannels says whether a later step is on another channel than the first.
func (r *Rules) MixesChannels() bool {
	return slices.ContainsFunc(r.StepChannels, func(name string) bool { return name != "" && name != r.Channel })
}

// CapChannelProperty is the TEXT property in which a recorded mail has the result of CapChannelAt.
const CapChannelProperty = "cap_channel"

// CapChannelAt returns the only channel whose cap may count the recorded mail of a step, or "" if the cap of any channel may.
// All steps are recorded as one event type, so a text message would otherwise use up a cap of mails that counts this type.
func (r *Rules) CapChannelAt(step uint8) string {
	if channel := r.AtStep(step).Channel; slices.Contains(r.CountedApart, channel) {
		return channel
	}
	return ""
}

// CountsTowards says whether a cap of events counts a mail with a result of CapChannelAt. owner is the channel that declares the cap, or
// "" for the cap of a trigger, which counts every event.
func CountsTowards(capChannel, owner string) bool {
	return capChannel == "" || owner == "" || capChannel == owner
}

// SendsOn says whether the trigger or one of its steps names a channel.
func (r Rules) SendsOn(channel string) bool {
	return r.Channel == channel || channel != "" && slices.Contains(r.StepChannels, channel)
}

// AtStep returns the rules that have the channel, the hours and the caps of a step. Read nothing else from them.
func (r *Rules) AtStep(step uint8) *Rules {
	return cmp.Or(r.OfStepChannels[r.ChannelOfStep(step)], r)
}

// AtAllSteps returns each result of AtStep once, beginning with that of the first step.
func (r *Rules) AtAllSteps() []*Rules {
	all := []*Rules{r}
	for _, name := range r.ChannelsOfSteps() {
		if limits := r.OfStepChannels[name]; limits != nil {
			all = append(all, limits)
		}
	}
	return all
}

// WithStepChannels returns r with the guards of the channels of its steps, which guardsOf returns. written is r without the guards of the
// trigger's own channel, which do not hold on the others.
//
// A flow has one rate. Unless it is written, it is the lowest of all its channels.
func (r *Rules) WithStepChannels(written *Rules, guardsOf func(channel string) Rules) *Rules {
	all := *r
	all.OfStepChannels = map[string]*Rules{}
	for _, name := range written.ChannelsOfSteps() {
		own := Rules{Channel: name, Hours: written.Hours, Zone: written.Zone, Cap: written.Cap, CapOf: written.CapOf}
		channel := guardsOf(name)
		all.OfStepChannels[name] = own.OnChannel(channel)
		if !written.Rate.Given() && channel.Rate.isLowerThan(all.Rate) {
			all.Rate = channel.Rate
		}
	}
	return &all
}

// isLowerThan compares two rates. One that is not given has no limit.
func (q Quota) isLowerThan(other Quota) bool {
	return q.Given() && (!other.Given() || float64(q.Count)/float64(q.Per) < float64(other.Count)/float64(other.Per))
}
