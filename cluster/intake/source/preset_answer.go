package source

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/storage/change"
)

// A shop's consent shares its attribute with the answers that a person has given elsewhere:
//
//   - A no replaces anything. Without a date, it is as old as the first record that has it.
//   - A yes with a date replaces only an older answer (preset_opt_in.go). One without a date replaces another answer once a record shows
//     that it is news.
//   - "Never asked" replaces only the shop's own answer.

func (k *knownField) noteConsent(field preset.ProfileField, version int64) {
	if field.Consent.Reason == preset.Unsubscribed {
		k.RefusedAt = max(k.RefusedAt, min(field.GivenAt, version))
	}
	k.State = field.Consent.Reason
	k.IsUndatedOptOut = k.IsUndatedOptOut || field.IsUndatedOptOut
	if !isNoAnswer(field) {
		k.Answer = k.State
	}
}

func (k *knownField) confirmConsent(field preset.ProfileField) {
	k.MayBeWithheld = k.MayBeWithheld && field.IsOld
	if isNoAnswer(field) {
		k.Answer = ""
	}
}

func isNoAnswer(field preset.ProfileField) bool {
	return field.Consent != nil && preset.IsNeverAsked(field.Consent.Reason)
}

// dateOptOuts corrects the choices of the report's message by what the other messages have said.
func (r *profileReport) dateOptOuts() {
	for _, field := range r.fields {
		known := r.known[field.Name]
		switch {
		case !known.IsUndatedOptOut, r.version <= known.Since:
		case field.IsUndatedOptOut:
			if i := slices.Index(r.msg.Choices, *field.Consent); i >= 0 {
				field.Consent.Time = known.Since
				r.msg.Choices[i].Time = known.Since
			}
		case field.Consent.Reason == preset.Subscribed: // it is late, and what has passed for a repetition was a second opt-out
			again := *field.Consent
			again.Reason = preset.Unsubscribed
			again.Time = known.Seen
			r.msg.Choices = append(r.msg.Choices, again)
		}
	}
}

// isYesTakenBack says whether "never asked" has overtaken a yes. The shard cannot tell, since that may not have been written.
func (r *profileReport) isYesTakenBack(field preset.ProfileField) bool {
	known := r.known[field.Name]
	isYes := field.Consent != nil && field.Consent.Reason == preset.Subscribed
	return isYes && r.version < known.Since && preset.IsNeverAsked(known.State)
}

// mayYield says whether it depends on the stored value if a consent is written.
func (r *profileReport) mayYield(field preset.ProfileField) bool {
	isOldAtFirstSight := field.IsOld && r.known[field.Name].Former == 0
	return (isOldAtFirstSight || isNoAnswer(field)) && r.opOf(field) == change.OpSet
}

// yields says whether such a consent only fills an attribute. Unless that is verbatim, any value in it may be an answer.
func (r *profileReport) yields(field preset.ProfileField, isVerbatim bool, stored string, mapped change.Op) bool {
	replaceable := field.Consent.Reason
	if known := r.known[field.Name]; isNoAnswer(field) && r.version >= known.Since {
		replaceable = known.Answer
	}
	switch {
	case isVerbatim:
		return !preset.IsNeverAsked(stored) && !strings.EqualFold(stored, replaceable)
	case isNoAnswer(field):
		return mapped == change.OpSet && replaceable != preset.Subscribed // a null clears only the source's own value anyway
	}
	return true
}
