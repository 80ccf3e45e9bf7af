package guardrules

// Renamed returns the rules with other names of attributes and event types. r may be nil. Both functions must leave "" as it is.
func (r *Rules) Renamed(attribute, event func(string) string) *Rules {
	if r == nil {
		return nil
	}
	out := *r
	for _, name := range []*string{&out.Zone, &out.ChannelZone, &out.Cap.Attribute, &out.ChannelCap.Attribute} {
		*name = attribute(*name)
	}
	for _, name := range []*string{&out.CapOf, &out.ChannelCapOf, &out.Record, &out.RecordHoldout} {
		*name = event(*name)
	}
	if r.OfStepChannels != nil {
		out.OfStepChannels = make(map[string]*Rules, len(r.OfStepChannels))
		for channel, rules := range r.OfStepChannels {
			out.OfStepChannels[channel] = rules.Renamed(attribute, event)
		}
	}
	return &out
}
