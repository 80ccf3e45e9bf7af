package tables

import (
	"encoding/base64"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/section"
)

// The cache of a channel has the refusals that stand against a person or close an address. Its readers take them as a row of choices.

// verdictMark begins the text of such a row.
const verdictMark = "\x04"

// The flags of a refusal, above its kind and medium.
const (
	repeatedVerdict = 1 << 6
	undatedVerdict  = 1 << 7
)

// Choice returns a refusal as the cache of a channel has it in the row of a key.
func (f *Fact) Choice(key int64) Choice {
	c := Choice{Kind: f.Kind, Time: f.Time, Reason: f.Reason, Origin: f.Origin, Topic: f.Topic, IsRepeat: f.Is(Repeat), IsUndated: f.Is(Undated)}
	if key < 0 {
		c.Medium = f.Medium
	}
	return c
}

// VerdictRow returns the row of a channel's cache in which some refusals stand.
func VerdictRow(key int64, refusals []Fact) RecordRow {
	if len(refusals) == 0 {
		return RecordRow{Key: key}
	}
	all := make([]Choice, 0, 2) // most rows then fit on the stack
	for i := range refusals {
		all = append(all, refusals[i].Choice(key))
	}
	slices.SortFunc(all, latestFirst)
	all = slices.Compact(all)
	// Readers need each kind of refusal, its latest and its earliest.
	for len(all) > maxChoices {
		common := slices.IndexFunc(all[1:], func(c Choice) bool { return c.Kind == all[0].Kind })
		all = slices.Delete(all, max(1, common+1), max(1, common+1)+1)
	}
	var room, text [64]byte
	e := section.Encoder{B: room[:0]}
	for _, c := range all {
		head := byte(c.Kind) | byte(c.Medium)<<4
		if c.IsRepeat {
			head |= repeatedVerdict
		}
		if c.IsUndated {
			head |= undatedVerdict
		}
		e.Byte(head)
		e.Int(c.Time)
		for _, text := range [...]string{c.Reason, c.Origin, c.Topic} {
			encodeText(&e, text)
		}
	}
	return RecordRow{key, string(base64.RawURLEncoding.AppendEncode(append(text[:0], verdictMark...), e.B))}
}

// decodeVerdict reads what VerdictRow has written.
func decodeVerdict(encoded string) (all []Choice) {
	bytes, _ := base64.RawURLEncoding.DecodeString(encoded)
	for d := section.NewDecoder(bytes); d.Left() > 0 && d.Err() == nil; {
		head := d.Byte()
		all = append(all, Choice{
			Kind: ChoiceKind(head & 15), Medium: scalar.Medium(head >> 4 & 3), IsRepeat: head&repeatedVerdict != 0, IsUndated: head&undatedVerdict != 0,
			Time: d.Int(), Reason: decodeText(d), Origin: decodeText(d), Topic: decodeText(d),
		})
	}
	return all
}
